// Uses the bridge page and the explorer of a running gateway: `bridge.ts URL L1_URL TOKEN KEY`. L1 must be anvil. The
// key's account is unused, and has some of the token, which has not crossed yet. Somebody else opens the token bridge
// meanwhile; with a last argument `opens` the script does only that, and a deposit. It exits with 0 if everything
// holds. SCREENSHOTS names a folder for pictures of the pages.
import assert from 'node:assert/strict';
import {
  createPublicClient, createTestClient, createWalletClient, erc20Abi, http, maxUint256, parseAbi, parseEther,
  publicActions, type Abi, type Address, type Hex,
} from 'viem';
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts';
import type { Network, Withdrawals } from '../../src/api/types.js';
import { Chain } from '../../src/bridge/chain.js';
import { readGetters } from '../../src/bridge/getters.js';
import { tokenBridgeAbi } from '../../src/chain/abi.js';
import { launch, phoneWidth } from '../browser/browser.js';
import { answering, deploying, reverting, tokenNamed, uniswap } from './contracts.js';
import { Wallet } from './wallet.js';

const [url, l1Url, dollars, key, mode] = process.argv.slice(2);
const folder = process.env['SCREENSHOTS'];
if (url === undefined || l1Url === undefined || dollars === undefined || key === undefined) {
  throw new Error('Give URL, L1_URL, TOKEN and KEY.');
}

const timeout = 240_000;
const markup = '<img src=x>\u202egnp';
const markupShown = '<img src=x>\\u202egnp';

const newAccount = () => privateKeyToAccount(generatePrivateKey());
const account = privateKeyToAccount(key as Hex);
const [receiver, refuser] = [newAccount().address, newAccount().address];
const network = (await (await fetch(`${url}api/v1/network`)).json()) as Network;
const l1 = createTestClient({ mode: 'anvil', transport: http(l1Url) }).extend(publicActions);
const l2 = createWalletClient({ account, transport: http(`${url}rpc`), pollingInterval: 100 }).extend(publicActions);
const wallet = new Wallet(account, network.l1ChainId, l1Url);
const complaints: string[] = [];

const browser = await launch();
const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, reducedMotion: 'reduce' });
await wallet.inject(context);
const page = await context.newPage();
page.setDefaultTimeout(timeout);
page.on('pageerror', (error) => complaints.push(error.message));
page.on('console', (message) => {
  // The browser itself logs each HTTP error, also those that the pages handle, such as a busy gateway's 503.
  if (message.type() === 'error' && !/status of (404|410|429|503)/.test(message.text())) {
    complaints.push(message.text());
  }
});

const region = (name: string) => page.getByRole('region', { name, exact: true });
const transfer = (title: string, stage: string) => page.locator(`.transfer[data-stage=${stage}]`, { hasText: title });

try {
  await l1.setBalance({ address: account.address, value: parseEther('10') });
  await l1.setCode({ address: refuser, bytecode: reverting(markup) });
  await depositEther();
  if (mode === 'opens') {
    await openBridge();
    await depositTokens();
  } else {
    const withdrawal = await startWithdrawal();
    await explore();
    await finishWithdrawal(withdrawal);
    await withdrawTokens(await depositTokens());
  }
  assert.deepEqual(complaints, []);
  console.log(`The bridge page has sent ${wallet.sent.length} transactions, and no page has complained`);
} catch (error) {
  console.error(await page.locator('main').innerText(), complaints);
  throw error;
} finally {
  await browser.close();
}

async function depositEther(): Promise<void> {
  await page.goto(`${url}bridge`);
  await page.getByRole('button', { name: 'Connect wallet' }).click();
  await region('Wallet').getByText('10 ETH').waitFor();
  await page.getByText(/A withdrawal takes up to \d[^]*No change is scheduled/).waitFor();
  await refused('Deposit', '1,500', '', 'can be read in two ways');
  await refused('Deposit', '1', '0x000000000000000000000000000000000000DeaD', 'wrong checksum');
  await refused('Deposit', '11', '', 'has 10 ETH on L1, and the deposit needs 11 ETH');
  await refused('Deposit', '10', '', 'the deposit with its gas needs');
  await refused('Deposit', '1', refuser, 'is a contract on L1 but not on L2');

  // The wallet's network has L1's chain id, and is another chain.
  wallet.networks.set(network.l1ChainId, `${url}rpc`);
  await refused('Deposit', '1', '', 'does not have this rollup');
  wallet.networks.set(network.l1ChainId, l1Url!);
  wallet.declines = true;
  await refused('Deposit', '1', '', 'You declined the deposit');
  wallet.declines = false;

  await submitAndReload('Deposit', '5', '');
  await transfer('Deposit of 5 ETH', 'arrived').waitFor();
  assert.equal(await l2.getBalance({ address: account.address, blockTag: 'pending' }), parseEther('5'));
}

async function startWithdrawal(): Promise<Hex> {
  const onL2 = await deploy({ abi: [], bytecode: deploying(reverting(markup)) });
  await refused('Deposit', '1', onL2, `L2 rejects the deposit: ${markupShown}`);
  await refused('Withdraw', '1', onL2, 'is a contract on L2 but not on L1');
  await refused('Withdraw', '1', network.rollup, 'a contract of the rollup');
  await refused('Withdraw', '6', '', 'on L2, and the withdrawal needs 6 ETH');
  await refused('Withdraw', '1', refuser, `takes no ETH on L1: ${markupShown}`);
  await page.getByText(/The delay is \d/).waitFor();
  await checkLayout('bridge-refusal');

  // The wallet's network has the rollup's chain id, and is another chain.
  wallet.networks.set(network.chainId, l1Url!);
  await refused('Withdraw', '1', '', 'The wallet\'s L2');
  await page.getByRole('button', { name: 'Add to wallet' }).click();
  await page.getByText(`The wallet has ${network.name}`).waitFor();
  assert.equal(wallet.networks.get(network.chainId), `${url}rpc`);

  // A wallet that lacks the rollup is asked to add it.
  wallet.chainId = network.l1ChainId;
  wallet.networks.delete(network.chainId);
  await submitAndReload('Withdraw', '0.25', receiver);
  const confirmed = '.transfer:not([data-stage=sent]):not([data-stage=asked])';
  await page.locator(confirmed, { hasText: 'Withdrawal of 0.25 ETH' }).waitFor();
  return wallet.sent.at(-1)!;
}

async function finishWithdrawal(hash: Hex): Promise<void> {
  const title = 'Withdrawal of 0.25 ETH';
  await page.goto(`${url}bridge`);
  await transfer(title, 'provable').waitFor({ timeout: 2 * timeout });
  await checkLayout('bridge-provable');
  await press('Prove');
  await page.reload();
  await transfer(title, 'payable').waitFor();

  // Another browser finds the withdrawal through its transaction.
  await page.evaluate('localStorage.clear()');
  await page.goto(`${url}tx/${hash}`);
  await page.getByRole('link', { name: 'Continue on the bridge' }).click();
  await l1.setCode({ address: receiver, bytecode: reverting('closed') });
  await page.getByRole('button', { name: 'Finalize' }).click();
  assert.match(await alert(), /^Nothing was sent\. L1 rejects the payment: .* rejects the call \(closed\).*--redirect/);
  await l1.setCode({ address: receiver, bytecode: '0x00' });
  await press('Finalize');
  await transfer(title, 'paid').waitFor();
  assert.equal(await l1.getBalance({ address: receiver }), parseEther('0.25'));
  assert.equal(wallet.sent.length, 4);
  await checkLayout('bridge-paid');
}

async function openBridge(): Promise<void> {
  await page.getByLabel("Token's address").fill(dollars!);
  await refused('Withdraw', '1', '', 'has only 0 USD on L2');
  await submit('Deposit', '2.5', '');
  assert.match(await alert(), /^Sent: .* bridge on L1, .* bridge on L2, .* token on L2\. The token bridge is not open/);
  await submit('Deposit', '2.5', '');
  assert.match(await alert(), /^The token bridge is not open yet/);
  await checkLayout('bridge-opening');

  // Another browser does not depend on this one.
  await page.evaluate('localStorage.clear()');
  await submit('Deposit', '2.5', '');
  assert.match(await alert(), /^Sent: the opening of the bridge\./);
  await press('Prove');
  await press('Finalize');
  await transfer('to open the token bridge', 'paid').waitFor();
}

/** Returns the token's address on L2. */
async function depositTokens(): Promise<Address> {
  const chain = new Chain('L1', createPublicClient({ transport: http(l1Url) }));
  const query = new URLSearchParams(await readGetters(chain, dollars as Address)).toString();
  const answer = await fetch(`${url}api/v1/tokens/${dollars}?${query}`);
  const { onL2, bridge: address } = (await answer.json()) as Record<'onL2' | 'bridge', Address>;
  const isOpen = async () => (await l1.getCode({ address })) !== undefined
    && l1.readContract({ address, abi: tokenBridgeAbi, functionName: 'isOpen' });
  for (const end = Date.now() + 3 * timeout; !(await isOpen()); await page.waitForTimeout(1000)) {
    assert.ok(Date.now() < end, 'Nobody has opened the token bridge.');
  }

  const token = page.getByLabel("Token's address");
  await token.fill(refuser);
  await refused('Deposit', '1', '', 'is no ERC-20 token on L1');
  await token.fill(dollars!);
  await refused('Deposit', '0.0000001', '', 'at most 6 decimals');
  await refused('Deposit', '1', dollars!, 'where tokens are lost');
  await refused('Deposit', '1', '0x4200000000000000000000000000000000000010', 'is reserved');
  await submit('Deposit', '2.5', '');
  await transfer('Deposit of 2.5 USD', 'arrived').waitFor();
  await page.getByRole('group', { name: 'Token', exact: true }).getByTitle(onL2).waitFor();
  await refuseRenamed(dollars as Address, onL2);
  return onL2;
}

/** An upgrade on L1 gives the token another name, from which a second L2 token would follow. */
async function refuseRenamed(address: Address, onL2: Address): Promise<void> {
  const bytecode = (await l1.getCode({ address }))!;
  await l1.setCode({ address, bytecode: answering('Euro') });
  await refused('Deposit', '1', '', 'holds this token already, so it may have been renamed');
  await page.getByLabel("Token's address").fill(onL2);
  await refused('Withdraw', '1', '', 'or it was renamed on L1');
  await l1.setCode({ address, bytecode });
}

async function withdrawTokens(onL2: Address): Promise<void> {
  await page.getByLabel("Token's address").fill(onL2);
  await refused('Withdraw', '3', '', 'USD on L2');
  await submitAndReload('Withdraw', '2.5', receiver);
  await press('Prove');
  await checkLayout('bridge-tokens');

  // The token refuses, and another browser follows the withdrawal.
  const [address, hash] = [dollars as Address, wallet.sent.at(-2)!];
  const bytecode = (await l1.getCode({ address }))!;
  await l1.setCode({ address, bytecode: reverting('frozen') });
  await press('Finalize');
  await page.evaluate('localStorage.clear()');
  await page.goto(`${url}tx/${hash}`);
  await region('Withdrawal').getByText('Refused', { exact: true }).waitFor();
  await checkLayout('tx-refused');
  await page.getByRole('link', { name: 'Continue on the bridge' }).click();
  await transfer('Withdrawal of 2.5 USD', 'refused').getByText('cloud withdraw --collect').waitFor();
  await checkLayout('bridge-refused');

  await l1.setCode({ address, bytecode });
  const { withdrawals } = (await (await fetch(`${url}api/v1/transactions/${hash}/withdrawals`)).json()) as Withdrawals;
  await createWalletClient({ account, transport: http(l1Url) }).writeContract({
    chain: null,
    address: withdrawals[0]!.target as Address,
    abi: parseAbi(['function collectFor(address token, address account)']),
    args: [address, receiver],
    functionName: 'collectFor',
  });
  await transfer('Withdrawal of 2.5 USD', 'paid').waitFor();
  const paid = { address: dollars as Address, abi: erc20Abi, functionName: 'balanceOf', args: [receiver] } as const;
  assert.equal(await l1.readContract(paid), 2_500_000n);
}

async function explore(): Promise<void> {
  const router = uniswap('v2-periphery/build/UniswapV2Router02');
  const token = uniswap('v2-periphery/build/ERC20');
  const factory = await deploy(uniswap('v2-core/build/UniswapV2Factory'), [account.address]);
  const path = [await deploy(token, [parseEther('5000')]), await deploy(token, [parseEther('5000')])] as const;
  const address = await deploy(router, [factory, await deploy(uniswap('v2-periphery/build/WETH9'))]);
  const named = await deploy({ abi: [], bytecode: tokenNamed(markup) });
  await write(path[0], erc20Abi, 'approve', [address, maxUint256]);
  await write(path[1], erc20Abi, 'approve', [address, maxUint256]);
  const pool = parseEther('1000');
  const added = await write(address, router.abi, 'addLiquidity', [...path, pool, pool, 0n, 0n, receiver, maxUint256]);
  const swap = (least: bigint) =>
    write(address, router.abi, 'swapExactTokensForTokens', [parseEther('1'), least, path, receiver, maxUint256]);

  // More than a page of history.
  for (let i = 0; i < 20; i++) {
    await send(path[0], erc20Abi, 'transfer', [refuser, parseEther('1')]);
  }
  const [done, failed] = [await swap(0n), await swap(parseEther('2'))];

  await page.goto(`${url}blocks`);
  await region('Newest transactions').locator(`a[href$="${failed.transactionHash}"]`).waitFor();
  await checkLayout('blocks');

  await page.goto(`${url}tx/${failed.transactionHash}`);
  await page.locator('.revert').getByText('UniswapV2Router: INSUFFICIENT_OUTPUT_AMOUNT').waitFor();
  await region('Input').getByText('swapExactTokensForTokens').waitFor();
  await region('Calls').getByText('getReserves').waitFor();
  await checkLayout('swap-reverted');

  // The constant product less a fee of 0.3 %.
  await page.goto(`${url}tx/${done.transactionHash}`);
  await region('Token transfers').getByText('0.996006981039903216 TT').waitFor();
  await region('Logs').getByText('Swap', { exact: true }).waitFor();
  await checkLayout('swap');

  await page.goto(`${url}address/${receiver}`);
  await region('Tokens').getByText('0.996006981039903216 TT').waitFor();
  await region('History').getByText('+0.996006981039903216 TT').waitFor();

  await page.goto(`${url}address/${account.address}`);
  await region('History').getByText('Reverted').waitFor();
  await region('Tokens').getByText('3,979 TT').waitFor();
  await region('Tokens').getByText(markupShown).first().waitFor();
  assert.equal(await page.locator('.history > li').count(), 25);
  await page.getByRole('button', { name: 'Older' }).click();
  await region('History').getByText('+5 ETH').waitFor();
  await region('History').getByText('−0.25 ETH').waitFor();
  await region('History').getByText(`+7 units of ${markupShown}`).waitFor();
  assert.equal(await page.locator('.history > li').count(), await l2.getTransactionCount(account));
  await checkLayout('address');

  await page.goto(`${url}address/${named}`);
  await region('Code').locator(`a[title="${account.address.toLowerCase()}"]`).waitFor();
  await region('Code').getByText(markupShown).first().waitFor();
  await checkLayout('token');

  // The factory deployed the pair, which logs last.
  await page.goto(`${url}address/${added.logs.at(-1)!.address}`);
  await region('Code').locator(`a[title="${factory}"]`).waitFor();
  await checkLayout('pair');
}

async function submit(verb: 'Deposit' | 'Withdraw', amount: string, to: string): Promise<void> {
  await page.getByRole('radiogroup').getByText(verb).click();
  await page.getByLabel('Amount in').fill(amount);
  await page.getByLabel('Receiver on').fill(to);
  await page.getByRole('button', { name: verb, exact: true }).click();
}

/** The user confirms only after the page has been reloaded. */
async function submitAndReload(...form: Parameters<typeof submit>): Promise<void> {
  const asked = new Promise<() => void>((opened) => (wallet.prompt = () => new Promise((confirm) => opened(confirm))));
  await submit(...form);
  const confirm = await asked;
  wallet.prompt = null;
  await page.reload();
  await page.locator('.transfer[data-stage=asked]').waitFor();
  confirm();
}

async function refused(verb: 'Deposit' | 'Withdraw', amount: string, to: string, reason: string): Promise<void> {
  const before = wallet.sent.length;
  await submit(verb, amount, to);
  const said = await alert();
  assert.ok(said.startsWith('Nothing was sent.') && said.includes(reason), `${said} lacks: ${reason}`);
  assert.equal(wallet.sent.length, before);
}

async function alert(): Promise<string> {
  return (await page.locator('.outcome[role=alert]').innerText()).replaceAll('\u00a0', ' ');
}

/** Sends a step of a withdrawal. Its button then goes, so that nobody sends the step twice. */
async function press(name: string): Promise<void> {
  const button = page.getByRole('button', { name, exact: true });
  await button.click();
  await button.waitFor({ state: 'detached' });
}

/** The page must fit a desktop's and a phone's width, and no markup may have become an image. */
async function checkLayout(name: string): Promise<void> {
  await page.locator('[aria-busy=true]').first().waitFor({ state: 'detached' });
  assert.equal(await page.locator('main img').count(), 0, name);
  for (const [suffix, width] of [['-phone', phoneWidth], ['', 1280]] as const) {
    await page.setViewportSize({ width, height: 900 });
    if (folder !== undefined) {
      await page.evaluate('scrollTo(0, 0)');
      await page.screenshot({ path: `${folder}/${name}${suffix}.png`, fullPage: true });
    }
    const excess = await page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
    assert.ok(excess <= 0, `${name} is ${excess} pixels wider than ${width}`);
  }
}

async function deploy(contract: { abi: Abi; bytecode: Hex }, args: unknown[] = []): Promise<Address> {
  const hash = await l2.deployContract({ ...contract, args, chain: null });
  return (await l2.waitForTransactionReceipt({ hash, timeout })).contractAddress!;
}

function send(address: Address, abi: Abi, functionName: string, args: unknown[]): Promise<Hex> {
  const gas = functionName === 'addLiquidity' ? 4_000_000n : 300_000n;
  return l2.writeContract({ address, abi, functionName, args, gas, chain: null });
}

async function write(...call: Parameters<typeof send>) {
  return l2.waitForTransactionReceipt({ hash: await send(...call), timeout });
}
