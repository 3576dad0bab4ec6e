import assert from 'node:assert/strict';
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
const key = { id: 'acme', scopes: ['validators'], perSecond: null, perDay: null, perMonth: null, expiresAt: null };
const recorded: Record<string, unknown> = {
  'rollups': [],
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
    seen.changes.push({ path, body: request.postDataJSON() });
  }
  return seen.losesAnswers ? route.abort() : route.fulfill({ json: validator, headers });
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
  documents!['keys'] = keys;
  await page.clock.install();
  await openConsole('rollups/bakery/keys');
  const asked = new Promise<Route>((resolve) => void page.route('**/keys/first', resolve));
  await page.getByRole('row', { name: 'first' }).getByRole('button', { name: 'Revoke' }).press('Enter');
  const route = await asked;
  await page.clock.fastForward(20_000);
  const waited = await page.getByRole('status').innerText();
  documents!['keys'] = keys.slice(1);
  await route.fulfill({ json: {} });
  await page.getByRole('row', { name: 'first' }).waitFor({ state: 'detached' });
  assert.equal(await page.locator('main :focus:not(button)').count(), 1);
  assert.match(waited, /\d\ss so far/);
});
