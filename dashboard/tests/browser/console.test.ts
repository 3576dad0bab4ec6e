import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import type { Page, Route } from 'playwright-core';
import { books } from '../scenario/books.js';
import { governance } from '../scenario/governance.js';
import { bench, checkLayout, type Bench } from './browser.js';

// The operator API here is recorded. tests/gateway/console.ts uses a real host, and takes minutes.

let desk: Bench;
let page: Page;
const complaints: string[] = [];

/** The changes that were executed, the questions that were asked, and how the next ones go. */
let seen: { changes: { path: string; body: unknown }[]; questions: string[]; accepts: boolean; losesAnswers: boolean };

const address = `0x${'7'.repeat(40)}`;
const validator = {
  validator: address, status: 'active', withdrawer: address, stakeWei: '1000000000000000000', withdrawableAt: null,
  text: 'active', mustSign: true, exitCall: null, withdrawCall: null, canSend: true, warnings: [],
};
const counts = (quota: number | null) => ({ units: 0, requests: 0, refused: 0, quota });
const usage = (id: string, perMonth: number | null) =>
  ({ id, day: counts(null), month: counts(perMonth), connections: 0, lastUsedAt: null });
const key = {
  id: 'acme', scopes: ['validators'], perSecond: null, perDay: null, perMonth: null, expiresAt: null, madeBy: null,
};
const bakery = {
  name: 'bakery', state: 'running', role: 'founder', chainId: 7, progress: null, reason: null, warnings: [],
  validators: [],
};
const recorded: Record<string, unknown> = {
  'rollups': [],
  'removed': [],
  'payer': { address, balanceWei: '0' },
  'me': { canRegister: true, key: { scopes: ['operator', 'host'] } },
  'webhooks': [],
  'validators': [address],
  'validators/price': { stakeWei: validator.stakeWei },
  'validators/payments': [],
  [`validators/${address}`]: validator,
  'keys': [{ ...key, maxEther: 5 }],
  'usage': [],
  'usage/months': [],
  'quotas': { keyless: usage('(keyless)', 90_000), rollup: usage('(rollup)', null) },
};

/** What the operator API answers; null once it no longer accepts the key. */
let documents: Record<string, unknown> | null;

before(async () => {
  desk = await bench(complaints);
});
after(async () => desk.close());
beforeEach(async () => {
  complaints.length = 0;
  seen = { changes: [], questions: [], accepts: true, losesAnswers: false };
  documents = { ...recorded };
  const known = new Set<string>();
  page = await desk.page();
  page.on('dialog', (dialog) => {
    seen.questions.push(dialog.message().replaceAll('\u00a0', ' '));
    void (seen.accepts ? dialog.accept() : dialog.dismiss());
  });
  await page.route('**/operator/v1/**', (route) => answer(route, known));
});
afterEach(async () => {
  await page.context().close();
  assert.deepEqual(complaints, []);
});

function answer(route: Route, known: Set<string>): Promise<void> {
  const request = route.request();
  const path = new URL(request.url()).pathname.split('/operator/v1/')[1]!;
  if (documents === null) {
    return route.fulfill({ status: 401, json: { detail: "Send an operator's key: Authorization: Bearer KEY." } });
  }
  if (request.method() === 'GET') {
    return route.fulfill({ json: documents[path] });
  }
  const once = request.headers()['idempotency-key'] ?? String(known.size);
  const headers: Record<string, string> = known.has(once) ? { 'idempotent-replayed': 'true' } : {};
  if (!known.has(once)) {
    known.add(once);
    seen.changes.push({ path: path + new URL(request.url()).search, body: request.postDataJSON() });
  }
  const json = { ...validator, made: documents[`${path}/made`] };
  return seen.losesAnswers ? route.abort() : route.fulfill({ json, headers });
}

const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click();

async function openConsole(route: string): Promise<void> {
  await page.goto('about:blank');
  await page.goto(`${desk.url}/console.html#/${route}`);
  await page.getByLabel('API key').fill('a key');
  await press('Sign in');
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
}

const fronts = {
  console: () => openConsole('rollups/bakery/validators'),
  async dashboard() {
    await page.goto(`${desk.url}/validators`);
    await page.getByLabel("An operator's key").fill('a key');
    await press('Show validators');
  },
};

/** Does something, and waits until it has either asked a question or sent a change. */
async function attempt(action: () => Promise<void>): Promise<void> {
  await Promise.all([
    Promise.any([page.waitForEvent('dialog'), page.waitForResponse((one) => one.request().method() !== 'GET')]),
    action(),
  ]);
}

for (const [front, open] of Object.entries(fronts)) {
  test(`the ${front} pays one stake although the answer is lost, also after a reload`, async () => {
    await open();
    seen.losesAnswers = true;
    await press('Register and pay the stake');
    const said = await page.locator('.notice.bad').innerText();
    await checkLayout(desk, page, `${front}-no-answer`);

    seen.losesAnswers = false;
    await open();
    await press('Register and pay the stake');
    await page.getByText(`${address}: active.`).waitFor();
    assert.equal(seen.changes.length, 1);
    assert.match(said, /^No answer; it may have been done\./);
    await page.getByText('An earlier attempt had done this.').waitFor();

    await Promise.all([
      page.waitForResponse((one) => one.request().method() === 'POST'), press('Register and pay the stake')]);
    assert.equal(seen.changes.length, 2);
  });

  test(`the ${front} names the price and asks before a stake or an exit`, async () => {
    await open();
    seen.accepts = false;
    await attempt(() => page.getByLabel('Withdrawer').press('Enter'));
    await attempt(() => press('Exit'));
    assert.deepEqual(seen.changes, []);
    assert.match(seen.questions.join('\n'), /^Pay a stake of 1 ETH.*\nStart the exit of 0x7777/);
  });
}

test('Enter in the form that joins a rollup names the budget and asks', async () => {
  await openConsole('join');
  seen.accepts = false;
  for (const name of ['name', 'peers', 'rollup', 'withdrawer']) {
    await page.locator(`[name=${name}]`).fill(name === 'withdrawer' ? address : 'guest');
  }
  await attempt(() => page.getByLabel('Budget in ETH').press('Enter'));
  assert.deepEqual(seen.changes, []);
  assert.match(seen.questions[0]!, /^Pay up to 10 ETH/);
});

test('the form that follows a rollup can name its contract, as a public L1 needs', async () => {
  await openConsole('follow');
  for (const [name, value] of Object.entries({ name: 'guest', peers: 'https://rollup.example', rollup: address })) {
    await page.locator(`[name=${name}]`).fill(value);
  }
  const [request] = await Promise.all([page.waitForRequest('**/follow?*'), press('Follow')]);
  assert.equal((request.postDataJSON() as { rollup: string }).rollup, address);
});

test('a daily quota leaves the monthly one', async () => {
  await openConsole('rollups/bakery/usage');
  await page.getByLabel('Units per day').first().fill('7000');
  await checkLayout(desk, page, 'console-usage');
  await attempt(() => press('Set quota'));
  assert.deepEqual(seen.changes, [{ path: 'quotas/keyless', body: { perDay: '7000', perMonth: '90000' } }]);
});

test('a new total for requests without a key leaves the limit of each address', async () => {
  documents!['quotas'] = { keyless: { ...usage('(keyless)', null), perAddress: 500 }, rollup: usage('(rollup)', null) };
  await openConsole('rollups/bakery/usage');
  await page.getByLabel('Units per day').first().fill('7000');
  await attempt(() => press('Set quota'));
  assert.deepEqual(seen.changes, [{ path: 'quotas/keyless', body: { perDay: '7000', perAddress: '500' } }]);
});

test('the backup of a removed rollup can be had although the answer is lost', async () => {
  documents!['rollups'] = [bakery];
  await page.route('**/removed/bakery-1', (route) => route.fulfill({ contentType: 'application/gzip', body: 'keys' }));
  await openConsole('');
  seen.losesAnswers = true;
  await attempt(() => press('Remove'));
  Object.assign(documents!, { rollups: [], removed: [{ id: 'bakery-1', name: 'bakery', at: '2027-01-08T12:00:00Z' }] });
  await page.getByText(/No answer; it may have been done.*under Removed/).waitFor();
  const [download] = await Promise.all([page.waitForEvent('download'), press('Download backup')]);
  assert.equal(await readFile(await download.path(), 'utf8'), 'keys');
  assert.match(seen.questions[0]!, /^Take bakery off this host/);
  await checkLayout(desk, page, 'console-removed');
});

test('Stop says what it means and asks, and Start resumes the rollup', async () => {
  const effects = ['Its users cannot send transactions.', 'After 30 days anyone can end the chain.'];
  Object.assign(documents!, { 'rollups': [bakery], 'rollups/bakery/stop': { effects } });
  await openConsole('');
  await attempt(() => press('Stop'));
  await page.getByText('bakery is stopped.').waitFor();
  assert.deepEqual(seen.questions, [['Stop bakery?', ...effects].join('\n\n')]);
  documents!['rollups'] = [{ ...bakery, state: 'stopped', warnings: effects }];
  await attempt(() => press('Start'));
  await page.getByText('bakery is starting.').waitFor();
  assert.deepEqual(seen.changes.map(({ path }) => path), ['rollups/bakery/stop?force=false', 'rollups/bakery/start']);
  await checkLayout(desk, page, 'console-stopped');
});

test('revoking a key ends what it has made, and each key and webhook names its maker', async () => {
  const made = { keys: ['shop'], webhooks: ['ledger'] };
  documents!['keys'] = [
    { ...key, id: 'admin', scopes: ['operator'], maxEther: 0, madeBy: null },
    { ...key, id: 'shop', maxEther: 0, madeBy: 'admin' },
    { ...key, id: 'till', maxEther: 0, madeBy: 'former' },
  ];
  const hook = { id: 'ledger', url: 'https://example.org', types: [], disabled: null, lastFailure: null };
  documents!['webhooks'] = [{ ...hook, owner: 'former', delivered: 0, failed: 0, pending: 0 }];
  Object.assign(documents!, { 'webhooks/ledger/deliveries': [], 'keys/admin/made': made });
  await openConsole('rollups/bakery/keys');
  await page.getByRole('cell', { name: 'former (revoked)' }).waitFor();
  await checkLayout(desk, page, 'console-makers');
  for (const action of ['Revoke', 'Revoke alone']) {
    await Promise.all([page.waitForResponse((one) => one.request().method() === 'DELETE'), press(action)]);
    await page.getByText(action === 'Revoke' ? 'is revoked, with' : 'These go on').waitFor();
  }
  assert.deepEqual(seen.changes.map(({ path }) => path), ['keys/admin?cascade=true', 'keys/admin?cascade=false']);
  seen.questions.forEach((question) => assert.match(question, /the key shop.*the webhook ledger/));
  await page.getByRole('link', { name: 'Webhooks' }).click();
  await page.getByText('former (revoked)').waitFor();
  await checkLayout(desk, page, 'console-webhook-maker');
});

test("the host's costs have a joined rollup's stake and a removed rollup's month", async () => {
  const month = {
    month: '2027-01', units: 5, requests: 5, refused: 0, l1Transactions: 0, l1CostWei: '0', validatorsPaidWei: '0',
    validatorsReturnedWei: '0',
  };
  documents!['usage'] =
    [{ ...month, rollup: 'guest', validatorsPaidWei: validator.stakeWei }, { ...month, rollup: 'gone', units: 77 }];
  await openConsole('');
  await page.getByRole('link', { name: 'Usage and costs' }).click();
  await page.getByRole('row', { name: /guest.*1\sETH/ }).waitFor();
  await page.getByRole('row', { name: /gone.*77/ }).waitFor();
  await checkLayout(desk, page, 'console-costs');
});

test('an empty maxEther is 0 for a new key and for a changed one', async () => {
  await openConsole('rollups/bakery/keys');
  for (const value of ['', 'no limit']) {
    await page.locator('[name=changed]').selectOption('acme');
    await page.locator('[name=limit]').selectOption('maxEther');
    await page.getByLabel('New value').fill(value);
    await attempt(() => press('Change key'));
    await page.getByText('The key acme is changed.').waitFor();
  }
  await checkLayout(desk, page, 'console-keys');
  assert.deepEqual(seen.changes.map(({ body }) => body), [{ maxEther: 0 }, { maxEther: null }]);
});

for (const [front, open] of Object.entries(fronts)) {
  test(`the ${front} says that a key is revoked or mistyped`, async () => {
    await page.clock.install();
    await open();
    await page.getByRole('button', { name: 'Exit' }).waitFor();
    documents = null;
    await page.clock.fastForward(30_000);
    await page.getByText('It is mistyped, revoked or expired').waitFor();
    assert.equal(await page.getByRole('button', { name: 'Exit' }).count(), 0);

    await page.reload();
    await page.locator('[name=key]').fill('pck_“key”');
    await page.keyboard.press('Enter');
    await page.getByText('has a character that no key has').waitFor();
  });

  test(`the ${front} calls a withdrawn stake withdrawn`, async () => {
    const payments = ['register', 'exit', 'withdraw'].map((action) => ({ validator: address, action }));
    documents!['validators/payments'] = [{ owner: 'acme', maxEther: 5, paidWei: '0', returnedWei: '0', payments }];
    documents![`validators/${address}`] = { ...validator, status: 'none', text: 'not registered', mustSign: false };
    await open();
    await page.getByRole('cell', { name: 'its stake is withdrawn' }).waitFor();
  });
}

test('numbers and dates are read as people write them, or refused with the name of their field', async () => {
  await openConsole('rollups/bakery/keys');
  const change = async (limit: string, value: string) => {
    await page.locator('[name=changed]').selectOption('acme');
    await page.locator('[name=limit]').selectOption(limit);
    await page.getByLabel('New value').fill(value);
    await press('Change key');
  };
  const typed = { maxEther: '7,5', perDay: '1,000', expiresAt: '31/01/2027' };
  for (const [limit, value] of Object.entries(typed)) {
    await attempt(() => change(limit, value));
    await page.getByText('The key acme is changed.').waitFor();
  }
  assert.deepEqual(seen.changes.map(({ body }) => body),
    [{ maxEther: '7.5' }, { perDay: '1000' }, { expiresAt: '2027-01-31T00:00:00.000Z' }]);
  await page.getByLabel('Name of the key').fill('shop');
  await page.getByLabel('Units per day').fill('7,5');
  await press('Create key');
  await page.getByText('Units per day is not a whole number').waitFor();
  assert.equal(seen.changes.length, 3);
});

test('the console names the owner, the contract, the keys and the seat of a validator', async () => {
  const { scenario } = desk.api;
  const member = scenario.members[5]!;
  documents!['validators'] = [member];
  documents![`validators/${member}`] = { ...validator, validator: member };
  await openConsole('rollups/bakery/overview');
  for (const shown of [governance.owner!, scenario.network().rollup]) {
    await page.getByRole('region', { name: 'Addresses' }).getByText(shown).waitFor();
  }
  await page.getByRole('row', { name: 'keeper' }).getByText(books.keys[1]!.address).waitFor();
  await checkLayout(desk, page, 'console-overview');
  await page.getByRole('link', { name: 'Validators' }).click();
  await page.locator('td[data-label=Seat]').getByText('5 in epoch 2').waitFor();
});

test('a key that only reads is offered no change', async () => {
  documents!['me'] = { canRegister: false, key: { scopes: ['operator-read'] } };
  documents![`validators/${address}`] = { ...validator, canSend: false };
  await openConsole('rollups/bakery/keys');
  const pages = { 'API keys': 'acme', 'Usage': 'By month', 'Webhooks': 'There is no webhook.', 'Validators': 'Costs' };
  for (const [name, text] of Object.entries(pages)) {
    await page.getByRole('link', { name }).click();
    await page.getByText(text).first().waitFor();
    assert.deepEqual(await page.locator('main .button').allInnerTexts(), [], name);
  }
});

test('a long wait says how long it is, and the focus does not pass to the button of another row', async () => {
  const keys = ['first', 'second'].map((id) => ({ ...key, id, maxEther: 0 }));
  const made = { keys: [], webhooks: [] };
  Object.assign(documents!, { keys, 'keys/first/made': made });
  await page.clock.install();
  await openConsole('rollups/bakery/keys');
  const asked = new Promise<Route>((resolve) => void page.route('**/keys/first?cascade=true', resolve));
  await page.getByRole('row', { name: 'first' }).getByRole('button', { name: 'Revoke' }).press('Enter');
  const route = await asked;
  await page.clock.fastForward(20_000);
  const waited = await page.getByRole('status').innerText();
  documents!['keys'] = keys.slice(1);
  await route.fulfill({ json: { made } });
  await page.getByRole('row', { name: 'first' }).waitFor({ state: 'detached' });
  assert.equal(await page.locator('main :focus:not(button)').count(), 1);
  assert.match(waited, /\d\ss so far/);
});
