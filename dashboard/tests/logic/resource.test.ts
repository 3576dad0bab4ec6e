import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError, type Outcome } from '../../src/api/client.js';
import { leavePage, Resource } from '../../src/api/resource.js';

const answerOf = (data: string): Outcome<string> => ({ data, response: new Response() });
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('reads take turns, so that no answer overtakes a newer one, and those that wait are one', async () => {
  const reads: ((value: string) => void)[] = [];
  const resource = new Resource<string>(() => new Promise((resolve) => reads.push(resolve)), () => undefined);
  await settled();
  const newer = Promise.all([resource.load(), resource.load()]);
  await settled();
  assert.equal(reads.length, 1);

  reads[0]!('attested');
  await settled();
  reads[1]!('checkpointed');
  await newer;

  assert.deepEqual([resource.value, reads.length], ['checkpointed', 2]);
});

test('a refusal that cannot change is not repeated, and nothing is read for a page that is left', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const reads: number[] = [];
  for (const status of [410, 503]) {
    new Resource(() => {
      reads.push(status);
      return Promise.reject(new ApiError(status, null, ''));
    }, () => undefined);
  }
  for (const step of [() => undefined, leavePage]) {
    await settled();
    step();
    context.mock.timers.tick(60_000);
  }
  await settled();

  assert.deepEqual(reads, [410, 503, 503]);
});

test('a read that got no answer is repeated without an event', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  let reads = 0;
  const call = (): Promise<Outcome<string>> =>
    (reads++ === 0 ? Promise.reject(new Error('down')) : Promise.resolve(answerOf('up')));
  const resource = Resource.of(call, () => undefined);
  await settled();
  assert.equal(resource.status, 0);

  context.mock.timers.tick(5000);
  await settled();

  assert.deepEqual([resource.value, resource.error], ['up', null]);
});
