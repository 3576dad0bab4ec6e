import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import type { Page } from 'playwright-core';
import { ether } from '../../src/format.js';
import { bench, until, type Bench } from './browser.js';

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

const heading = (name: string | RegExp, of = page) => of.getByRole('heading', { level: 1, name }).waitFor();
const busy = { status: 503, json: { detail: 'The gateway is busy.' } };

test('block 0 and a block whose statuses are gone have pages that claim no more than is known', async () => {
  const old = { ...desk.api.scenario.block('7')!, hash: null, flashblocks: [], members: [], attestations: 0 };
  await page.route('**/api/v1/blocks/7', (route) => route.fulfill({ json: old }));
  await page.route('**/api/v1/blocks/0', (route) =>
    route.fulfill({ json: { ...old, slot: 0, index: 0, block: { ...old.block, number: 0 } } }));
  await page.goto(`${desk.url}/blocks/7`);
  await heading('Chunk 1/0');
  assert.doesNotMatch(await page.locator('main').innerText(), /came sealed|0, quorum/);
  await page.goto(`${desk.url}/blocks/0`);
  await heading('Block 0');
});

test('seven tabs share one stream, and another tab takes it over', async () => {
  const { scenario } = desk.api;
  const hash = scenario.submit('seventh');
  const tabs = [page];
  await page.goto(`${desk.url}/health`);
  await page.locator('.signal-live, .signal-silent').waitFor();
  for (let i = 1; i < 7; i++) {
    const tab = await page.context().newPage();
    tabs.push(tab);
    await tab.goto(`${desk.url}/${i < 6 ? 'health' : `tx/${hash}`}`);
    await heading(i < 6 ? 'Health' : 'Transaction', tab);
  }
  await until('one stream is left', () => desk.api.openStreams === 1);

  await page.close();
  scenario.advance(3000);
  scenario.degrade();
  await tabs[6]!.locator('.ladder li.state-attested').waitFor();
  await heading('Health', tabs[1]);
  await tabs[1]!.locator('.title').getByText('Degraded').waitFor();
  await until('one stream is left', () => desk.api.openStreams === 1);
});

test('a read that fails once is repeated, in a page and in a list', async () => {
  await page.route('**/api/v1/slots/3', (route) => route.fulfill(busy), { times: 1 });
  await page.goto(`${desk.url}/slots/3`);
  await heading('Slot 3');

  await page.route('**/api/v1/reorgs*', (route) => route.abort(), { times: 1 });
  await page.goto(`${desk.url}/incidents`);
  await page.getByText('Left the chain').waitFor();
});

test('the explorer says that the gateway is away, and reads again', async () => {
  await page.route('**/rpc', (route) => route.abort());
  await page.goto(`${desk.url}/tx/${desk.api.scenario.chunkDetail(60, 2)!.transactionHashes[0]!}`);
  const input = page.getByRole('region', { name: 'Input' });
  await input.getByText('The gateway cannot be reached').waitFor();
  await page.unroute('**/rpc');
  await input.getByText('the recorded scenario has no JSON-RPC').waitFor();
});

test('a read that hangs ends, and what is shown is marked as old until the next answer', async () => {
  await page.clock.install();
  await page.goto(`${desk.url}/books`);
  await heading('Books');
  const asked = new Promise((resolve) => void page.route('**/api/v1/books', resolve, { times: 1 }));
  await page.getByRole('row', { name: /^7 / }).waitFor();
  await page.clock.fastForward(10_000);
  await asked;
  await page.route('**/api/v1/books', () => undefined);
  await page.clock.fastForward(10_000);
  const mark = page.getByText('This may be out of date. The gateway did not answer within 10 s.').first();
  await mark.waitFor();
  await heading('Books');
  await page.unroute('**/api/v1/books');
  await page.clock.fastForward(10_000);
  await mark.waitFor({ state: 'detached' });
});

test('a checkpoint that is opened before it exists appears', async () => {
  const { scenario } = desk.api;
  const number = scenario.checkpointList().find((one) => one.number !== null)!.number! + 1;
  await page.goto(`${desk.url}/checkpoints/${number}`);
  await heading('There is no checkpoint here');
  scenario.advance(16_000);
  await heading(`Checkpoint #${number}`);
});

test('a gateway that begins to serve another chain is not mixed with the one before', async () => {
  const overview = desk.api.scenario.overview();
  await page.clock.install();
  await page.goto(`${desk.url}/health`);
  await heading('Health');
  const network = { ...overview.network, name: '<b>Dairy</b>', chainId: 7 };
  await page.route('**/api/v1/overview', (route) => route.fulfill({ json: { ...overview, network } }));
  await page.clock.fastForward(15_000);
  await page.getByRole('alert').getByText('another chain: <b>Dairy</b> (7)').waitFor();
});

test('a dropped transaction waits for nothing, and links to its replacement', async () => {
  const { scenario } = desk.api;
  const [hash, other] = [scenario.submit('dropped'), scenario.submit('replacement')];
  const pending = scenario.transaction(hash)!;
  const json = { ...pending, state: 'dropped', dropped: { reason: `replaced by ${other}`, at: pending.since } };
  await page.route(`**/api/v1/transactions/${hash}`, (route) => route.fulfill({ json }));
  await page.goto(`${desk.url}/tx/${hash}`);
  const notice = page.getByRole('alert').filter({ hasText: 'Dropped' });
  await notice.waitFor();
  assert.doesNotMatch(await page.locator('.ladder').innerText(), /Not yet/);
  assert.match(await notice.innerText(), /2026-01-15 12:\d\d:\d\d\sUTC/);
  assert.equal(await notice.getByRole('link').getAttribute('href'), `/tx/${other}`);
});

test('the command that verifies a proof names the file that is downloaded', async () => {
  await page.goto(`${desk.url}/tx/${desk.api.scenario.chunkDetail(60, 2)!.transactionHashes[0]!}`);
  const [download] = await Promise.all(
    [page.waitForEvent('download'), page.getByRole('link', { name: 'Download strongest proof' }).click()]);
  assert.equal(await page.getByText(/^cloud verify/).innerText(), `cloud verify ${download.suggestedFilename()}`);
});

test('search takes what the pages show, and the paths of other explorers', async () => {
  await page.goto(`${desk.url}/block/79`);
  await heading(/^Chunk 13\/0/);
  for (const [query, found] of [['#14', 'Checkpoint #14'], [`${desk.url}/block/80`, 'Chunk 13/1']] as const) {
    await page.getByRole('searchbox').fill(query);
    await page.keyboard.press('Enter');
    await heading(found);
  }
  await page.getByRole('searchbox').fill('1,234');
  await Promise.all([page.waitForRequest('**/api/v1/search?q=1234'), page.keyboard.press('Enter')]);
});

test('the cost beside the L1 gas of a transaction is that of one transaction', async () => {
  const { cost, transactions } = desk.api.scenario.checkpointList().find(({ landedAt }) => landedAt !== null)!;
  await page.goto(desk.url);
  const note = page.locator('.figure', { hasText: 'L1 gas per tx' }).locator('.figure-note');
  assert.equal(await note.innerText(), `${ether(String(BigInt(cost!.wei) / BigInt(transactions)))} per tx`);
});

test('the focus stays on its slot while new rows arrive', async () => {
  await page.goto(desk.url);
  const slots = page.getByRole('region', { name: 'Newest slots' }).getByRole('rowheader').getByRole('link');
  const newest = await slots.first().innerText();
  await slots.first().focus();
  desk.api.scenario.advance(12_000);
  await slots.getByText(String(Number(newest) + 1), { exact: true }).waitFor();
  assert.equal(await page.locator(':focus').innerText(), newest);
});
