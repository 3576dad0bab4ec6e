// When a prover without a verdict vetoes. An L1 block takes 12 s, so the challenge period has 300 of them.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { Progress } from '../dist/derivation/derivation.js';
import { vetoes } from '../dist/duties/policy.js';
import { verdictOn } from '../dist/duties/verdicts.js';
import { entryAt } from '../dist/l1/ledger.js';
import { accepted, checkpoints, event, openChain, padded, proposed, viewOf } from './fixtures.js';

const first = checkpoints[0]!;
const [unfit, absent, right] = ['0x01', '0x02', '0x03'];
const mends = (own: string, count = 1) => Array.from({ length: count }, () => event('CheckpointMended', 1n, own, '0x'));
const proof = event('EpochProven', 1n, 1n, first.payloadHash);

test('a standby upholds what it has followed against one veto, and refutes only a wrong execution', () => {
  const { ledger } = viewOf([proposed(first), proof]);
  const verdict = (endorsable: number, against: number, kind?: string) => {
    const stop = kind ? { kind, entry: entryAt(ledger, 1) } as Progress['stop'] : undefined;
    return verdictOn(ledger, { followed: endorsable, endorsable, stop }, 1, against)?.isTrue;
  };
  assert.deepEqual([verdict(1, 1), verdict(1, 2), verdict(0, 1)], [true, undefined, undefined]);
  assert.deepEqual([verdict(0, 2, 'diverged'), verdict(0, 1, 'unreadable')], [false, undefined]);
});

/** A prover at a checkpoint with a wrong body. */
function stopped(t: TestContext) {
  const { derivation, blobs } = openChain(t);
  blobs.get(first.blobsHash)!.fill(1, 300, 310);
  blobs.set(unfit, padded(accepted[1]!.blob)).set(right, padded(accepted[0]!.blob));
  const events = [proposed(first)];
  const step = (block: number) => derivation.step(viewOf(events, block));
  /** A try that begins at one block, and during which the prover sees others. */
  const fail = async (block: number, ...seen: number[]): Promise<void> => {
    const running = step(block);
    for (const number of seen) derivation.observe(viewOf(events, number));
    await assert.rejects(running, /checkpoint 1 is un/);
  };
  /** Whether it vetoes the covering proof and a later one, if their periods end at the block `end`. */
  const vetoesAt = (block: number, end = block + 1): boolean[] => {
    const view = viewOf(events, block);
    const clock = { now: view.head.time, slot: 36, challengePeriod: 3600 };
    const period = { payableAt: viewOf([], end).head.time, isUnanimous: false };
    return [1, 2].map((from) => vetoes(derivation.progress(view).stop!, { ...period, from }, clock));
  };
  /** One try in every ten blocks, both ends included. */
  const failWithoutVeto = async (from: number, to: number): Promise<void> => {
    for (let block = from; block <= to; block += 10) {
      await fail(block);
      assert.deepEqual(vetoesAt(block), [false, false], `at block ${block}`);
    }
  };
  return { blobs, events, step, fail, vetoesAt, failWithoutVeto };
}

for (const [sort, own] of [['false mends', unfit], ['mends without blobs', absent]] as const) {
  test(`an endless flood of ${sort} saves no false proof`, async (t) => {
    const { events, fail, vetoesAt, failWithoutVeto } = stopped(t);
    events.push(...mends(own, 30), proof);
    for (let block = 100; block < 150; block += 10) {
      await failWithoutVeto(block, block);
      events.push(...mends(own, 30));
    }
    await fail(150);
    assert.deepEqual([vetoesAt(150, 180), vetoesAt(150, 181)], [[true, own === unfit], [false, false]]);
  });

  test(`a flood of ${sort} does not keep the prover from asking again for a missing mend`, async (t) => {
    const { events, blobs, step, fail } = stopped(t);
    events.push(...mends('0x04'), ...mends(own, 100), proof);
    await fail(100);
    blobs.set('0x04', blobs.get(right)!);
    for (let block = 101; block < 116; block++) await fail(block);
    assert.equal(await step(116), true);
  });
}

test('missing mends spare later proofs, also while they are requested again', async (t) => {
  const { events, fail, vetoesAt, failWithoutVeto } = stopped(t);
  events.push(...mends(absent, 3), ...mends(unfit), proof);
  await failWithoutVeto(100, 140);
  for (let block = 150; block < 300; block += 10) {
    if (block === 200) events.push(...mends(unfit));
    await fail(block);
    assert.deepEqual(vetoesAt(block), [true, false]);
  }
});

test('false mends beside a missing one neither put off a veto nor bring one on later proofs', async (t) => {
  const { events, fail, vetoesAt, failWithoutVeto } = stopped(t);
  events.push(...mends(absent), proof);
  await failWithoutVeto(100, 140);
  events.push(...mends(unfit, 2));
  await fail(150);
  assert.deepEqual(vetoesAt(150), [true, false]);
  await fail(151);
  assert.deepEqual(vetoesAt(151), [true, false]);
});

test('an outage after a verdict is no work on mends', async (t) => {
  const { events, fail, failWithoutVeto } = stopped(t);
  await fail(100);
  events.push(...mends(unfit, 2), ...mends(right), proof);
  await failWithoutVeto(400, 410);
});

test('a slow try to get data counts in full and by its end, unless an outage interrupts it', async (t) => {
  const { events, blobs, fail, vetoesAt } = stopped(t);
  blobs.delete(first.blobsHash);
  events.push(proof);
  for (const block of [315, 340]) {
    await fail(block, block + 10, block + 20, block + 25);
    assert.deepEqual(vetoesAt(block + 25), [false, false]);
  }
  await fail(365, 375, 385, 390);
  assert.deepEqual(vetoesAt(390, 400), [true, false]);

  assert.deepEqual(vetoesAt(690, 700), [false, false], 'the try has ended before the outage');
  await fail(390, 391, 689, 690);
  assert.deepEqual(vetoesAt(690, 700), [false, false], 'the try has begun before the outage');
  await fail(690);
  assert.deepEqual(vetoesAt(690, 700), [true, false]);
});
