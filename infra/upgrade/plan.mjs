// Decides which apps stay, which go, and on which ports the new ones start.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

// Only two, so that a balancer can list all gateways once, and a gateway finds an earlier one's incidents.
export const portSets = [0, 100];

const settings = ['SILO_IMAGE', 'SILO_FORMAT', 'SECRET_VERSIONS', 'BLOCK_HISTORY', 'TRUSTED_PROXIES'];
const templates = ['main.bicep', 'main.parameters.json', 'app/silos.bicep', 'app/gateways.bicep'];

export const namesOf = (apps) => apps.map((app) => app.name).join(',');

/** A hash of all that would make Azure restart a running app. Each app has it as a tag. */
function stampOf(values) {
  const texts = templates.map((file) => readFileSync(new URL(`../${file}`, import.meta.url), 'utf8'));
  return createHash('sha256').update(JSON.stringify([settings.map((name) => values[name] ?? ''), texts])).digest('hex');
}

/** `stop` go before the new apps start, and `retire` once those are ready. `isLost` tells which get no drain. */
export function plan(values, apps, discard = []) {
  if (!values.SILO_IMAGE || !/^\d+$/.test(values.SILO_FORMAT ?? '')) {
    throw new Error("There is no image of this release. Run: azd env set SILO_IMAGE '' && azd provision");
  }
  if (!values.SECRET_VERSIONS) throw new Error('The versions of the secrets are unknown. Run infra/put-rollup.sh.');
  const format = Number(values.SILO_FORMAT);
  const newer = apps.find((app) => app.format > format);
  if (newer) {
    throw new Error(`${newer.name} has format ${newer.format}, and the image has ${format}. A cluster cannot go back.`);
  }

  const stamp = stampOf(values);
  // Names are used again, so a repeated command must not discard the apps that it has started itself.
  const isLost = (app) => app.isDeleting || (discard.includes(app.name) && app.stamp !== stamp);
  const stop = apps.filter((app) => isLost(app) || app.format < format);
  const running = apps.filter((app) => !stop.includes(app));
  const on = (first) => running.filter((app) => app.firstPort === first);
  const firstPort = running.find((app) => app.stamp === stamp)?.firstPort
    ?? portSets.find((first) => on(first).length === 0);
  if (firstPort === undefined) {
    throw new Error('An unfinished upgrade has left apps on both sets of ports. Repeat with the set that should go:'
      + portSets.map((first) => `\n  --discard ${namesOf(on(first))}`).join(''));
  }

  const counts = { silo: Number(values.SILO_COUNT || 3), gateway: Number(values.GATEWAY_COUNT || 2) };
  const isWanted = (app) => app.stamp === stamp && app.index < counts[app.kind];
  const retire = running.filter((app) => !isWanted(app));
  return { stamp, firstPort, count: counts.silo + counts.gateway, stop, retire, isWanted, isLost };
}

/** Throws unless a provision with these values leaves every running app as it is. */
export function checkProvision(values, apps) {
  const { stamp, firstPort, stop } = plan(values, apps);
  if (values.APPS_STAMP !== stamp || values.SILO_FIRST_PORT !== String(firstPort) || stop.length > 0) {
    throw new Error('The image, a secret, a setting or a template is new. Run infra/upgrade.mjs instead: '
      + 'a provision would restart all running apps at once.');
  }
}
