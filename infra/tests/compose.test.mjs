// The compose file's own commands, each as its container's user, with folders in the place of volumes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const [imageUser, deployer] = [1654, 1000];
const noCompose = spawnSync('docker-compose', ['version']).status !== 0 && 'docker-compose is not installed';
const runsAs = (uid) => spawnSync('test', ['-x', tmpdir()], { uid, gid: uid }).status === 0;
const noUsers = !(runsAs(0) && runsAs(imageUser)) && 'it needs root, and a temporary folder that others can enter';

function readServices() {
  const env = { ...process.env, ROLLUP: '/deployed' };
  for (const name of ['IMAGE', 'L1', 'BEACON', 'BLOBS', 'DATABASE_PASSWORD', 'KEY_PASSWORD']) env[name] = 'x';
  const file = join(import.meta.dirname, '..', 'machine', 'compose.yaml');
  const { status, stdout, stderr } =
    spawnSync('docker-compose', ['-f', file, 'config', '--format', 'json'], { encoding: 'utf8', env });
  assert.equal(status, 0, stderr);
  return JSON.parse(stdout).services;
}

test('the database is healthy only when it answers over TCP', { skip: noCompose }, () => {
  assert.match(readServices().database.healthcheck.test.join(' '), /pg_isready -h 127\.0\.0\.1 /);
});

test("the image's user gets files that only their deployer can read", { skip: noCompose || noUsers }, (context) => {
  const services = readServices();
  const folder = mkdtempSync(join(tmpdir(), 'infra-'));
  context.after(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o755);
  const make = (name, owner, mode) => {
    mkdirSync(join(folder, name));
    chmodSync(join(folder, name), mode);
    chownSync(join(folder, name), owner, owner);
  };
  const members = ['silo-1', 'silo-2', 'silo-3', 'gateway'];
  const files = ['genesis.json', 'keys.json', 'rollup.json'];
  make('deployed', deployer, 0o700);
  // A new volume gets the owner of the image's folder, and the image has only /data.
  for (const name of members) make(name, imageUser, 0o755);
  for (const name of ['silo-files', 'gateway-files']) make(name, 0, 0o755);

  const start = ({ entrypoint: [shell, flags, script], volumes, user = `${imageUser}:${imageUser}` }) => {
    const sources = new Map(volumes.map(({ source, target }) => [target, join(folder, source)]));
    const command = script.replace(/exec dotnet .*/, 'cat /data/*')
      .replace(/(?<= )\/[\w-]+/g, (target) => sources.get(target) ?? assert.fail(`${target} is no volume`));
    const [uid, gid] = user.split(':').map(Number);
    return spawnSync(shell, [flags, command], { uid, gid, cwd: folder, encoding: 'utf8' });
  };

  assert.notEqual(start(services.files).status, 0, 'an empty folder stops the start');
  for (const round of ['first', 'second']) {
    for (const file of files) {
      writeFileSync(join(folder, 'deployed', file), `${round} ${file}\n`, { mode: 0o600 });
      chownSync(join(folder, 'deployed', file), deployer, deployer);
    }
    assert.partialDeepStrictEqual(start(services.files), { status: 0, stderr: '' });
    for (const name of members) {
      assert.equal(services[name].depends_on.files.condition, 'service_completed_successfully');
      const own = files.filter((file) => name !== 'gateway' || file !== 'keys.json');
      const stdout = own.map((file) => `${round} ${file}\n`).join('');
      assert.partialDeepStrictEqual(start(services[name]), { status: 0, stdout, stderr: '' });
    }
  }
  assert.deepEqual(readdirSync(join(folder, 'gateway-files')).sort(), ['genesis.json', 'rollup.json']);
});
