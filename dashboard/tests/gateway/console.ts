import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { launch, phoneWidth } from '../browser/browser.js';

/**
 * Uses the console of an empty host as the host and then as its customer: `console.ts URL FOLDER`, with the host's key
 * in PRECONF_API_KEY. Screenshots go to FOLDER. Exit code 0 where all works and no page complains.
 */
const [url, folder] = process.argv.slice(2);
const hostKey = process.env['PRECONF_API_KEY'];
assert.ok(url !== undefined && folder !== undefined && hostKey !== undefined, 'Give URL, FOLDER and the key.');
await mkdir(folder, { recursive: true });

const markup = '<img/src=x/onerror=alert(1)>';
const complaints: string[] = [];
const addresses: string[] = [];
const receiver = createServer((request, response) => request.resume().on('end', () => response.end()));
await once(receiver.listen(0, '127.0.0.1'), 'listening');
const browser = await launch();
const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, reducedMotion: 'reduce' });
const page = await context.newPage();
page.setDefaultTimeout(150_000);
page.on('request', (request) => addresses.push(request.url()));
page.on('pageerror', (error) => complaints.push(error.message));
page.on('dialog', (dialog) => void (dialog.type() === 'confirm' ? dialog.accept() : complaints.push(dialog.message())));
page.on('console', (message) => {
  // The browser itself notes each refusal.
  if (message.type() === 'error' && !/status of (4\d\d|503)|ERR_FAILED/.test(message.text())) {
    complaints.push(message.text());
  }
});

const sees = (text: string | RegExp) => page.getByText(text).first().waitFor();
const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
const secret = async () => (await page.locator('[data-secret] code').textContent())!;

/** Clicks a link, and waits until the former page is gone. Two pages can have fields of one name. */
async function follow(name: string): Promise<void> {
  const [before, former] = [page.url(), await page.locator('main > div').last().elementHandle()];
  await page.getByRole('link', { name, exact: true }).click();
  if (await page.evaluate(() => location.href) !== before) {
    await former.waitForElementState('hidden');
  }
}

async function submit(action: string, values: Record<string, string>): Promise<void> {
  for (const [name, value] of Object.entries(values)) {
    await page.locator(`[name=${name}]`).fill(value);
  }
  await press(action);
}

/** Takes a screenshot for a desktop and for a phone, where nothing may stick out. */
async function picture(name: string): Promise<void> {
  await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
  await page.setViewportSize({ width: phoneWidth, height: 740 });
  await page.screenshot({ path: `${folder}/${name}-phone.png`, fullPage: true });
  const tooWide = await page.evaluate(() => [document.documentElement, ...document.querySelectorAll('.scroll')]
    .filter((element) => element.scrollWidth > element.clientWidth).length);
  assert.equal(tooWide, 0, `The page ${name} is wider than a phone.`);
  await page.setViewportSize({ width: 1280, height: 900 });
}

/** Calls JSON-RPC until it answers with a status: a change of keys may take a moment to reach a gateway. */
async function callUntil(status: number, key: string): Promise<void> {
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_chainId', params: [] });
  for (let left = 100; (await fetch(`${url}dairy/rpc`, { method: 'POST', headers, body })).status !== status; left--) {
    assert.ok(left > 0, `JSON-RPC did not answer ${status}.`);
    await setTimeout(300);
  }
}

async function createRollup(): Promise<string> {
  await page.goto(url!);
  await submit('Sign in', { key: 'no key of this host' });
  await sees("This is not the host's key");
  await picture('sign-in');
  await submit('Sign in', { key: hostKey! });
  await sees('This host has no rollup yet.');
  await follow('Create a rollup');
  await submit('Create and pay', { name: 'dairy', committee: '1', alloc: `{"${markup}": {}}` });
  await sees(`alloc holds '${markup}'`);
  await submit('Create and pay', { alloc: '', budgetEther: '1' });
  await sees('The budget of 1 ETH is too small');
  await picture('create');
  await submit('Create and pay', { budgetEther: '5', options: '{"dryRun":true}' });
  await sees('Check first makes a dry run.');
  await submit('Check first', { options: '', slot: '6s', threshold: '1' });
  await sees('The host accepts this plan');
  await picture('check');
  await press('Create and pay');
  await sees(/\(step \d+ of \d+\)/);
  await picture('progress');
  await sees('dairy runs');
  await sees(`${url}dairy/rpc`);
  await picture('created');
  const key = await secret();
  await follow('Preconf Cloud console');
  await sees('Balance on L1');
  await picture('rollups');
  return key;
}

/** The host's own rollup stands in for another operator's. */
async function followAndMove(): Promise<void> {
  await follow('Join a rollup');
  const other = `0x${'1'.repeat(40)}`;
  await submit('Join and pay', { name: 'mirror', peers: `${url}dairy`, rollup: other, withdrawer: other });
  await sees(`and not ${other}`);
  await picture('join');
  await follow('Preconf Cloud console');
  await follow('Follow a rollup');
  await submit('Follow', { name: 'mirror', peers: `${url}dairy` });
  await sees('mirror runs');
  await follow('Preconf Cloud console');
  await stopAndStart('mirror');
  await page.locator('[name=backup]').setInputFiles(await removeWithoutAnswer('mirror'));
  await submit('Add', { name: 'moved' });
  await page.getByRole('row', { name: /moved running follower/i }).waitFor();
  await picture('moved');
  await remove('moved');
}

const hosted = (name: string | RegExp) => page.getByRole('region', { name: 'Hosted here' }).getByRole('row', { name });

async function stopAndStart(name: string): Promise<void> {
  await hosted(name).getByRole('button', { name: 'Stop' }).click();
  await hosted(new RegExp(`${name} stopped`, 'i')).getByText('It was stopped on').waitFor();
  await picture('stopped');
  await press('Start');
  await hosted(new RegExp(`${name} running`, 'i')).waitFor();
}

/** The host gets each request, and the page no answer. */
async function removeWithoutAnswer(name: string): Promise<string> {
  const removals = `**/rollups/${name}?force=*`;
  await page.route(removals, (route) => route.fetch({ timeout: 150_000 }).then(() => route.abort()));
  await hosted(name).getByRole('button', { name: 'Remove' }).click();
  await sees('No answer; it may have been done.');
  await page.unroute(removals);
  const [download] = await Promise.all([page.waitForEvent('download'), press('Download backup')]);
  return download.path();
}

async function remove(name: string, action = 'Remove'): Promise<string> {
  const download = page.waitForEvent('download');
  await hosted(name).getByRole('button', { name: action, exact: true }).click();
  await sees(`${name} is removed.`);
  return (await download).path();
}

async function setBuilder(): Promise<void> {
  const builder = createServer((_, response) => response.writeHead(401).end());
  await once(builder.listen(0, '127.0.0.1').unref(), 'listening');
  const asked = once(builder, 'request', { signal: AbortSignal.timeout(150_000) });
  const address = `http://127.0.0.1:${(builder.address() as AddressInfo).port}`;
  await page.locator('[name=hosted]').selectOption('dairy');
  await submit('Set and restart', { url: address, secret: 'a'.repeat(64) });
  await asked;
  await sees('dairy restarts with its builder.');
  await page.locator('[name=hosted]').selectOption('dairy');
  await press('Set and restart');
  await sees('dairy restarts without a builder.');
  await callUntil(200, hostKey!);
}

async function addValidatorAsHost(): Promise<void> {
  await follow('Preconf Cloud console');
  await follow('dairy');
  await follow('Validators');

  // The host gets each request, and the page no answer.
  const registrations = '**/operator/v1/validators';
  await page.route(registrations, async (route) => (route.request().method() === 'POST'
    ? route.fetch({ timeout: 150_000 }).then(() => route.abort()) : route.continue()));
  await press('Register and pay the stake');
  await sees('No answer; it may have been done.');
  await page.unroute(registrations);
  await press('Register and pay the stake');
  await sees('An earlier attempt had done this.');
  await page.getByRole('region', { name: 'Costs' }).getByText('configured-operator').first().waitFor();
  await page.locator('td[data-label=Validator]').nth(1).waitFor();
  await sees('With this validator, one operator can hold');
  await picture('validators');
}

/** An observer cannot use the payer, so it gets the call for a wallet. */
async function warnOfLastExit(): Promise<void> {
  const headers = { authorization: `Bearer ${hostKey}` };
  const body = JSON.stringify({ id: 'observer', scopes: ['operator-read'] });
  const made = await fetch(`${url}dairy/operator/v1/keys`, { method: 'POST', headers, body });
  await signInAgain({ key: (await made.json() as { secret: string }).secret, rollup: 'dairy' });
  await follow('Validators');
  await sees('Its exit can stop the chain.');
  await signInAgain({ key: hostKey! });
}

async function signInAgain(values: Record<string, string>): Promise<void> {
  await press('Sign out');
  await submit('Sign in', values);
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
}

async function join(): Promise<string> {
  const { rollup } = await (await fetch(`${url}dairy/peer/genesis.json`)).json() as { rollup: string };
  await follow('Preconf Cloud console');
  await follow('Join a rollup');
  await submit('Join and pay', { name: 'guest', peers: `${url}dairy`, rollup, withdrawer: `0x${'2'.repeat(40)}` });
  await sees('With this validator, one operator can hold');
  await sees('guest runs');
  await picture('joined');
  return secret();
}

/** This comes last, because the empty seat can stop the chain. */
async function leave(key: string): Promise<void> {
  await signInAgain({ key, rollup: 'guest' });
  await follow('Validators');
  await sees('Only the withdrawer can start the exit.');
  await sees('active, must sign');
  assert.equal(await page.getByRole('button', { name: /Exit|Withdraw|Register/ }).count(), 0);
  await page.getByRole('row', { name: /configured-operator 1(\.\d+)?\sETH/ }).waitFor();
  await picture('joined-validator');
  await signInAgain({ key: hostKey! });
  await follow('Preconf Cloud console');
  await hosted('guest').getByRole('button', { name: 'Remove' }).click();
  await sees('must still sign');
  await page.getByRole('button', { name: 'Remove anyway' }).waitFor();
  await picture('remove-anyway');
  await remove('guest', 'Remove anyway');
  await follow('Usage and costs');
  await page.getByRole('row', { name: /^guest .* 1(\.\d+)?\sETH/ }).waitFor();
  await picture('costs');
}

async function manageAsCustomer(key: string): Promise<string> {
  await press('Sign out');
  await submit('Sign in', { key, rollup: 'dairy' });
  await follow('Validators');
  await press('Register and pay the stake');
  await sees('(maxEther)');

  await follow('Webhooks');
  const hook = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/?${markup}`;
  await submit('Create webhook', { id: 'ledger', url: hook });
  await sees(markup);

  await follow('API keys');
  await submit('Create key', { id: 'wallet', perDay: '10' });
  const first = await secret();
  await page.getByRole('row', { name: 'wallet' }).getByRole('button', { name: 'New secret' }).click();
  await page.locator('[data-secret]', { hasNotText: first }).waitFor();
  const wallet = await secret();
  await callUntil(401, first);
  await callUntil(200, wallet);
  await picture('keys');
  await page.locator('[name=changed]').selectOption('wallet');
  await page.locator('[name=limit]').selectOption('perDay');
  await submit('Change key', { value: '1000' });
  await sees('The key wallet is changed.');
  await follow('Usage');
  await sees(/[1-9]\d* of 1,000$/);
  await page.getByRole('region', { name: 'without a key' }).getByLabel('Units per day').fill('7000');
  await press('Set quota');
  await sees('of 7,000');
  await page.locator('td[data-label=Month]').first().waitFor();
  await picture('usage');
  await follow('Sponsored gas');
  await page.locator('[name=id]').selectOption('wallet');
  await submit('Set budget', { budgetEther: '0.5', contracts: `0x${'11'.repeat(20)}, 0x${'22'.repeat(20)}` });
  await page.getByRole('row', { name: /wallet 0\.5\sETH 0\sETH/ }).waitFor();
  await sees('Send ETH to this account');
  await picture('sponsor');
  await follow('API keys');
  await page.getByRole('row', { name: 'wallet' }).getByRole('button', { name: 'Revoke' }).click();
  await sees('The key wallet is revoked.');
  await callUntil(401, wallet);

  // With no ETH the publisher raises an alarm, which is also an event for the webhook.
  await follow('Overview');
  const publisher = await page.getByRole('row', { name: 'publisher' }).locator('code').textContent();
  await page.getByRole('row', { name: /keeper [\d.]+\sETH/ }).waitFor();
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'anvil_setBalance', params: [publisher, '0x0'] });
  await fetch(process.env['PRECONF_L1']!, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  await page.locator('td[data-label=Cause]').first().waitFor();
  await picture('overview');

  await follow('Webhooks');
  await page.locator('td[data-label=Result]').getByText('delivered').first().waitFor();
  await picture('webhooks');
  await press('Delete');
  await sees('There is no webhook.');
  return wallet;
}

try {
  const admin = await createRollup();
  await followAndMove();
  await setBuilder();
  await warnOfLastExit();
  const guest = await join();
  await addValidatorAsHost();
  const keys = [hostKey, admin, guest, await manageAsCustomer(admin)];
  await leave(guest);
  const stored = await page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }]));
  const lasting = JSON.stringify([addresses, page.url(), stored, await context.storageState({ indexedDB: true })]);
  assert.deepEqual(keys.filter((key) => lasting.includes(key) || lasting.includes(encodeURIComponent(key))), []);
  await page.reload();
  await sees('It is kept in this tab');

  // Under its own host name a rollup is served like the only one of a node.
  await page.goto(`http://dairy.localhost:${new URL(url).port}/console.html`);
  await submit('Sign in', { key: admin });
  await follow('API keys');
  await submit('Create key', { id: 'till' });
  const till = await secret();
  await page.getByRole('row', { name: /^till admin/ }).waitFor();
  await page.getByRole('row', { name: /^admin/ }).getByRole('button', { name: 'Revoke', exact: true }).click();
  await callUntil(401, till);
  assert.deepEqual(complaints, []);
} catch (error) {
  // The screenshot can fail for the same cause, and must not hide it.
  await page.screenshot({ path: `${folder}/failure.png`, timeout: 10_000 }).catch(console.error);
  throw error;
} finally {
  await browser.close();
  receiver.closeAllConnections();
  receiver.close();
}
