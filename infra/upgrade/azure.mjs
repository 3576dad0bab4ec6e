// The calls of `az` and `azd`.
import { spawnSync } from 'node:child_process';

/** Runs a program in the checkout, and returns what it printed unless that is shown. */
export function runProgram(program, parameters, { minutes = 15, shown = false } = {}) {
  const { error, status, stdout } = spawnSync(program, parameters, {
    cwd: new URL('../..', import.meta.url),
    encoding: 'utf8',
    stdio: ['ignore', shown ? 'inherit' : 'pipe', 'inherit'],
    timeout: minutes * 60_000,
    killSignal: 'SIGKILL',
  });
  if (error || status !== 0) {
    const cause = error?.code === 'ETIMEDOUT' ? `no end after ${minutes} minutes` : error?.message;
    throw new Error(`${program} ${parameters.join(' ')} failed: ${cause ?? `exit code ${status}`}`);
  }
  return stdout;
}

export const readValues = (run) => JSON.parse(run('azd', ['env', 'get-values', '--output', 'json']));

function readApp({ name, tags, properties }) {
  const [, kind, index] = /^(silo|gateway)-(\d+)$/.exec(tags?.['azd-service-name']) ?? [];
  return kind === undefined ? [] : {
    name,
    kind,
    index: Number(index),
    firstPort: Number(/\d+$/.exec(name)[0]) - Number(index),
    stamp: tags['preconf-stamp'],
    format: Number(tags['preconf-format'] ?? 0),
    isDeleting: properties.provisioningState === 'Deleting',
    host: properties.configuration?.ingress?.fqdn,
    keyUrl: properties.configuration?.secrets?.find((secret) => secret.name === 'operator')?.keyVaultUrl,
  };
}

export function azureOf(values, run) {
  if (!values.AZURE_RESOURCE_GROUP) {
    throw new Error("There are no base resources yet. Run: azd env set SILO_IMAGE '' && azd provision");
  }
  // `az` has a default subscription of its own.
  const az = (...parameters) =>
    run('az', [...parameters, '--subscription', values.AZURE_SUBSCRIPTION_ID, '--output', 'json']);
  const group = ['--resource-group', values.AZURE_RESOURCE_GROUP];
  return {
    /** Gateways come first, so that users have left before the silos go. */
    listApps: () => JSON.parse(az('containerapp', 'list', ...group)).flatMap(readApp)
      .sort((one, other) => one.kind.localeCompare(other.kind) || one.name.localeCompare(other.name)),
    readSecret: (url) => JSON.parse(az('keyvault', 'secret', 'show', '--id', url)).value,
    deleteApp: (app) => az('containerapp', 'delete', '--name', app.name, ...group, '--yes'),
    provision(stamp, firstPort) {
      run('azd', ['env', 'set', 'SILO_FIRST_PORT', String(firstPort)]);
      run('azd', ['env', 'set', 'APPS_STAMP', stamp]);
      // With its state, azd skips a provision that equals the last one, even if the apps were deleted since.
      run('azd', ['provision', '--no-prompt', '--no-state'], { minutes: 60, shown: true });
    },
  };
}
