import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../scripts/figures.mjs', import.meta.url));
const pageOf = (blocks) =>
  blocks.map(([command, output]) => ['Text.', '```console', `$ ${command}`, output, '```', ''].join('\n')).join('');

test('a page gets all its figures or none, and a second run repeats only what failed', (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'figures-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  const run = () =>
    [spawnSync(process.execPath, [script, 'page', 'kept'], { cwd }).status, readFileSync(join(cwd, 'page'), 'utf8')];
  const blocks = [
    ['echo run >>runs; cat runs', 'run'],
    ['echo 3; echo "error: Missed: 2." >&2; exit 1', '3\nerror: Missed: 2.'],
    ['cat report', `${'Ms'.padEnd(24)}P50: 1, P99: 2`],
  ];
  const old = pageOf(blocks.map(([command]) => [command, 'old']));
  writeFileSync(join(cwd, 'page'), old);
  assert.deepEqual(run(), [1, old]);

  writeFileSync(join(cwd, 'report'), JSON.stringify({ Ms: { P50: 1, P99: 2 }, Samples: [1] }, null, 2));
  assert.deepEqual(run(), [0, pageOf(blocks)]);
});
