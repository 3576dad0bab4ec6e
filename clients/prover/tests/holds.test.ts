// Which vetoes a prover lifts by itself, and when.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Wallet } from 'ethers/wallet';
import { toHex, word } from '../dist/base/bytes.js';
import { Duties } from '../dist/duties/duties.js';
import { Sender } from '../dist/l1/sender.js';
import { settledBlockOf } from '../dist/l1/watcher.js';
import { accepted, checkpoints, event, genesis, openChain, padded, proposed } from './fixtures.js';
import { VetoModel } from './veto-model.js';

const [first, second] = [checkpoints[0]!, checkpoints[1]!];
const wallet = new Wallet(toHex(word(7)));
const mend = (own: string) => event('CheckpointMended', 1n, own, '0x');
const secondProof = [proposed(second, 1), event('EpochProven', 2n, 2n, second.payloadHash)];

/** A prover at a right proof of a checkpoint with a wrong body. The mend 0x03 fits. */
function open(t: TestContext) {
  const { store, blobs, restart: derive } = openChain(t);
  blobs.get(first.blobsHash)!.fill(1, 300, 310);
  blobs.set('0x01', padded(accepted[1]!.blob)).set('0x03', padded(accepted[0]!.blob));
  const l1 = new VetoModel(wallet.address, [proposed(first), event('EpochProven', 1n, 1n, first.payloadHash)]);
  const start = (snapshot = 0) =>
    ({ derivation: derive(), duties: new Duties(l1, genesis, new Sender(l1, wallet, 1n, 2n ** 40n), snapshot, store) });
  let prover = start();
  const restart = (snapshot = 0): void => void (prover = start(snapshot));
  /** Gives what waits in the mempool afterwards. */
  const act = async (view = l1.view) => {
    await prover.duties.step(view, prover.derivation.progress(view));
    return l1.waiting;
  };
  const fail = (reason: RegExp) => assert.rejects(prover.derivation.step(l1.view), reason);
  const follow = async (falseMends = 0): Promise<void> => {
    for (let i = 0; i < falseMends; i++) await fail(/unmended/);
    l1.number++;
    assert.equal(await prover.derivation.step(l1.view), true);
  };
  const hold = async (rightMendBlock = 100): Promise<void> => {
    const right = mend('0x03');
    right.origin.block = rightMendBlock;
    l1.events.splice(1, 0, ...Array.from({ length: 6 }, () => mend('0x01')), right);
    for (const block of [100, 110, 120, 130, 140, 150]) {
      l1.number = block;
      await fail(/unmended/);
      assert.equal(await act(), block === 150 ? 'vetoAt' : undefined);
    }
  };
  const refuteSecond = (): Promise<void> => {
    blobs.get(second.blobsHash)!.fill(1, 300, 310);
    return fail(/checkpoint 2 is unreadable/);
  };
  const isMarkedAfter = async (blocks: number): Promise<boolean> => {
    assert.equal(await act(), undefined);
    l1.number += blocks;
    assert.equal(await act(), undefined);
    return store.get('hold') !== undefined;
  };
  return { l1, restart, act, fail, follow, hold, refuteSecond, isMarkedAfter };
}

for (const restarts of [false, true]) {
  const suffix = restarts ? ', across a restart' : '';
  test(`a right proof behind a flood is held and then freed${suffix}`, async (t) => {
    const { l1, restart, act, follow, hold, isMarkedAfter } = open(t);
    await hold();
    if (restarts) restart();
    l1.mine();
    assert.equal(await isMarkedAfter(100), true);
    await follow(restarts ? 6 : 0);
    assert.equal(await act(), 'liftVetoAt');
    const held = l1.mined;
    l1.mine();
    assert.equal(await isMarkedAfter(63), true);
    [l1.mined, l1.number] = [held, l1.number + 1];
    assert.equal(await act(), 'liftVetoAt', 'a reorganisation has removed the lift');
    l1.mine();
    assert.deepEqual([await isMarkedAfter(63), await isMarkedAfter(1)], [true, false]);
  });

  test(`a pending lift frees no proof that comes before it${suffix}`, async (t) => {
    const { l1, restart, act, follow, hold, refuteSecond } = open(t);
    await hold();
    l1.mine();
    await follow();
    assert.equal(await act(), 'liftVetoAt');
    if (restarts) restart();
    l1.events.push(...secondProof);
    await refuteSecond();
    l1.mine();
    assert.deepEqual([await act(), l1.mined.veto?.from], [undefined, 1]);
  });
}

test("a veto by hand stays, even with a hold's proof and nonce", async (t) => {
  const { l1, follow, hold, isMarkedAfter } = open(t);
  await hold();
  l1.veto(1);
  await follow();
  assert.equal(await isMarkedAfter(64), false);
});

test('a veto by hand stays after the prover has moved it to an earlier proof', async (t) => {
  const { l1, act, follow, hold } = open(t);
  l1.events.push(...secondProof);
  l1.veto(2);
  await hold();
  l1.mine();
  await follow();
  await follow();
  assert.equal(await act(), undefined);
});

test("a verdict's veto stays, even if it follows a hold that was never mined", async (t) => {
  const { l1, act, follow, hold, refuteSecond, isMarkedAfter } = open(t);
  await hold();
  await follow();
  l1.events.push(...secondProof);
  await refuteSecond();
  assert.equal(await act(), 'vetoAt');
  l1.mine();
  l1.events.push(event('CheckpointMended', 2n, '0x01', '0x'));
  await follow();
  assert.deepEqual([await isMarkedAfter(64), l1.mined.veto?.from], [false, 2]);
});

test('a hold that a restart finds unmined is cancelled and forgotten', async (t) => {
  const { l1, restart, act, follow, hold, isMarkedAfter } = open(t);
  await hold();
  restart();
  assert.equal(await act(), 'vetoAt', 'the proof is still unchecked');
  await follow(6);
  assert.equal(await act(), 'cancel');
  l1.mine();
  assert.equal(await isMarkedAfter(64), false);
});

test('a hold stays while a later proven checkpoint is unseen, unchecked or refuted', async (t) => {
  const { l1, act, follow, hold, refuteSecond } = open(t);
  await hold();
  l1.mine();
  await follow();
  const stale = l1.view;
  l1.events.push(...secondProof);
  await act(stale);
  l1.mine();
  assert.deepEqual([await act(), l1.mined.veto?.from], [undefined, 1]);
  await refuteSecond();
  assert.equal(await act(), undefined);
});

test('a lift needs a deep mend, a current view and a trusted snapshot', async (t) => {
  const { l1, restart, act, follow, hold } = open(t);
  await hold(145);
  l1.mine();
  await follow();
  assert.equal(await act(), undefined);
  l1.number = 157;
  assert.equal(await act({ ...l1.view, isCurrent: false }), undefined);
  restart(1);
  await assert.rejects(act(), /snapshot's checkpoint 1/);
  restart();
  assert.deepEqual([l1.waiting, await act()], [undefined, 'liftVetoAt']);
});

const provenAgain = () => [proposed(first), event('EpochProven', 1n, 1n, first.payloadHash)];

test('a hold that a revocation has lifted is forgotten, and the new proof of its number gets no veto', async (t) => {
  const { l1, hold, isMarkedAfter } = open(t);
  await hold();
  l1.mine();
  l1.revoke();
  l1.events.push(...provenAgain());
  assert.equal(await isMarkedAfter(100), false);
});

test('a verdict from before a revocation gives no veto, even with an old view', async (t) => {
  const { l1, act, fail } = open(t);
  await fail(/unreadable/);
  const old = l1.view;
  l1.revoke();
  for (const next of provenAgain()) {
    l1.events.push(next);
    await assert.rejects(act(old), /L1 rejects the veto/);
    assert.deepEqual([l1.waiting, await act()], [undefined, undefined]);
  }
});

test('a veto that still waits at a revocation is cancelled', async (t) => {
  const { l1, act, fail } = open(t);
  await fail(/unreadable/);
  assert.equal(await act(), 'vetoAt');
  l1.revoke();
  assert.equal(await act(), 'cancel');
});

test('a veto that is mined after a revocation misses the new proof of its number', async (t) => {
  const { l1, act, fail } = open(t);
  await fail(/unreadable/);
  assert.equal(await act(), 'vetoAt');
  l1.revoke();
  l1.events.push(...provenAgain());
  l1.mine();
  assert.equal(l1.mined.veto, undefined);
});

test('a block is settled 128 blocks deep while L1 finalizes nothing', () => {
  const head = { number: 1000, time: 0, hash: toHex(word(1000)), parentHash: toHex(word(999)), baseFee: 1n };
  assert.deepEqual([0, 936, 1000].map((finalized) => settledBlockOf({ head, finalized })), [872, 936, 968]);
});
