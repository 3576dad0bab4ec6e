import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fromHex } from '../dist/base/bytes.js';
import { hashOf } from '../dist/base/crypto.js';
import { describe, Unavailable } from '../dist/base/errors.js';
import { keptIn, sourcesOf, type BlobSource } from '../dist/l1/blob-sources.js';
import { Blobs } from '../dist/l1/blobs.js';
import { versionedHashOf } from '../dist/l1/commitment.js';
import { Endpoints } from '../dist/l1/endpoints.js';
import { mostBlobs } from '../dist/rules/frame.js';
import { parseOptions } from '../dist/start/options.js';
import { checkpoints, genesis, padded, proposed } from './fixtures.js';
import { serve } from './processes.js';

function sample(seed: number) {
  const blob = padded(`0x${seed.toString(16).padStart(64, '0')}`);
  const hash = versionedHashOf(blob)!;
  return { blob, hash, path: `/store/${hash.slice(4, 6)}/${hash.slice(2)}?sig=secret` };
}

/** A reader whose only source is a server of `files`. */
async function openArchive(
  t: TestContext, answers: Record<string, object> = {}, option = '--blobs', path = '/store/?sig=secret',
) {
  const files = new Map<string, Buffer>();
  const requests: string[] = [];
  const archive = await serve(t, (_, { url }) => {
    requests.push(url!);
    return files.get(url!);
  });
  const block = { number: '0x1', timestamp: '0x1' };
  const results = { eth_chainId: '0x1', eth_getLogs: [], eth_getBlockByNumber: block, eth_getBlockByHash: block };
  const l1 = await serve(t, (body) => Object.entries(answers).find(([name]) => body.includes(name))?.[1]
    ?? { result: Object.entries(results).find(([name]) => body.includes(name))![1] });
  const options = parseOptions(['--l1', l1, '--rollup', genesis.rollup, '--data', 'data', option, archive + path]);
  const kept = mkdtempDisposableSync(join(tmpdir(), 'blobs-'));
  const open = (sources: BlobSource[]): Blobs => {
    const opened = new Blobs(new Endpoints(options.l1), genesis, sources, keptIn(kept.path));
    t.after(() => opened.hasher.close());
    return opened;
  };
  const blobs = open(sourcesOf({ ...options, beacons: [] }));
  t.after(() => kept.remove());
  const read = (own: string, ahead = '0x') => blobs.ofMend({ origin: proposed(checkpoints[0]!).origin, own, ahead });
  return { files, requests, read, blobs, open, kept: kept.path };
}

test('--blobs URL reads a store with or without subfolders, and accepts no false blob', async (t) => {
  const { files, read } = await openArchive(t);
  const [nested, flat] = [sample(1), sample(2)];
  const isUnavailable = (reason: RegExp) => assert.rejects(read(nested.hash), (error) =>
    error instanceof Unavailable && reason.test(describe(error)) && !describe(error).includes('secret'));
  await isUnavailable(/HTTP 404/);
  for (const bytes of [flat.blob, nested.blob.subarray(0, 32)]) {
    files.set(nested.path, bytes);
    await isUnavailable(/gives other bytes/);
  }
  files.set(nested.path, nested.blob).set(`/store/${flat.hash.slice(2)}?sig=secret`, flat.blob);
  assert.deepEqual(await read(nested.hash, flat.hash), [nested.blob, flat.blob]);
});

test('the prover keeps each blob in the layout of a store, and needs no other source for it afterwards', async (t) => {
  const { files, read, open, kept } = await openArchive(t);
  const { blob, hash, path } = sample(1);
  files.set(path, blob);
  await read(hash);
  assert.deepEqual(readFileSync(join(kept, hash.slice(4, 6), hash.slice(2))), blob);
  assert.deepEqual(await open([]).ofMend({ origin: proposed(checkpoints[0]!).origin, own: hash, ahead: '0x' }), [blob]);
});

test('a blob that cannot be kept is read all the same', async (t) => {
  const { files, read, kept } = await openArchive(t);
  const { blob, hash, path } = sample(1);
  files.set(path, blob);
  writeFileSync(join(kept, hash.slice(4, 6)), 'a file in the place of the folder');
  assert.deepEqual(await read(hash), [blob]);
});

test('a gateway supplies the blobs that L1 has pruned, however its URL is written', async (t) => {
  const { blob, hash } = sample(1);
  for (const path of ['/bakery', '/bakery/rpc/', '/bakery/rpc/pck_1']) {
    const { files, read } = await openArchive(t, {}, '--gateway', path);
    files.set(`/bakery/peer/blobs/${hash}`, blob);
    assert.deepEqual(await read(hash), [blob]);
  }
});

test('a blob that many mends name is fetched once, and unused ones are evicted', async (t) => {
  const { files, requests, read } = await openArchive(t);
  const shared = sample(1);
  const own = Array.from({ length: mostBlobs + 2 }, (_, i) => sample(i + 2));
  for (const { path, blob } of [shared, ...own]) files.set(path, blob);
  for (const { hash, blob } of [...own, own[0]!]) assert.deepEqual(await read(hash, shared.hash), [blob, shared.blob]);
  assert.deepEqual([shared, own[0]!].map(({ path }) => requests.filter((url) => url === path).length), [1, 2]);
});

for (const index of [{ result: null }, { error: { code: -32000, message: 'transaction indexing is in progress' } }]) {
  test(`a posting is read from its block when L1's index answers ${JSON.stringify(index)}`, async (t) => {
    const { blob, hash, path } = sample(1);
    const { origin } = proposed(checkpoints[0]!);
    const transactions = [{ hash }, { hash: origin.transaction, input: '0x', blobVersionedHashes: [hash] }];
    const { files, blobs } =
      await openArchive(t, { eth_getTransactionByHash: index, eth_getBlockByHash: { result: { transactions } } });
    files.set(path, blob);
    const posting = { origin, blobsHash: hashOf(fromHex(hash)) } as Parameters<Blobs['ofPosting']>[0];
    assert.deepEqual(await blobs.ofPosting(posting), [blob]);
  });
}
