// The order of an upgrade. What is left to do is read from the apps, so a repeated run goes on where one ended.
import { appsOf } from './apps.mjs';
import { azureOf, readValues } from './azure.mjs';
import { namesOf, plan } from './plan.mjs';

// The time for a balancer's probe to find the new gateways.
const balancerDelay = 60_000;

export async function upgrade(world, discard) {
  const { environment, run, sleep, say } = world;
  // azd takes a value from the process if its environment has none.
  const values = { ...environment, ...readValues(run) };
  const azure = azureOf(values, run);
  const apps = appsOf(azure, world);
  const { stamp, firstPort, count, stop, retire, isWanted, isLost } = plan(values, azure.listApps(), discard);
  const drain = (app) => {
    say(`draining ${app.name}`);
    return apps.drain(app);
  };
  const remove = (app) => {
    say(`deleting ${app.name}`);
    azure.deleteApp(app);
  };

  const drainable = stop.filter((app) => !isLost(app));
  await apps.prepareDrains([...drainable, ...retire]);
  if (drainable.length > 0) say('the image has a new format, so all apps stop first');
  // None is deleted before all are drained: a drain needs the silo that publishes.
  for (const app of drainable) await drain(app);
  stop.forEach(remove);

  say(`starting the apps on port set ${firstPort}`);
  azure.provision(stamp, firstPort);
  const wanted = azure.listApps().filter(isWanted);
  if (wanted.length !== count) throw new Error(`Azure lists ${wanted.length} of the ${count} new apps.`);
  await apps.waitUntilReady(wanted);

  if (retire.some((app) => app.kind === 'gateway')) await sleep(balancerDelay);
  for (const app of retire) {
    await apps.waitUntilReady(wanted);
    await drain(app);
    remove(app);
  }
  await apps.waitUntilReady(wanted);
  say(`ready: ${namesOf(wanted)}`);
}
