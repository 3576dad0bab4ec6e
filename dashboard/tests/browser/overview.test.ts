import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import type { Page } from 'playwright-core';
import { keccak256, toHex } from 'viem';
import { bench, checkLayout, onScreen, phoneWidth, type Bench } from './browser.js';

let desk: Bench;
let page: Page;
const complaints: string[] = [];

before(async () => {
  desk = await bench(complaints);
});
after(async () => desk.close());
beforeEach(async () => {
  complaints.length = 0;
  page = await desk.page();
});
afterEach(async () => {
  await page.context().close();
  assert.deepEqual(complaints, []);
});

async function open(path: string): Promise<void> {
  await page.goto(desk.url + path);
  await page.locator('.signal-live, .signal-silent').waitFor();
}

test('heartbeats that follow other events keep the rate and its chart current', async () => {
  await open('/');
  desk.api.scenario.advance(5000);
  await page.getByRole('region', { name: 'Figures' }).locator('canvas').waitFor();
  await page.setViewportSize({ width: phoneWidth, height: 640 });
  await onScreen(page.locator('.verdict', { hasText: /Healthy.*\d tx\/s/s }));
  await checkLayout(desk, page, 'overview-healthy');
});

test('a node that cannot do its job says why on the first screen of a phone', async () => {
  const reason = 'L1 has made no block for 5 minutes, so the node rejects transactions.';
  const overview = desk.api.scenario.overview();
  overview.health.status = 'unavailable';
  overview.health.checks.push({ name: 'l1', status: 'unavailable', reason, value: null, unit: null, since: null });
  await page.route('**/api/v1/overview', (route) => route.fulfill({ json: overview }));
  await page.setViewportSize({ width: phoneWidth, height: 640 });
  for (const path of ['/slots', '/']) {
    await open(path);
    assert.equal(await page.locator('.signal').innerText(), 'Unavailable');
    const box = await page.getByText(reason).first().boundingBox();
    assert.ok(box!.y + box!.height < 640, `The reason is ${box!.y} pixels down.`);
  }
  await onScreen(page.locator('.verdict').getByText(/\d tx\/s/));
  await checkLayout(desk, page, 'overview-unavailable');
});

test('a chunk and its slot name who has signed and who has not', async () => {
  const { scenario } = desk.api;
  const slot = scenario.overview().slots.find(({ phase, certified }) => phase === 'done' && certified > 0)!.slot;
  const members = scenario.members.slice(0, 4)
    .map((member, i) => ({ member, attendance: i === 2 ? 'missed' : 'sent', afterSealMs: null }));
  const json = { ...scenario.chunkDetail(slot, 0), members };
  await page.route('**/api/v1/slots/*/chunks/*', (route) => route.fulfill({ json }));
  for (const [name, path] of [['chunk', `/slots/${slot}/chunks/0`], ['slot', `/slots/${slot}`]] as const) {
    await open(path);
    const absent = page.getByRole('list', { name: 'Not in the certificate' }).getByRole('link');
    assert.equal(await absent.getAttribute('title'), members[2]!.member);
    assert.equal(await page.getByRole('list', { name: 'Signed' }).getByRole('link').count(), 3);
    await checkLayout(desk, page, `${name}-signers`);
  }
});

test('older slots stay while new ones arrive', async () => {
  const { scenario } = desk.api;
  await open('/slots');
  await page.getByRole('button', { name: 'Older' }).click();
  const slots = page.getByRole('region', { name: 'All slots' }).getByRole('rowheader');
  await slots.nth(64).waitFor();
  const before = await slots.allInnerTexts();
  scenario.advance(12_000);
  await slots.getByText(String(Number(before[0]) + 1), { exact: true }).waitFor();
  assert.deepEqual((await slots.allInnerTexts()).slice(1), before);
});

test('an address keeps its older transactions and tokens, and its balances stay live', async () => {
  const [holder, first, second] = ['1', '2', '3'].map((digit) => `0x${digit.repeat(40)}`);
  let newest = 40;
  const entry = (block: number) =>
    ({ hash: keccak256(toHex(block)), blockNumber: toHex(block), from: holder, to: holder, value: '0x0', input: '0x' });
  const answer = (method: string, params: unknown[]): unknown => {
    switch (method) {
      case 'ots_searchTransactionsBefore': {
        const from = Number(params[1]) === 0 ? newest : Number(params[1]) - 1;
        const txs = Array.from({ length: Math.min(25, from) }, (_, i) => entry(from - i));
        return { txs, receipts: txs.map(() => ({ status: '0x1', timestamp: 0 })), lastPage: from <= 25 };
      }
      case 'preconf_getTokenContracts':
        return { tokens: [params[1] === null ? first : second], next: params[1] === null ? first : null, fromBlock: 0 };
      case 'eth_getTransactionReceipt': return { status: '0x1', logs: [] };
      case 'eth_call': return (params[0] as { data: string }).data.length > 10 ? toHex(newest, { size: 32 }) : '0x';
      default: return '0x';
    }
  };
  await page.route('**/rpc', (route) => {
    type Call = { id: number; method: string; params: unknown[] };
    const body = route.request().postDataJSON() as Call | Call[];
    const reply = ({ id, method, params }: Call) => ({ jsonrpc: '2.0', id, result: answer(method, params) });
    return route.fulfill({ json: Array.isArray(body) ? body.map(reply) : reply(body) });
  });
  await open(`/address/${holder}`);
  await page.getByRole('button', { name: 'Older' }).click();
  await page.getByRole('button', { name: 'More' }).click();
  await page.locator('.history > li').nth(39).waitFor();
  await page.getByText('40 units of').nth(1).waitFor();

  newest = 41;
  desk.api.scenario.advance(12_000);
  await page.getByText('41 units of').nth(1).waitFor();
  assert.equal(await page.locator('.history > li').count(), 41);
});
