// The scripts of the root, in a checkout of their own that has nothing installed.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const root = fileURLToPath(new URL('../..', import.meta.url));
const scripts = readdirSync(root).filter((name) => name.endsWith('.sh'));

function checkout(t) {
  const folder = mkdtempSync(join(tmpdir(), 'scripts '));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const name of [...scripts, 'scripts/common.sh']) cpSync(join(root, name), join(folder, name));
  return { folder, run: (command) => promisify(execFile)('bash', ['-c', command], { cwd: folder, timeout: 120_000 }) };
}

test('--help of every script installs and builds nothing', async (t) => {
  const { folder, run } = checkout(t);
  const before = readdirSync(folder);
  for (const name of scripts) {
    const { stdout, stderr } = await run(`./${name} --help`);
    assert.match(stdout, /^Usage: /, name);
    assert.equal(stderr, '', name);
  }
  assert.deepEqual(readdirSync(folder), before);
});

test('scripts that start together install a folder once', async (t) => {
  const { folder, run } = checkout(t);
  const name = 'empty';
  mkdirSync(join(folder, name));
  const scripts = { postinstall: 'mkdir -p node_modules && echo installed >>../installs' };
  writeFileSync(join(folder, name, 'package.json'), JSON.stringify({ name, scripts }));
  const lock = { name, lockfileVersion: 3, packages: { '': { name, hasInstallScript: true } } };
  writeFileSync(join(folder, name, 'package-lock.json'), JSON.stringify(lock));

  await Promise.all([1, 2, 3].map(() => run(`. scripts/common.sh && install_npm "$root/${name}"`)));
  assert.equal((await run('cat installs')).stdout, 'installed\n');
});

test('a process that a command leaves behind does not hold its lock', async (t) => {
  const { run } = checkout(t);

  // A subshell that starts no program keeps every descriptor of the shell.
  const server = '{ read -rt 60 <>pipe; } >/dev/null 2>&1 &';
  const leave = `serve() { mkfifo pipe; ${server} echo $! >server; }; locked build serve`;
  const { stderr } = await run(`. scripts/common.sh; trap 'kill $(cat server)' EXIT; ${leave}; locked build true`);
  assert.equal(stderr, '');
});
