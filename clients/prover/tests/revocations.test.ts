// How the prover reads an L1 that takes proofs back.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { toHex, zeroAddress } from '../dist/base/bytes.js';
import * as rlp from '../dist/base/rlp.js';
import { Endpoints } from '../dist/l1/endpoints.js';
import { baseOf } from '../dist/l1/ledger.js';
import { BaseRevoked } from '../dist/l1/revocations.js';
import { Watcher } from '../dist/l1/watcher.js';
import type { Health } from '../dist/monitor.js';
import { readFrame } from '../dist/rules/frame.js';
import { establish } from '../dist/start/identity.js';
import { parseOptions } from '../dist/start/options.js';
import { Store } from '../dist/state/store.js';
import {
  accepted, checkpoints, deriveAll, event, genesis, openChain, padded, proposed, temporaryFolder, viewOf,
} from './fixtures.js';
import { Model, open, type Request } from './l1-model.js';
import { launch, root, serve, until } from './processes.js';

async function proofsOf(watcher: Watcher): Promise<number[]> {
  await watcher.poll();
  return watcher.view!.ledger.proofs.map(({ to }) => to);
}

test('a revert of revocations is a failure, except on an older contract', async (t) => {
  const { model, watcher } = await open(t);
  model.hasRevocations = false;
  await assert.rejects(watcher.poll(), /reverted/);
  model.version = 3;
  assert.deepEqual(await proofsOf(watcher), [1, 2]);
});

test('a fresh start leaves a revoked proof out before it has read the revocation', async (t) => {
  const { model, watcher } = await open(t);
  model.number = 15_000;
  model.revoke(1);
  model.prove();
  assert.deepEqual([await proofsOf(watcher), watcher.view!.isCurrent], [[1], false]);
  assert.deepEqual([await proofsOf(watcher), watcher.view!.isCurrent], [[1, 2], true]);
});

test('a running and a restarted prover take back a proof above their oldest state', async (t) => {
  const { model, watcher, restart } = await open(t);
  await watcher.poll();
  watcher.rebase(1, () => undefined);
  model.revoke(1);
  assert.deepEqual([await proofsOf(watcher), await proofsOf(restart())], [[1], [1]]);
  model.prove();
  assert.deepEqual([await proofsOf(watcher), await proofsOf(restart())], [[1, 2], [1, 2]]);
});

test('a stored proof that is revoked frees no state, although its numbers are proven again', async (t) => {
  const { derivation, store } = openChain(t);
  const proof = () => [proposed(checkpoints[0]!), event('EpochProven', 1n, 1n, checkpoints[0]!.payloadHash)];
  const old = proof();
  const view = viewOf([...old, event('ChainPruned', 0n), ...proof()]);
  store.write(() => store.put('settled', { ledger: viewOf(old).ledger }));
  const watcher = Object.assign(new Watcher(new Endpoints([]), store, 0), { view });
  for (const followed of [viewOf(old), view]) {
    await deriveAll(derivation, followed);
    assert.deepEqual([derivation.progress(followed).followed, derivation.prune(watcher)], [1, false]);
  }
});

test('a revoked state gives no view to act on, also after a restart or straight from a snapshot', async (t) => {
  const { model, watcher, restart } = await open(t);
  await watcher.poll();
  watcher.rebase(2, () => undefined);
  model.revoke(1);
  model.prove();
  const restored = Object.assign(restart(), { settled: { ledger: watcher.settled.ledger } });
  for (const stale of [watcher, restart(), restored]) {
    await assert.rejects(stale.poll(), BaseRevoked);
    assert.equal(stale.view, undefined);
  }
});

test('a prover whose state is revoked skips a revoked snapshot, and starts anew', { timeout: 120_000 }, async (t) => {
  const { model, watcher, store, args, restart } = await open(t);
  await watcher.poll();
  watcher.rebase(2, () => store.put('hold', { prover: zeroAddress }));
  const place = temporaryFolder(t);
  const frame = accepted.map(({ blob }) => readFrame([padded(blob)])).find(({ format }) => format === 0)!;
  const header = toHex(rlp.readList(frame.stored, 3)[1]!);
  const snapshots = [{ rollup: genesis.rollup, checkpoint: 2, postedIn: 3, provenIn: 3, header, parts: [] }];
  mkdirSync(join(place, genesis.rollup));
  writeFileSync(join(place, genesis.rollup, 'index.json'), JSON.stringify({ format: 1, snapshots }));
  const prover = launch(t, process.execPath, join(root, 'clients/prover/dist/cli.js'), ...args, '--snapshot', place);
  const url = await prover.says(/metrics at (\S+)\n/);
  const isHealthyAt = (proven: number) => until(prover.output, async () => {
    const health = await (await fetch(`${url}/health`)).json() as Health;
    return health.status === 'healthy' && health.checkpoints?.proven === proven;
  });
  await isHealthyAt(2);
  model.revoke(0);
  await isHealthyAt(0);
  await prover.kill();
  assert.match(prover.output(), /proof of checkpoint 2.*starts anew.*rejected: L1 has revoked its proof.*block 0/s);
  store.refresh();
  assert.deepEqual([baseOf(restart().settled.ledger).number, store.get('hold')], [0, { prover: zeroAddress }]);
});

test('the start leaves an endpoint that stands at a block whose state L1 has pruned', async (t) => {
  const [stale, current] = [new Model(), new Model()];
  current.number = 1000;
  const urls = await Promise.all([stale, current].map((model) => serve(t, (body) => {
    const request = JSON.parse(body) as Request;
    const isPruned = request.method === 'eth_call' && Number((request.params as unknown[])[1]) < 900;
    return isPruned ? { error: { message: 'missing trie node' } } : model.answer(request);
  })));
  const store = new Store(temporaryFolder(t)).claim();
  const file = join(root, 'tests/vectors/derivation/genesis.json');
  const args = ['--l1', urls.join(','), '--rollup', genesis.rollup, '--data', store.folder, '--genesis', file];
  assert.equal((await establish(parseOptions(args), new Endpoints(urls), store)).rollup, genesis.rollup);
});
