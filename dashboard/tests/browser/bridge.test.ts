import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import type { Page } from 'playwright-core';
import { account, Chains, token } from '../scenario/chains.js';
import { bench, checkLayout, onScreen, phoneWidth, type Bench } from './browser.js';

let desk: Bench;
let page: Page;
let chains: Chains;
const complaints: string[] = [];

before(async () => {
  desk = await bench(complaints);
});
after(async () => desk.close());
beforeEach(async () => {
  complaints.length = 0;
  page = await desk.page();
  chains = new Chains(desk.api.scenario.network());
  await chains.inject(page.context());
});
afterEach(async () => {
  await page.context().close();
  assert.deepEqual(complaints, []);
});

async function deposit(amount: string, tokenAddress = '', receiver = ''): Promise<void> {
  await page.getByLabel("Token's address").fill(tokenAddress);
  await page.getByLabel('Amount in').fill(amount);
  await page.getByLabel('Receiver on').fill(receiver);
  await page.getByRole('button', { name: 'Deposit', exact: true }).click();
}

const refusal = () => page.locator('.outcome[role=alert]');

test('tokens are not sent to an address that is reserved for the chain', async () => {
  await page.goto(`${desk.url}/bridge`);
  await deposit('1', token.onL2, '0x4200000000000000000000000000000000000010');
  await refusal().or(page.locator('.transfer')).waitFor();
  assert.equal(chains.sent.length, 0);
  assert.match(await refusal().innerText(), /^Nothing was sent\. The receiver is reserved/);
});

test('on a public L1, ETH is not sent into a rollup that has unbacked ETH, a veto or a stall', async () => {
  const network = { ...desk.api.scenario.network(), l1ChainId: 11_155_111 };
  await page.route('**/api/v1/network', (route) => route.fulfill({ json: network }));
  await page.route('**/api/v1/overview', async (route) =>
    route.fulfill({ json: { ...(await (await route.fetch()).json() as object), network } }));
  chains.network = network;
  chains.unbacked = 10n ** 18n;
  await page.goto(`${desk.url}/bridge`);
  await deposit('2');
  await refusal().getByText('1 ETH that no deposit backs').waitFor();
  assert.equal(chains.sent.length, 0);

  chains.unbacked = 0n;
  chains.isVetoed = true;
  await deposit('2');
  await refusal().getByText('A prover has vetoed a proof').waitFor();
  assert.equal(chains.sent.length, 0);

  chains.isVetoed = false;
  chains.isStalled = true;
  await deposit('2');
  await refusal().getByText('earlier deposit is overdue').waitFor();
  assert.equal(chains.sent.length, 0);

  chains.isStalled = false;
  await deposit('2');
  await page.locator('.transfer[data-stage=sent]').waitFor();
});

test('a token that rebases is not deposited', async () => {
  chains.rebases = true;
  await page.goto(`${desk.url}/bridge`);
  await deposit('1', token.onL2);
  await refusal().getByText('The token on L1 rebases').waitFor();
  assert.equal(chains.sent.length, 0);
});

for (const [symbol, address] of [['ETH', ''], ['USD', token.onL2]] as const) {
  test(`a deposit of ${symbol} that is confirmed after a reload is listed, and not sent twice`, async () => {
    await page.goto(`${desk.url}/bridge`);
    const asked = new Promise<() => void>((opened) => (chains.prompt = () => new Promise((ok) => opened(ok))));
    await deposit('2', address);
    const confirm = await asked;
    chains.prompt = () => Promise.resolve();
    await page.reload();

    await deposit('2', address);
    await refusal().or(page.locator('.transfer[data-stage=sent]')).waitFor();
    assert.equal(chains.sent.length, 0);
    assert.match(await refusal().innerText(), /may still send an earlier deposit/);
    await checkLayout(desk, page, 'bridge-asked');

    confirm();
    await page.locator('.transfer[data-stage=sent]', { hasText: `Deposit of 2 ${symbol}` }).waitFor();
    assert.equal(await page.locator('.transfer').count(), 1);
    assert.equal(await page.locator(`.transfer [data-copy="${chains.sent[0]!.hash}"]`).count(), 1);
  });
}

test('a declined deposit leaves the list, and one with an unclear answer stays until it is removed', async () => {
  const failing = (code: number) => () => Promise.reject(Object.assign(Object.create(null) as Error, { code }));
  await page.goto(`${desk.url}/bridge`);
  await deposit('2');
  await page.locator('.transfer[data-stage=sent]').waitFor();
  chains.prompt = failing(4001);
  await deposit('2');
  await refusal().getByText('You declined').waitFor();
  assert.equal(await page.locator('.transfer').count(), 1);

  // The first deposit is an equal one, and must not be taken for it.
  chains.prompt = failing(-32603);
  await deposit('2');
  await refusal().getByText("Look at the wallet's activity").waitFor();
  assert.equal(await page.locator('.transfer[data-stage=asked]').count(), 1);
  await page.getByRole('button', { name: 'Remove from list' }).click();
  assert.equal(await page.locator('.transfer').count(), 1);
});

test('a withdrawal that its token has refused is not called paid, and shows its amount and receiver', async () => {
  const { scenario } = desk.api;
  const hash = scenario.submit('refused');
  const command = `cloud withdraw --collect --token ${token.onL1} --to ADDRESS`;
  scenario.withdrawals.set(hash, [{
    hash: `0x${'a'.repeat(64)}`, sender: token.bridgeOnL2, target: token.bridge, value: '0', gasLimit: '50000',
    payment: { token: token.onL1, l2Token: token.onL2, to: account, amount: '2500000' }, payableAt: null,
    step: 'refused', next: `the token refused the payment on L1. The receiver collects it with: ${command}`,
  }]);
  await page.goto(`${desk.url}/tx/${hash}`);
  const panel = page.getByRole('region', { name: 'Withdrawal' });
  await panel.getByText(command).waitFor();
  assert.equal(await panel.locator(`[data-copy="${account}"]`).count(), 1);
  await panel.getByText('2.5 USD').waitFor();
  await checkLayout(desk, page, 'tx-refused');

  await page.getByRole('link', { name: 'Continue on the bridge' }).click();
  const transfer = page.locator('.transfer[data-stage=refused]', { hasText: 'Withdrawal of 2.5 USD' });
  await transfer.getByText(command).waitFor();
  assert.equal(await transfer.locator(`[data-copy="${account}"]`).count(), 1);
  assert.equal(await transfer.locator('.steps .open').textContent(), 'Paid: open');
  await checkLayout(desk, page, 'bridge-refused');
});

test('a wallet that does not answer a read frees the form, and says so', async () => {
  await page.clock.install();
  await page.goto(`${desk.url}/bridge`);
  const asked = new Promise<void>((hangs) => {
    chains.intercept = (side, method) =>
      (side === 'wallet' && method === 'eth_getCode' ? new Promise(() => hangs()) : undefined);
  });
  await deposit('2');
  await asked;
  await page.clock.fastForward(10_000);
  await refusal().getByText(/^Nothing was sent.*wallet did not answer within 10 s/).waitFor();
  chains.intercept = () => undefined;
  await deposit('2');
  await page.locator('.transfer[data-stage=sent]').waitFor();
});

test('another account does not get the balance of the one before while the gateway is away', async () => {
  await page.goto(`${desk.url}/bridge`);
  const wallet = page.getByRole('region', { name: 'Wallet' });
  await wallet.getByText('10 ETH', { exact: true }).nth(1).waitFor();
  await page.route('**/rpc', (route) => route.abort());
  chains.account = `0x${'8'.repeat(40)}`;
  await wallet.getByTitle(chains.account).waitFor();
  assert.equal(await wallet.getByText('10 ETH', { exact: true }).count(), 0);
  await wallet.getByText('The gateway cannot be reached').waitFor();
});

test('nothing is sent while the JSON-RPC of the gateway is that of another chain', async () => {
  chains.intercept = (side, method) => (side === 'gateway' && method === 'eth_chainId' ? '0x2105' : undefined);
  await page.goto(`${desk.url}/bridge`);
  await deposit('2');
  await refusal().or(page.locator('.transfer')).waitFor();
  assert.equal(chains.sent.length, 0);
  assert.match(await refusal().innerText(), /chain 8453/);
});

test('on a phone a comma is a decimal point, the answer is on the screen, and the focus stays', async () => {
  await page.setViewportSize({ width: phoneWidth, height: 640 });
  await page.goto(`${desk.url}/bridge`);
  const amount = page.getByLabel('Amount in');
  await amount.fill('0,5');
  await amount.press('Enter');
  await onScreen(page.locator('.transfer', { hasText: 'Deposit of 0.5 ETH' }).getByRole('heading'));
  assert.equal(await page.locator('[name=amount]:focus').count(), 1);

  await amount.fill('1,000');
  await page.evaluate('scrollTo(0, 0)');
  await page.keyboard.press('Enter');
  await onScreen(refusal().getByText('Write 1000 or 1.000'));
  assert.equal(chains.sent.length, 1);
});

test('a token shows its symbol, its balances and its address on L2, as text', async () => {
  await page.goto(`${desk.url}/bridge`);
  const field = page.getByLabel("Token's address");
  const shown = page.getByRole('group', { name: 'Token', exact: true });
  await field.fill(token.onL2);
  await shown.getByText('1,000,000 USD').nth(1).waitFor();
  await shown.getByTitle(token.onL2).waitFor();
  await page.getByLabel('Amount in USD').waitFor();
  await checkLayout(desk, page, 'bridge-token');

  for (const [symbol, said] of [
    ['<img src=x>', '1,000,000 <img src=x>'], ['W'.repeat(10_000), 'too long for this page'],
    [null, 'does not state its decimals'],
  ] as const) {
    chains.symbol = symbol;
    await field.fill('');
    await field.fill(token.onL2);
    await shown.getByText(said).first().waitFor();
    assert.equal(await page.locator('main img').count(), 0);
  }
});

test('a first token deposit ends with its next step, not with a failure', async () => {
  chains.isOpen = false;
  await page.goto(`${desk.url}/bridge`);
  await deposit('2', token.onL2);
  await page.locator('.outcome').getByText('Prove and finalize the withdrawal').waitFor();
  assert.equal(await page.locator('.notice.bad').count(), 0);
});
