// What others can make the prover hold.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { fixed, toHex, word } from '../dist/base/bytes.js';
import * as rlp from '../dist/base/rlp.js';
import { Machine } from '../dist/evm/machine.js';
import { Endpoints } from '../dist/l1/endpoints.js';
import { entryAt, hasMend, mendAt, mendCount, messagesOf } from '../dist/l1/ledger.js';
import type { Watcher } from '../dist/l1/watcher.js';
import { blockZero } from '../dist/rules/block-zero.js';
import { decodeBlock, encodeHeader } from '../dist/rules/header.js';
import { parseOptions } from '../dist/start/options.js';
import { genesis } from './fixtures.js';
import { open } from './l1-model.js';
import { serve } from './processes.js';
import { run } from './programs.js';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function heapMiB(): number {
  collect();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

async function catchUp(watcher: Watcher): Promise<number> {
  let polls = 0;
  for (; polls === 0 || !watcher.view!.isCurrent; polls++) await watcher.poll();
  return polls;
}

test('deposits that wait for a proof are read in parts, and stay on disk until it is final', async (t) => {
  const { model, store, watcher, restart } = await open(t);
  for (let i = 0; i < 2400; i++, model.number += 4) model.deposit(toHex(fixed(i, 8192)));
  model.prove(2000);
  model.number += 100;
  model.deposit('0x01');
  const messagesAfter = ({ view }: Watcher, consumed: number) =>
    messagesOf(view!.ledger, consumed, 3).map(({ data }) => data);
  const expected = (consumed: number) => model.messages.slice(consumed, consumed + 3).map(({ data }) => data);

  assert.ok(await catchUp(watcher) > 1);
  const before = heapMiB();
  const restarted = restart();
  await catchUp(restarted);
  assert.ok(heapMiB() - before < 4);
  for (const consumed of [0, 2399]) assert.deepEqual(messagesAfter(restarted, consumed), expected(consumed));

  const { entries } = store;
  restarted.rebase(3, () => undefined);
  assert.equal(entries - store.entries, 1999);
  assert.deepEqual(messagesAfter(restarted, 2000), expected(2000));
});

test('mends stay on disk until a later checkpoint is the base', async (t) => {
  const { model, store, watcher, restart } = await open(t);
  const aheadOf = (index: number) => toHex(fixed(index, 3200));
  for (let i = 0; i < 1500; i++, model.number++) model.mend(1, aheadOf(i));
  await catchUp(watcher);
  const before = heapMiB();
  const restarted = restart();
  await catchUp(restarted);
  assert.ok(heapMiB() - before < 2);

  const { ledger } = restarted.view!;
  const entry = entryAt(ledger, 1)!;
  assert.equal(mendCount(entry), 1500);
  for (const index of [0, 700, 1499]) {
    const { ahead, origin } = mendAt(ledger, entry, index);
    assert.equal(ahead, aheadOf(index));
    assert.ok(hasMend(ledger, entry, origin) && !hasMend(ledger, entry, { ...origin, blockHash: aheadOf(0) }));
  }
  restarted.rebase(2, () => undefined);
  assert.deepEqual(store.names('mend/'), []);
});

test('logs that are too long for one answer come in two', async (t) => {
  const url = await serve(t, (body) => {
    const [filter] = (JSON.parse(body) as { params: { fromBlock: string; toBlock: string }[] }).params;
    if (!filter) return { result: '0x1' };
    return { result: [{ data: '0'.repeat(filter.fromBlock === filter.toBlock ? 1 : 2 ** 25) }] };
  });
  assert.equal((await new Endpoints([url]).logs({ address: genesis.rollup }, 0, 1)).length, 2);
});

test("a gateway's block keeps nothing but its header and its transactions", () => {
  const padding = rlp.scalar(Buffer.alloc(2 ** 20));
  const block = rlp.list([encodeHeader(blockZero(genesis).header), rlp.list([rlp.scalar('0x0201')]), padding]);
  assert.ok(decodeBlock(block).transactions[0]!.buffer.byteLength < 2 ** 16);
});

test('the constants of the code that a block has run take no memory', async () => {
  const machine = new Machine(1n, true);
  const others = Array.from({ length: 60 }, (_, i) => `60${fixed(i, 1).toString('hex')}50${'61ffff50'.repeat(6000)}`);
  const before = heapMiB();
  const { state } = await run(machine, { code: '611000 5b 6001 01 5f5f5f5f 84 5a fa 50 6003 56', others }, 2_000_000n);
  assert.ok(heapMiB() - before < 8 && state);
});

test('calls that have changed nothing take no memory', async (t) => {
  const machine = new Machine(1n, true);
  const { journal } = machine.vm.evm;
  const cleanup = journal.cleanup.bind(journal);
  let atEnd = Infinity;
  t.mock.method(journal, 'cleanup', () => {
    atEnd = heapMiB();
    return cleanup();
  });
  const before = heapMiB();
  await run(machine, { code: '5b 5f5f5f5f 33 5f fa 50 5f 56' }, 2_000_000n);
  assert.ok(atEnd - before < 8);
});

test('a transaction with 40,000 logs leaves nothing behind', async () => {
  const machine = new Machine(1n, true);
  const program = { code: '5f355b5f5fa0600190038060025700', data: word(40_000).toString('hex') };
  const countLogs = async () => (await run(machine, program, 2n ** 24n)).logs.length;
  const before = heapMiB();
  for (let i = 0; i < 3; i++) assert.equal(await countLogs(), 40_000);
  assert.ok(heapMiB() - before < 16);
});

test('the threads by default fit into the memory limit', (t) => {
  const args = ['--l1', 'http://l1', '--rollup', genesis.rollup, '--data', 'data'];
  t.mock.method(process, 'constrainedMemory', () => 2 ** 30);
  assert.equal(parseOptions(args).workers, 1);
  assert.equal(parseOptions([...args, '--workers', '3']).workers, 3);
});
