import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroHash } from '../dist/base/bytes.js';
import { Crashed, Pool } from '../dist/base/pool.js';
import * as rlp from '../dist/base/rlp.js';
import type { Derivation, Stop } from '../dist/derivation/derivation.js';
import { objects, vetoes } from '../dist/duties/policy.js';
import { Endpoints } from '../dist/l1/endpoints.js';
import { baseOf, Incomplete } from '../dist/l1/ledger.js';
import { Watcher, type View } from '../dist/l1/watcher.js';
import { readBody, requireConsistent } from '../dist/rules/body.js';
import { readFrame } from '../dist/rules/frame.js';
import { decodeHeader, encodeHeader } from '../dist/rules/header.js';
import { checkpointZero } from '../dist/start/identity.js';
import { accepted, checkpoints, deriveAll, event, messages, openChain, padded, proposed, viewOf } from './fixtures.js';

const first = checkpoints[0]!;

/** Whether it objects and whether it vetoes, `age` seconds into a challenge period of 10,000. */
function acts(derivation: Derivation, view: View, age = 9500): boolean[] {
  const [stop, now] = [derivation.progress(view).stop!, view.head.time];
  const clock = { now, slot: 36, challengePeriod: 10_000 };
  const proof = { from: 1, payableAt: now - age + 10_000, isUnanimous: false };
  return [objects(stop, now - age, clock), vetoes(stop, proof, clock)];
}

test('a restart, a removal and a second posting execute no block again', async (t) => {
  const { derivation, restart, verifier } = openChain(t);
  const events = checkpoints.map(proposed);
  await deriveAll(derivation, viewOf(events));
  const executed = verifier.totals.fromState;
  assert.equal(restart().progress(viewOf(events)).followed, checkpoints.length);
  assert.equal(derivation.progress(viewOf([...events, event('CheckpointInvalidated', 2n)])).followed, 1);
  const again = viewOf([...events, event('ChainPruned', 0n), ...checkpoints.map(proposed)]);
  assert.equal(derivation.progress(again).followed, 0);
  await deriveAll(derivation, again);
  assert.deepEqual([derivation.progress(again).followed, verifier.totals.fromState], [checkpoints.length, executed]);
});

test('a settled proof frees the states below it, and derivation goes on', async (t) => {
  const { derivation, store, start } = openChain(t);
  const view = viewOf([...checkpoints.map(proposed), event('EpochProven', 1n, 2n, checkpoints[1]!.payloadHash)]);
  store.write(() => store.put('settled', { ledger: view.ledger }));
  const watcher = Object.assign(new Watcher(new Endpoints([]), store, 0), { view });
  await derivation.step(view);
  assert.equal(derivation.prune(watcher), false);
  await derivation.step(view);
  while (derivation.prune(watcher));
  assert.deepEqual([baseOf(watcher.view.ledger).number, store.names('block/'), store.names('tip/').length], [2, [], 1]);
  assert.throws(() => store.preimages(start.header.stateRoot), /missing/);
  await deriveAll(derivation, watcher.view);
  assert.equal(derivation.progress(watcher.view).followed, checkpoints.length);
});

test('blobs that do not decode stop derivation until a mend fits, which is endorsed once it is deep', async (t) => {
  const { derivation, blobs } = openChain(t);
  blobs.get(first.blobsHash)!.fill(1, 300, 310);
  blobs.set('0x01', padded(accepted[1]!.blob)).set('0x03', padded(accepted[0]!.blob));
  const events = [proposed(first), ...['0x01', '0x02', '0x03'].map((own) => event('CheckpointMended', 1n, own, '0x'))];
  await assert.rejects(derivation.step(viewOf(events.slice(0, 2))), /is unreadable: its blobs do not decode/);
  assert.equal(derivation.progress(viewOf(events.slice(0, 2), 200)).endorsable, 0);
  assert.equal(derivation.progress(viewOf(events.slice(0, 3))).stop?.kind, 'unmended');
  await assert.rejects(derivation.step(viewOf(events.slice(0, 3), 101)), /is unavailable: no source has it/);
  await deriveAll(derivation, viewOf(events, 102));
  assert.deepEqual(derivation.progress(viewOf(events, 111)), { followed: 1, endorsable: 0, stop: undefined });
  assert.equal(derivation.progress(viewOf(events, 112)).endorsable, 1);
  assert.equal(derivation.progress(viewOf(events.slice(0, 1), 112)).followed, 0);
});

test('no more transactions are read than the gas of an authentic block header allows', async () => {
  const frame = accepted.map(({ blob }) => readFrame([padded(blob)])).find(({ format }) => format === 0)!;
  const [version, header, list] = rlp.readList(frame.stored, 3);
  const chunks = rlp.readList(list, 6);
  const [producer, isLast, blockHeader] = rlp.readList(chunks.pop(), 4);
  const fields = decodeHeader(blockHeader);
  const stuffed = (count: number, gasUsed = fields.gasUsed) => {
    const chunk = rlp.list([producer!, isLast!, encodeHeader({ ...fields, gasUsed }), rlp.list([Buffer.alloc(count)])]);
    const stored = rlp.list([version!, header!, rlp.list([...chunks, chunk])]);
    return readBody({ format: 0, stored, bodyLength: stored.length })[0]!;
  };
  const most = 64 + Number(fields.gasUsed / 21_000n);
  await assert.rejects(requireConsistent(stuffed(most)), /do not give chunksHash/);
  await assert.rejects(requireConsistent(stuffed(most + 1)), /too many items/);
  await assert.rejects(requireConsistent(stuffed(65_537, 2n ** 40n)), /another last block/);
});

test('a step tries one mend, and neither an untried mend nor a removal is overlooked', async (t) => {
  const { restart, blobs } = openChain(t);
  blobs.get(first.blobsHash)!.fill(1, 300, 310);
  blobs.set('0x01', padded(accepted[1]!.blob)).set('0x03', padded(accepted[0]!.blob));
  const events = [proposed(first), ...['0x01', '0x01', '0x03'].map((own) => event('CheckpointMended', 1n, own, '0x'))];
  const [mended, pruned] = [restart(), restart()];
  for (const view of [viewOf(events), viewOf(events, 149)]) {
    await assert.rejects(mended.step(view), /mends are being tried/);
    assert.deepEqual([mended.hasMendsToTry, acts(mended, view)], [true, [false, false]]);
  }
  assert.equal(await mended.step(viewOf(events, 1000)), true);

  await assert.rejects(pruned.step(viewOf(events)), /mends are being tried/);
  assert.equal(await pruned.step(viewOf([...events, event('ChainPruned', 0n)], 101)), false);
  assert.equal(pruned.hasMendsToTry, false);
});

for (const [sort, own] of [['false mends', '0x01'], ['mends without blobs', '0x02']] as const) {
  test(`a flood of ${sort} prevents no objection or veto, and a restart gets its ten minutes`, async (t) => {
    const { derivation, restart, blobs } = openChain(t);
    blobs.get(first.blobsHash)!.fill(1, 300, 310);
    blobs.set('0x01', padded(accepted[1]!.blob));
    const events = [proposed(first), event('EpochProven', 1n, 1n, first.payloadHash)];
    const actsAfter = async (prover: Derivation, block: number, mends: number) => {
      events.push(...Array.from({ length: mends }, () => event('CheckpointMended', 1n, own, '0x')));
      await assert.rejects(prover.step(viewOf(events, block)), /checkpoint 1 is un/);
      return acts(prover, viewOf(events, block));
    };
    await actsAfter(derivation, 100, 0);
    for (const block of [110, 120, 130, 140]) await actsAfter(derivation, block, 1);
    assert.deepEqual(await actsAfter(derivation, 149, 10), [false, false]);
    assert.deepEqual(await actsAfter(derivation, 150, 10), [true, true]);
    assert.deepEqual(acts(derivation, viewOf(events, 150), 8999), [false, false]);
    assert.deepEqual(acts(derivation, viewOf(events, 900)), [false, false], 'an old failure is no reason');

    const restarted = restart();
    for (const block of [900, 1010, 1020, 1030, 1040, 1049]) {
      assert.deepEqual(await actsAfter(restarted, block, 10), [false, false], 'an outage is no time of trying');
    }
    assert.deepEqual(await actsAfter(restarted, 1050, 10), [true, true]);
  });
}

test('an unknown fork is no verdict, and nothing is endorsed until L1 no longer has it', async (t) => {
  const { derivation } = openChain(t);
  const view = viewOf([proposed(first)]);
  view.terms.forks.push({ name: 'later', time: 1 });
  await assert.rejects(derivation.step(view), /unknown fork "later"; upgrade/);
  assert.deepEqual(derivation.progress(view), { followed: 0, endorsable: 0, stop: undefined });
  view.terms.forks.pop();
  await deriveAll(derivation, view);
  assert.equal(derivation.progress(view).endorsable, 1);
});

test('a crash of the EVM is no verdict, and the block runs again', async (t) => {
  const { derivation, verifier } = openChain(t);
  const events = [proposed(first)];
  t.mock.method(verifier.pool, 'run', () => Promise.reject(new Crashed('out of memory')), { times: 1 });
  await assert.rejects(derivation.step(viewOf(events)), /is unexecuted: out of memory/);
  assert.equal(await derivation.step(viewOf(events, 101)), true);
});

test('a thread that hangs or overflows its stack is replaced', async () => {
  const script = `import { parentPort as port } from 'node:worker_threads'; const deep = () => deep() + 1;
    port.on('message', (job) => { while (job === 'hang'); port.postMessage(job === 'deep' ? deep() : job); });`;
  const pool = new Pool(new URL(`data:text/javascript,${encodeURIComponent(script)}`), 1);
  await assert.rejects(pool.run('hang', 100), /has not finished/);
  await assert.rejects(pool.run('deep', 60_000), /has crashed/);
  assert.equal(await pool.run('work', 60_000), 'work');
  await pool.close();
});

test('events with a gap are an error of the endpoint', () => {
  assert.throws(() => viewOf([proposed(first, 1)]), Incomplete);
  assert.throws(() => viewOf([], 100, messages.slice(1)), Incomplete);
  assert.throws(() => viewOf([proposed(first)], 100, []), Incomplete);
  assert.throws(() => viewOf([proposed({ ...first, slot: 1000 })]), Incomplete);
  assert.throws(() => viewOf([proposed(first), event('EpochProven', 1n, 1n, zeroHash)]), Incomplete);
});

test('objections and vetoes come at the times of their tables', () => {
  const kinds = ['invalid', 'unreadable', 'diverged', 'unavailable', 'unexecuted'] as const;
  const entry = { ...checkpointZero, number: 5 };
  const times = [...Array(10_001).keys()];
  const earliest = (acts: (stop: Stop, clock: Parameters<typeof objects>[2]) => boolean, since = 0) =>
    kinds.map((kind) => times.find((now) => now >= since
      && acts({ entry, kind, reason: '', since, triedAt: now }, { now, slot: 12, challengePeriod: 10_000 })) ?? null);
  const veto = (proof: object, since = 0) =>
    earliest((stop, clock) => vetoes(stop, { from: 4, payableAt: 10_000, isUnanimous: false, ...proof }, clock), since);
  assert.deepEqual(earliest((stop, clock) => objects(stop, 0, clock)), [null, 96, 0, 9000, null]);
  assert.deepEqual(veto({}), [0, 0, 0, 9000, 9000]);
  assert.deepEqual(veto({}, 9100), [9100, 9100, 9100, 9700, 9700]);
  assert.deepEqual(veto({ isUnanimous: true }), [0, 0, 0, null, null]);
  assert.deepEqual(veto({ from: 6 }), [0, 0, 0, null, 9000]);
  assert.deepEqual(veto({}, 10_000), [null, null, null, null, null]);
});
