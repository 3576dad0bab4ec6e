// How ./test.sh runs and counts, in a checkout of its own where a script stands in for the test programs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

// Each project's "assembly" holds its result file. An empty one crashes. A failure is printed behind a long log.
const dotnet = `#!/bin/sh
[ -s "$1" ] || exit 134
cp "$1" "$5"
seq 1000
if grep -q '"Fail"' "$1"; then printf '    Cloud.Some.AnyOther [FAIL]\\n      Values differ\\n'; fi
`;

const results = (tests) => {
  const count = (result) => tests.filter((each) => each.result === result).length;
  const elements = tests.map(({ result, time = 0, method = 'Any', reason }) =>
    `<test result="${result}" time="${time}" type="Cloud.Some" method="${method}">`
    + `${reason ? `<reason><![CDATA[${reason}]]></reason>` : ''}</test>`);
  const counts = `errors="0" passed="${count('Pass')}" failed="${count('Fail')}" skipped="${count('Skip')}"`;
  return `<assembly ${counts}>${elements.join('')}</assembly>`;
};

function run(t, projects, ...options) {
  const folder = mkdtempSync(join(tmpdir(), 'suite '));
  t.after(() => rmSync(folder, { recursive: true }));
  const write = (name, text) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  };
  for (const name of ['test.sh', 'scripts/common.sh', 'scripts/test-results.sh']) {
    cpSync(join(root, name), join(folder, name));
  }
  write('bin/dotnet', dotnet);
  for (const [name, tests] of Object.entries(projects)) {
    write(`tests/${name}.Tests/Some.cs`, 'Any');
    write(`artifacts/bin/${name}.Tests/release/Cloud.${name}.Tests.dll`, tests ? results(tests) : '');
  }
  const env = { ...process.env, PATH: `${join(folder, 'bin')}:${process.env.PATH}` };
  const { status, stdout } = spawnSync(
    './test.sh', ['--no-build', '--filter', '*Any*', ...options], { cwd: folder, env, encoding: 'utf8' });
  const lines = stdout.trimEnd().split('\n');
  return { lines, end: [status, lines.at(-1)] };
}

const pass = { result: 'Pass' };

test('every project runs once, whichever lane it is in', (t) => {
  const { end } = run(t, { Host: [pass], Gateway: [pass], Settlement: [pass], New: [pass] });
  assert.deepEqual(end, [0, '4 passed, 0 failed, 0 skipped']);
});

test('a failed test and a program that leaves no results fail the run', (t) => {
  const { end } = run(t, { Host: [pass, { result: 'Fail' }], Settlement: null });
  assert.deepEqual(end, [1, '1 passed, 2 failed, 0 skipped']);
});

test('a failed test is shown behind a long log, and is named again at the end', (t) => {
  const { lines } = run(t, { Host: [pass, { result: 'Fail', method: 'AnyOther' }], Protocol: [pass] });
  assert.ok(lines.slice(0, -4).includes('      Values differ'));
  assert.deepEqual(lines.slice(-4, -1), [
    '== 1 failed in Host.Tests; see artifacts/test-results/Host.Tests.log',
    '    Cloud.Some.AnyOther [FAIL]',
    '      Values differ',
  ]);
});

test('with --require-tools only missing data may skip a test', (t) => {
  const skips = ['PostgreSQL is not installed', 'No test vectors: set VECTORS_DIR to their folder.'];
  const projects = { Host: [pass, ...skips.map((reason) => ({ result: 'Skip', reason }))] };
  assert.deepEqual(run(t, projects).end, [0, '1 passed, 0 failed, 2 skipped']);
  const { lines, end } = run(t, projects, '--require-tools');
  assert.deepEqual(end, [1, '1 passed, 1 failed, 1 skipped']);
  assert.match(lines.at(-2), /PostgreSQL is not installed$/);
});

test('the 20 slowest tests are printed, the slowest first', (t) => {
  const tests = Array.from({ length: 25 }, (_, time) => ({ ...pass, time, method: `Any${time}` }));
  const { lines } = run(t, { Host: tests.slice(0, 12), Protocol: tests.slice(12) });
  const shown = lines.slice(lines.indexOf('== the slowest tests') + 1, -1).map((line) => line.trim());
  assert.deepEqual(shown, tests.slice(5).reverse().map(({ time }) => `${time}.0 s Some.Any${time}`));
});
