import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ladder } from '../../src/view/ladder.js';
import { Scenario } from '../scenario/scenario.js';

test('the slashable sum comes with the only fault that costs it', () => {
  const scenario = new Scenario(20);
  const transaction = scenario.transaction(scenario.submit('sender'))!;
  const rungs = transaction.rungs.map((rung) => ({ ...rung, rung: 'proposed' as const, detail: { slashable: '1' } }));
  assert.match(
    JSON.stringify(ladder({ ...transaction, rungs }, scenario.network(), scenario.now)),
    /only for a second signed message of the same kind at the same slot and position/,
  );
});
