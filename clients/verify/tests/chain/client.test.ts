// Testing.Tests starts a chain, and runs these in order.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import {
  createPublicClient, createWalletClient, decodeEventLog, encodeFunctionData, encodeFunctionResult, http, pad, parseAbi,
  publicActions, toEventSelector, toHex, type Address, type Hash, type Hex,
} from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { preconfActions, verified, type TransactionStatus } from '../../src/client/index.js';
import { verifyOnL1 } from '../../src/verify.js';
import { serve, type Call } from '../serve.js';

const { PRECONF_URL: url = '', PRECONF_L1: l1 = '' } = process.env;
const anchor = { l1, rollup: process.env['ROLLUP'] as Address };
const account = privateKeyToAccount(process.env['KEY'] as Hex);
const client = createWalletClient({ account, transport: http(`${url}/rpc`) })
  .extend(publicActions).extend(preconfActions(anchor));

// The till stores what it is paid in slot 0, and emits it.
const abi = parseAbi(['event Paid(address indexed from, uint256 value)']);
const code: Hex = `0x345f55345f52337f${toEventSelector(abi[0]).slice(2)}60205fa200`;
const creation = await client.sendTransaction({ chain: null, data: `0x602d8060095f395ff3${code.slice(2)}` });
await client.waitForStatus({ hash: creation, status: 'preconfirmed' });
const till = (await client.getTransactionReceipt({ hash: creation })).contractAddress!;
const pay = (value: bigint): Promise<Hash> => client.sendTransaction({ chain: null, to: till, value });

async function until(holds: () => boolean): Promise<void> {
  for (const end = Date.now() + 300_000; !holds(); await delay(50)) {
    assert.ok(Date.now() < end, `it did not come to hold: ${holds.toString()}`);
  }
}

/** A gateway that passes requests on, and changes the text of each answer. */
const liar = (t: TestContext, change: (answer: string, path: string, call?: Call) => string | Promise<string>) =>
  serve(t, async (path, call) => {
    const headers = { 'content-type': 'application/json' };
    const answer = await fetch(url + path, call ? { method: 'POST', headers, body: JSON.stringify(call) } : {});
    return answer.ok ? JSON.parse(await change(await answer.text(), path, call)) as unknown : undefined;
  });
const withOtherSeed = (answer: string): string => answer.replace(/"seed":"0x.{8}/, '"seed":"0x12345678');
const readerOf = (gateway: string, maxAge = 600) =>
  createPublicClient({ transport: verified(http(`${gateway}/rpc`), { ...anchor, maxAge }) });
const isFalse = (why: RegExp) => (error: Error): boolean => {
  const cause = (error as { walk?: () => Error }).walk?.() ?? error;
  return [error, error.cause, cause].some((one) => (one as Error | undefined)?.name === 'VerificationError')
    && why.test(error.message);
};

let paid: Hash;

test('a payment is reported from its flashblock on, and has a verified receipt at each status', async (t) => {
  const events: bigint[] = [];
  const fromBlock = await client.getBlockNumber();
  t.after(client.watchEvents({
    abi, address: till, fromBlock, onLogs: (logs) => events.push(...logs.map((log) => log.args.value)),
    onRemoved: () => events.push(-1n),
  }));
  paid = await pay(7n);
  assert.equal((await client.waitForStatus({ hash: paid, status: 'preconfirmed' })).isBroken, false);

  for (const status of ['attested', 'committed', 'locked', 'checkpointed', 'proven'] as const) {
    const receipt = await client.waitForStatus({ hash: paid, status, verify: true });
    assert.equal(receipt.succeeded, true);
    const logs = receipt.logs.map((log) => decodeEventLog({ abi, ...log }).args);
    assert.deepEqual(logs, [{ from: account.address, value: 7n }]);
  }
  const { from, to, value } = await client.getVerifiedReceipt({ hash: paid });
  assert.deepEqual([from, to, value], [account.address.toLowerCase(), till.toLowerCase(), 7n]);
  assert.deepEqual(events, [7n]);
});

test('the transport proves balance, nonce, code and storage, also of an account that does not exist', async () => {
  const reader = readerOf(url);
  const read = (address: Address) => Promise.all([
    reader.getBalance({ address }), reader.getTransactionCount({ address }), reader.getCode({ address }),
    reader.getStorageAt({ address, slot: '0x0' }), reader.getStorageAt({ address, slot: '0x1' }),
  ]);
  assert.deepEqual(await read(till), [7n, 1, code, pad('0x07'), pad('0x00')]);
  assert.deepEqual(await read(`0x${'12'.repeat(20)}`), [0n, 0, undefined, pad('0x00'), pad('0x00')]);

  await assert.rejects(reader.getGasPrice(), /eth_gasPrice cannot be checked/);
  await assert.rejects(reader.getBalance({ address: till, blockTag: 'pending' }), /cannot be checked/);
  const unchecked: string[] = [];
  const transport = verified(http(`${url}/rpc`), { ...anchor, onUnchecked: (method) => unchecked.push(method) });
  assert.equal(await createPublicClient({ transport }).getChainId(), await client.getChainId());
  assert.deepEqual(unchecked, ['eth_chainId']);
});

test('a false balance, storage value, code, committee or an old block is refused', async (t) => {
  const other = (call: Call) => client.request(
    { method: 'eth_getProof', params: [account.address, call.params[1], call.params[2]] } as never);
  const proofOfAnother = await liar(t, async (answer, _, call) =>
    call?.method === 'eth_getProof' ? JSON.stringify({ id: call.id, result: await other(call) }) : answer);
  await assert.rejects(readerOf(proofOfAnother).getBalance({ address: till }), isFalse(/signed state root/));

  const noStorage = await liar(t, (answer) => answer.replace(/"proof":\[[^\]]*\]/, '"proof":[]'));
  await assert.rejects(readerOf(noStorage).getStorageAt({ address: till, slot: '0x0' }), isFalse(/signed state root/));

  const otherCode = await liar(t, (answer) => answer.replace(code, '0x00'));
  await assert.rejects(readerOf(otherCode).getCode({ address: till }), isFalse(/code of/));

  const otherCommittee = await liar(t, withOtherSeed);
  await assert.rejects(readerOf(otherCommittee).getBalance({ address: till }), isFalse(/not the trusted one/));

  const old = await (await fetch(`${url}/api/v1/tips/proof`)).text();
  const stale = await liar(t, (answer, path) => path.endsWith('tips/proof') ? old : answer);
  await client.waitForStatus({ hash: await pay(8n), status: 'checkpointed' });
  await delay(15_000);
  assert.equal(await readerOf(stale).getBalance({ address: till }), 7n);
  await assert.rejects(readerOf(stale, 5).getBalance({ address: till }), isFalse(/maxAge is 5 s/));
});

test('a false receipt, log, status or committee is refused, and so is the proof of another transaction', async (t) => {
  const ask = async (change: (answer: string) => string) =>
    preconfActions({ ...anchor, url: await liar(t, change) })(client)
      .getVerifiedReceipt({ hash: paid, status: 'attested' });
  const inReceipt = (from: RegExp | string, to: string) => (answer: string) =>
    answer.replace(/"receipt":"0x[^"]*"/, (receipt) => receipt.replace(from, to));

  assert.equal((await ask((answer) => answer)).succeeded, true);
  await assert.rejects(ask(inReceipt(/(0x02f9.{4})01/, '$180')), isFalse(/receipts root/));
  await assert.rejects(ask(inReceipt(pad('0x07').slice(2), pad('0x09').slice(2))), isFalse(/receipts root/));
  await assert.rejects(ask(withOtherSeed), isFalse(/trusted one/));

  const later = await pay(9n);
  await client.waitForStatus({ hash: later, status: 'attested' });
  const proofOf = async (hash: Hash, rung: string) =>
    (await fetch(`${url}/api/v1/transactions/${hash}/proof?rung=${rung}`)).text();
  for (const [proof, why] of [[await proofOf(paid, 'proven'), paid], [await proofOf(later, 'preconfirmed'), later]]) {
    const boaster = await serve(t, (path) => path.includes('/proof')
      ? JSON.parse(proof!) as unknown
      : { state: 'proven', position: { block: { number: 1 } }, dropped: null, broken: [] });
    await assert.rejects(
      preconfActions({ ...anchor, url: boaster })(client).getVerifiedReceipt({ hash: later, status: 'proven' }),
      isFalse(new RegExp(`it shows .* for ${why}`)));
  }
});

test('a gateway can hide neither a revert nor a veto from a verified wait', async (t) => {
  const failed = await client.sendTransaction({ chain: null, to: till, gas: 21_010n });
  const hiding = await liar(t, (answer) => answer.replace('"reverted"', '"success"'));
  const { getVerifiedReceipt } = preconfActions({ ...anchor, url: hiding })(client);
  const reverted = { hash: failed, status: 'attested' } as const;
  await assert.rejects(getVerifiedReceipt(reverted), { name: 'RevertedError' });
  assert.equal((await getVerifiedReceipt({ ...reverted, allowRevert: true })).succeeded, false);

  // An L1 on which the view of payouts shows a veto.
  const view = parseAbi(['function payoutOf(uint) view returns (uint, uint, uint, uint, bool, uint)']);
  const data = encodeFunctionData({ abi: view, args: [0n] });
  const vetoed = await serve(t, async (_, call) => JSON.stringify(call!.params).includes(data)
    ? { result: encodeFunctionResult({ abi: view, result: [0n, 0n, 0n, 0n, true, 0n] }) }
    : { result: await createPublicClient({ transport: http(l1) }).request(call as never) });
  const underVeto = preconfActions({ ...anchor, l1: vetoed })(client).getVerifiedReceipt;
  await assert.rejects(underVeto({ hash: paid }), { name: 'VetoError' });
  assert.equal((await underVeto({ hash: paid, allowVeto: true })).succeeded, true);
});

test('a checkpoint on L1 without the signatures of a quorum gives no verified receipt', async (t) => {
  type Rung = { status: string };
  const { committee: _, rungs, ...rest } = await (await fetch(
    `${url}/api/v1/transactions/${paid}/proof?rung=checkpointed`)).json() as { committee: unknown; rungs: Rung[] };
  const proof = { ...rest, rungs: [{ ...rungs.find((rung) => rung.status === 'proposed'), ...rungs.at(-1) }] };
  assert.equal((await verifyOnL1(proof, l1, anchor)).proven, 'checkpointed');

  const gateway = await serve(t, (path) => !path.includes('/proof')
    ? { state: 'checkpointed', position: { block: { number: 1 } }, dropped: null, broken: [] }
    : path.endsWith('checkpointed') ? proof : undefined);
  const { getVerifiedReceipt } = preconfActions({ ...anchor, url: gateway })(client);
  for (const status of ['attested', 'locked', 'checkpointed'] as const) {
    await assert.rejects(getVerifiedReceipt({ hash: paid, status, timeout: 2_000 }), { name: 'StatusTimeoutError' });
  }
});

test('when L1 takes a checkpoint back, its events are removed and come again, and the promise recovers', async (t) => {
  const [events, changes]: [bigint[], TransactionStatus[]] = [[], []];
  const ofThis = <T extends { args: { value: bigint } }>(logs: T[]) => logs.filter((log) => log.args.value === 10n);
  t.after(client.watchEvents({
    abi, address: till, status: 'checkpointed', onLogs: (logs) => events.push(...ofThis(logs).map(() => 10n)),
    onRemoved: (logs) => events.push(...ofThis(logs).map(() => -10n)),
  }));
  const hash = await pay(10n);
  t.after(client.watchTransaction({ hash, onChange: (change) => changes.push(change) }));
  await until(() => events.length === 1);

  const { rungs } = await (await fetch(`${url}/api/v1/transactions/${hash}`)).json() as
    { rungs: { rung: string; detail: { l1Block: { number: number } } }[] };
  const anvil = createPublicClient({ transport: http(l1), cacheTime: 0 });
  const depth = Number(await anvil.getBlockNumber()) - rungs.at(-1)!.detail.l1Block.number + 2;
  await anvil.request({ method: 'anvil_rollback', params: [depth] } as never);
  await until(() => events.length === 3 && changes.some((one) => one.broken.length > 0 && !one.isBroken));

  assert.deepEqual(events, [10n, -10n, 10n]);
  const broken = changes.find((change) => change.isBroken)!.broken;
  assert.deepEqual(broken.map((one) => [one.lost, one.reason.code]), [['checkpointed', 'l1-reorged']]);
});

test('a wait ends with the reason for a drop, or at its timeout with the last status', async () => {
  const stuck = { chain: null, to: till, nonce: 99, maxFeePerGas: 10n ** 10n, maxPriorityFeePerGas: 10n ** 6n };
  const hash = await client.sendTransaction({ ...stuck, gas: 50_000n });
  const wait = (timeout: number) => client.waitForStatus({ hash, status: 'attested', timeout });
  await assert.rejects(wait(3_000), { name: 'StatusTimeoutError', message: /pending/ });
  await client.sendTransaction({ ...stuck, gas: 50_000n, maxFeePerGas: 10n ** 11n, maxPriorityFeePerGas: 10n ** 7n });
  await assert.rejects(wait(60_000), { name: 'DroppedError', message: /replace/ });
  assert.equal(await client.getStatus({ hash: toHex(1, { size: 32 }) }), null);
});

test('an ordinary rollup has no cheats, as methods or as transactions', async () => {
  const address = pad('0xc0ffee', { size: 20 });
  for (const method of ['anvil_setBalance', 'hardhat_setBalance', 'evm_snapshot', 'preconf_breakNextPromise']) {
    await assert.rejects(client.request({ method, params: [] } as never), { name: 'MethodNotFoundRpcError' });
  }
  const data: Hex = `0x01${address.slice(2)}${'01'.repeat(16)}`;
  const hash = await client.sendTransaction({ chain: null, to: pad('0x0c4ea7', { size: 20 }), data });
  await client.waitForStatus({ hash, status: 'attested' });
  assert.equal(await client.getBalance({ address }), 0n);
});
