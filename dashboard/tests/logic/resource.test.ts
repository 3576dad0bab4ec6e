import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outcome } from '../../src/api/client.js';
import { Resource } from '../../src/pages/page.js';

const answerOf = (data: string): Outcome<string> => ({ data, response: new Response() });
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('an answer that a newer one has overtaken is not shown', async () => {
  const reads: ((outcome: Outcome<string>) => void)[] = [];
  const resource = new Resource<string>(() => new Promise((resolve) => reads.push(resolve)), () => undefined);
  const newer = resource.load();

  reads[1]?.(answerOf('checkpointed'));
  await newer;
  reads[0]?.(answerOf('attested'));
  await settled();

  assert.equal(resource.value, 'checkpointed');
});

test('a read that got no answer is repeated without an event', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  let reads = 0;
  const call = (): Promise<Outcome<string>> =>
    (reads++ === 0 ? Promise.reject(new Error('down')) : Promise.resolve(answerOf('up')));
  const resource = new Resource(call, () => undefined);
  await settled();
  assert.equal(resource.error?.status, 0);

  context.mock.timers.tick(5000);
  await settled();

  assert.deepEqual([resource.value, resource.error], ['up', null]);
});
