// Asks the running apps, and waits for them.
const readyMinutes = 60;
const drainMinutes = 15;

export function appsOf(azure, { fetch, now, sleep, say }) {
  const keys = new Map();

  async function ask(app, method, path, headers) {
    const request = { method, headers, redirect: 'error', signal: AbortSignal.timeout(10_000) };
    const response = await fetch(`https://${app.host}${path}`, request);
    const text = await response.text();
    if (response.status !== 200) throw new Error(`status ${response.status} ${text.slice(0, 300)}`);
    return text;
  }

  async function operate(app, method, route) {
    if (!app.keyUrl) throw new Error('it has no operator key');
    const key = keys.get(app.keyUrl);
    return JSON.parse(await ask(app, method, `/operator/v1/${route}`, { authorization: `Bearer ${key}` }));
  }

  /** Returns a line for each app whose step throws. */
  async function faultsOf(apps, step) {
    const faults = await Promise.all(apps.map((app) =>
      step(app).then(() => [], (error) => `${app.name}: ${error.cause?.message ?? error.message}`)));
    return faults.flat();
  }

  async function until(goal, minutes, apps, step) {
    const end = now() + minutes * 60_000;
    let said;
    for (;;) {
      const faults = (await faultsOf(apps, step)).join('\n  ');
      if (faults === '') return;
      if (now() >= end) throw new Error(`Not ${goal} after ${minutes} minutes:\n  ${faults}`);
      if (faults !== said) say(`not ${goal} yet:\n  ${faults}`);
      said = faults;
      await sleep(5000);
    }
  }

  return {
    async prepareDrains(apps) {
      // The version that each app has: the upgrade may be the one that changes the key.
      for (const { keyUrl } of apps) if (keyUrl) keys.getOrInsertComputed(keyUrl, azure.readSecret);
      const faults = await faultsOf(apps, (app) => operate(app, 'GET', 'state'));
      if (faults.length === 0) return;
      throw new Error(`These apps cannot be drained, so nothing was changed:\n  ${faults.join('\n  ')}\n`
        + 'Run this inside the virtual network. If they are broken, delete them without a drain: '
        + `--discard ${faults.map((fault) => fault.split(':')[0]).join(',')}`);
    },
    waitUntilReady: (apps) => until('ready', readyMinutes, apps, (app) => ask(app, 'GET', '/health/ready')),
    drain: (app) => until('drained', drainMinutes, [app], async () => {
      let state = await operate(app, 'GET', 'state');
      // Asked each time, because a restart ends a drain.
      if (!state.isDraining) {
        await operate(app, 'POST', 'drain');
        state = await operate(app, 'GET', 'state');
      }
      if (!state.canShutdown) throw new Error(state.reasons.join(' '));
    }),
  };
}
