// The scripts as processes, with programs named `az` and `azd` that only record and print.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runProgram } from '../upgrade/azure.mjs';
import { firstValues } from './stand-in.mjs';

const root = join(import.meta.dirname, '..', '..');

function run(context, command, values, answers) {
  const folder = mkdtempSync(join(tmpdir(), 'infra-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const calls = join(folder, 'calls');
  writeFileSync(calls, '');
  for (const [program, answer] of Object.entries({ az: '[]', azd: '', git: 'commit', ...answers })) {
    const script = `#!/bin/sh\necho ${program} "$@" >>'${calls}'\necho '${answer}'\n`;
    writeFileSync(join(folder, program), script, { mode: 0o755 });
  }
  const env = { PATH: `${folder}:${process.env.PATH}`, ...values };
  const result = spawnSync('sh', ['-c', command], { cwd: root, env, encoding: 'utf8' });
  return { ...result, calls: readFileSync(calls, 'utf8') };
}

test('the hook lets the base resources pass, and no image that the upgrade has not planned', (context) => {
  const [, hook] = /preprovision:\s+shell: sh\s+run: (.*)/.exec(readFileSync(join(root, 'azure.yaml'), 'utf8'));
  assert.partialDeepStrictEqual(run(context, hook, { SILO_IMAGE: '' }), { status: 0, calls: '' });
  const refused = run(context, hook, firstValues);
  assert.equal(refused.status, 1);
  assert.match(refused.stderr, /Run infra\/upgrade.mjs/);
});

test('upgrade.mjs names what is missing, and fails if a provision makes no apps', (context) => {
  const upgrade = (values, options = '') =>
    run(context, `infra/upgrade.mjs ${options}`, {}, { azd: JSON.stringify({ ...firstValues, ...values }) });
  assert.partialDeepStrictEqual(upgrade({}, '--dry-run'), { status: 1, calls: '' });
  assert.match(upgrade({ SECRET_VERSIONS: '' }).stderr, /Run infra\/put-rollup.sh/);
  assert.match(upgrade({ SILO_FORMAT: '' }).stderr, /no image of this release/);
  const { status, stderr, calls } = upgrade({}, '--discard one,two');
  assert.equal(status, 1);
  assert.match(stderr, /lists 0 of the 5 new apps/);
  assert.match(calls, /FIRST_PORT 0\nazd env set APPS_STAMP \w{64}\nazd provision --no-prompt --no-state\n/);
});

test('a program that fails or does not end is an error', () => {
  assert.throws(() => runProgram('false', []), /exit code 1/);
  assert.throws(() => runProgram('tail', ['-f', '/dev/null'], { minutes: 1 / 60_000 }), /no end after/);
});

test('build-image.sh records the format of the checkout before the image', (context) => {
  const values = {
    AZURE_SUBSCRIPTION_ID: 'id', AZURE_CONTAINER_REGISTRY_NAME: 'name', AZURE_CONTAINER_REGISTRY_ENDPOINT: 'registry',
  };
  const { calls, stderr } = run(context, 'infra/build-image.sh', values, { az: 'digest' });
  assert.match(calls, /SILO_FORMAT \d+\nazd env set SILO_IMAGE registry\/preconf-cloud@digest\n$/, stderr);
});
