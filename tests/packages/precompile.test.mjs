// scripts/precompile.sh in a checkout of its own, whose build has one assembly of the command line.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const assembly = 'artifacts/bin/Cli/release/cloud.dll';

function checkout(t) {
  const folder = mkdtempSync(join(tmpdir(), 'precompile '));
  t.after(() => rmSync(folder, { recursive: true }));
  const scripts = ['common.sh', 'precompile.sh', 'Precompiler.proj'].map((name) => `scripts/${name}`);
  for (const name of [...scripts, 'Directory.Build.props', assembly]) cpSync(join(root, name), join(folder, name));
  const run = (command, variables) =>
    spawnSync('bash', ['-c', command], { cwd: folder, encoding: 'utf8', env: { ...process.env, ...variables } });
  return {
    folder,
    precompile: (variables) => run('scripts/precompile.sh', variables),
    started: () => run('. scripts/common.sh && fastest_program Cli cloud').stdout.trim(),
  };
}

const isReadyToRun = (file) => readFileSync(file).includes('RTR\0');

test('the precompiled program is started until a build changes the original', (t) => {
  const { folder, precompile, started } = checkout(t);
  const built = join(folder, assembly);
  assert.equal(started(), built);

  assert.equal(precompile().status, 0, readFileSync(join(folder, 'artifacts/precompile.log'), 'utf8'));
  assert.deepEqual([isReadyToRun(started()), isReadyToRun(built)], [true, false]);

  const { ino } = statSync(started());
  assert.equal(precompile().status, 0);
  assert.equal(statSync(started()).ino, ino, 'an unchanged assembly is not compiled again');

  cpSync(join(root, assembly), built);
  assert.equal(started(), built);
  assert.equal(precompile().status, 0);
  assert.ok(isReadyToRun(started()));
  assert.notEqual(statSync(started()).ino, ino);
});

test('without the compiler the built program is started, and the next start does not search again', (t) => {
  const { folder, precompile, started } = checkout(t);
  const empty = join(folder, 'empty');
  mkdirSync(empty);
  const sources = `<packageSources><clear /><add key="empty" value="${empty}" /></packageSources>`;
  writeFileSync(join(folder, 'nuget.config'), `<configuration>${sources}</configuration>`);

  const first = precompile({ NUGET_PACKAGES: empty });
  assert.deepEqual([first.status, first.stdout, first.stderr], [1, '', '== precompiling\n']);
  assert.match(readFileSync(join(folder, 'artifacts/precompile.log'), 'utf8'), /crossgen2/i);
  assert.equal(started(), join(folder, assembly));
  assert.equal(precompile({ NUGET_PACKAGES: empty }).stderr, '');
});
