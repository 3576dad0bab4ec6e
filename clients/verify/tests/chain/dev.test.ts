// The chain for tests, with the second prover. PROGRAM is the node's assembly.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { createWalletClient, http, numberToHex, pad, parseEther, publicActions, type Hash } from 'viem';
import { DroppedError, preconfActions } from '../../src/client/index.js';
import { startChain } from '../../src/testing.js';

const options = { command: ['dotnet', process.env['PROGRAM']!], secondProver: true };
const chain = await startChain(options);
after(chain.stop);
const { testClient } = chain;
const client = createWalletClient({ account: chain.accounts[0]!, chain, transport: http(), cacheTime: 0 })
  .extend(publicActions).extend(preconfActions(chain));
const addressOf = (number: number) => pad(numberToHex(0x10000 + number), { size: 20 });
const shop = addressOf(0);
const pay = () => client.sendTransaction({ to: shop, value: 1n });
const statusOf = async (hash: Hash) => (await client.getStatus({ hash }))!;
const refused = (request: Promise<unknown>, code: number, details: RegExp) =>
  assert.rejects(request, (error: { code: number; details: string }) => {
    assert.equal(error.code, code);
    assert.match(error.details, details);
    return true;
  });

test('a lost preconfirmation is reported, and its payment is gone', async () => {
  await chain.breakNextPromise('preconfirmed');
  const hash = await pay();
  await chain.advanceTo(hash, 'proposed');
  await refused(chain.advanceTo(hash, 'locked'), -32000, /planned break/);
  await chain.advanceTo(hash, 'broken');
  const { isBroken, broken } = await statusOf(hash);
  assert.deepEqual([isBroken, broken[0]?.lost, broken[0]?.reason.code], [true, 'preconfirmed', 'data-lost']);
  await assert.rejects(client.waitForStatus({ hash, status: 'locked' }), DroppedError);
  assert.equal(await client.getBalance({ address: shop }), 0n);
});

test('a silent quorum keeps a promise open until it is back', async () => {
  await chain.silenceQuorum();
  const hash = await client.sendTransaction({ to: shop, value: 2n });
  await chain.advanceTo(hash, 'proposed');
  assert.equal((await statusOf(hash)).status, 'proposed');
  await refused(chain.increaseTime({ days: 1 }), -32000, /quorum is silent/);
  await chain.silenceQuorum(false);
  await chain.advanceTo(hash, 'checkpointed');
  assert.deepEqual((await statusOf(hash)).broken, []);
});

test('a revert takes back state, blocks and time, and works once', async () => {
  const [balance, saved] = [await client.getBalance({ address: shop }), await chain.snapshot()];
  const before = await client.getBlock({ blockTag: 'latest' });
  await chain.setBalance(shop, parseEther('5'));
  await chain.increaseTime({ days: 1 });
  const later = await client.getBlock({ blockTag: 'latest' });
  assert.ok(later.timestamp >= before.timestamp + 86_400n);
  await chain.revert(saved);
  assert.equal(await client.getBalance({ address: shop }), balance);
  await chain.mine(2);
  const now = await client.getBlock({ blockTag: 'latest' });
  assert.ok(now.number >= before.number + 2n && now.timestamp < later.timestamp);
  await refused(chain.revert(saved), -32602, /no snapshot/);
});

test('blocks have the times that Hardhat\'s helpers and viem ask for', async () => {
  const call = (method: string, ...params: unknown[]) => testClient.request({ method, params } as never);
  const latest = () => client.getBlock({ blockTag: 'latest' });
  for (const seconds of [3605n, 1n, 1n]) {
    const time = (await latest()).timestamp + seconds;
    await call('evm_setNextBlockTimestamp', numberToHex(time));
    await call('hardhat_mine', '0x1', '0x1');
    assert.equal((await latest()).timestamp, time);
  }
  const { number, timestamp } = await latest();
  await call('evm_mine', Number(timestamp) + 1);
  await testClient.mine({ blocks: 2, interval: 600 });
  const last = await latest();
  assert.equal(last.number, number + 3n);
  assert.ok(last.timestamp >= timestamp + 602n && last.timestamp <= timestamp + 607n);
});

test('bad input is refused with its cause', async () => {
  await refused(chain.setBalance(shop, 2n ** 128n), -32602, /2\^128/);
  await refused(chain.advanceTo(pad('0x1'), 'locked'), -32602, /does not know/);
  await refused(chain.advanceTo(await pay(), 'broken'), -32000, /no test has planned/);
  await refused(chain.breakNextPromise('finalized' as never), -32602, /can break/);
  await refused(chain.reorganiseL1(8), -32602, /final/);
  await refused(testClient.setNextBlockTimestamp({ timestamp: 1n }), -32602, /only forward/);
  await refused(testClient.mine({ blocks: 9, interval: 31_536_000 }), -32602, /five years/);
  await refused(testClient.setNonce({ address: client.account.address, nonce: 0 }), -32602, /cannot fall/);
  await refused(testClient.request({ method: 'anvil_setCode', params: [] as never }), -32602, /missing/);
  await assert.rejects(client.sendTransaction({ account: shop, to: shop }), /impersonate/);
});

test('both implementations prove the chain after every kind of cheat', async () => {
  const [whale, counter, emptied, reverting] = [addressOf(1), addressOf(2), addressOf(3), addressOf(4)];
  await chain.setBalance(whale, 100n);
  await chain.setBalance(emptied, 1n);
  await chain.setBalance(emptied, 0n);
  await chain.setBalance('0x4200000000000000000000000000000000000019', 7n);
  await testClient.setNonce({ address: whale, nonce: 9 });
  await testClient.setStorageAt({ address: counter, index: 0, value: pad('0x29') });
  // Adds 1 to slot 0, and logs its caller.
  await testClient.setCode({ address: counter, bytecode: '0x5f546001015f55335f5fa1' });
  await testClient.setCode({ address: reverting, bytecode: '0x5f5ffd' });
  await testClient.impersonateAccount({ address: whale });
  const called = await client.sendTransaction({ account: whale, to: counter, value: 60n });
  const tooMuch = await client.sendTransaction({ account: whale, to: counter, value: 60n });
  const reverted = await testClient.sendUnsignedTransaction({ from: counter, to: reverting });
  const malformed = await client.sendTransaction({ to: pad('0x0c4ea7', { size: 20 }), data: `0x01${whale.slice(2)}` });
  await chain.advanceTo(malformed, 'checkpointed');
  await chain.reorganiseL1(2);
  await chain.increaseTime({ days: 31 });
  const hash = await pay();
  await chain.advanceTo(hash, 'finalized');

  assert.equal((await client.waitForStatus({ hash, status: 'finalized', verify: true })).status, 'finalized');
  const proving = await (await fetch(`${chain.url}/api/v1/proving`)).json() as { secondThreshold: number };
  assert.equal(proving.secondThreshold, 1);
  const { logs } = await client.getVerifiedReceipt({ hash: called, status: 'attested' });
  assert.deepEqual(logs.map((log) => log.topics), [[pad(whale)]]);
  for (const failed of [tooMuch, reverted]) {
    assert.equal((await client.getTransactionReceipt({ hash: failed })).status, 'reverted');
  }
  assert.equal(await client.getStorageAt({ address: counter, slot: '0x0' }), pad('0x2a'));
  assert.equal(await client.getBalance({ address: whale }), 40n);
  assert.equal(await client.getTransactionCount({ address: whale }), 11);
});

test('a further chain comes from the same program, and has its own state and end', async () => {
  const further = await startChain(options);
  try {
    assert.equal(further.log, chain.log);
    await further.setBalance(addressOf(9), 1n);
    await further.mine();
    assert.equal(await further.testClient.extend(publicActions).getBalance({ address: addressOf(9) }), 1n);
  } finally {
    await further.stop();
  }
  await assert.rejects(further.mine(), /HTTP request failed/);
  assert.equal(await client.getBalance({ address: addressOf(9) }), 0n);
});

test('a program that does not start says why', () =>
  assert.rejects(startChain({ command: ['no-such-program'] }), /not found/));
