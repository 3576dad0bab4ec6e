import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Endpoints } from '../dist/l1/endpoints.js';
import { serve } from './processes.js';

const hash = `0x${'11'.repeat(32)}`;

/** An endpoint that answers each method with its result, and all others with null. */
const endpoint = (t: TestContext, results: Record<string, unknown>): Promise<string> =>
  serve(t, (body) => ({ result: results[(JSON.parse(body) as { method: string }).method] ?? null }));

test('the first endpoint decides the chain, although a survey asks all at once', async (t) => {
  const asked: string[] = [];
  const urls = await Promise.all(['0x1', '0x5'].map((chainId) => serve(t, (body) => {
    const isChainId = body.includes('eth_chainId');
    asked.push(`${chainId} ${isChainId ? 'chain' : 'head'}`);
    return { result: isChainId ? chainId : { number: chainId, timestamp: '0x1' } };
  })));
  const l1 = new Endpoints(urls);
  await l1.survey();
  assert.deepEqual(asked.slice(0, 2), ['0x1 chain', '0x1 chain']);
  assert.equal((await l1.block('latest')).number, 1);
});

test('a block that the first endpoint has expired is read from a spare', async (t) => {
  const block = { number: '0x7', timestamp: '0x1', transactions: [{ hash }] };
  const l1 = new Endpoints([
    await endpoint(t, { eth_chainId: '0x1' }),
    await endpoint(t, { eth_chainId: '0x1', eth_getBlockByHash: block, eth_getBlockByNumber: block }),
  ]);
  assert.deepEqual(await l1.transaction(hash, hash), { hash });
  assert.equal((await l1.blockWithHash(hash)).number, 7);

  // By this failure a reader of logs notices that the endpoint in use is behind.
  await assert.rejects(l1.block(7), /L1 has no block 7/);
});

test('a block that no endpoint has is missing', async (t) => {
  const l1 = new Endpoints([await endpoint(t, { eth_chainId: '0x1' }), await endpoint(t, { eth_chainId: '0x1' })]);
  assert.equal(await l1.transaction(hash, hash), undefined);
  await assert.rejects(l1.blockWithHash(hash), /L1 has no block 0x11/);
});
