// Azure as an upgrade sees it: `az` and `azd` that record their calls, the apps on a loopback server, and a clock.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { azureOf } from '../upgrade/azure.mjs';
import { checkProvision } from '../upgrade/plan.mjs';
import { upgrade } from '../upgrade/steps.mjs';

export const firstValues = {
  AZURE_SUBSCRIPTION_ID: 'subscription', AZURE_RESOURCE_GROUP: 'group',
  SILO_IMAGE: 'image-1', SILO_FORMAT: '6', SECRET_VERSIONS: 'operator:1',
};

export class StandIn {
  values = { ...firstValues };
  apps = new Map();
  events = [];
  time = 0;
  /** Each pause takes so many times as long, which saves requests. */
  speed = 1;
  startTime = 20_000;
  drainTime = 10_000;
  /** How many more programs run. The last of them has its effect, and its answer is lost. */
  callsLeft = Infinity;

  /** Returns one whose first apps run. */
  static async start(context) {
    const azure = new StandIn();
    azure.server = createServer((request, response) => {
      const [status, body] = azure.answer(request);
      response.writeHead(status).end(JSON.stringify(body));
    }).listen(0, '127.0.0.1');
    context.after(() => azure.server.close().closeAllConnections());
    await once(azure.server, 'listening');
    await azure.upgrade();
    azure.events = [];
    return azure;
  }

  get names() { return [...this.apps.keys()].sort(); }

  upgrade(...discard) {
    return upgrade({
      environment: {},
      run: (program, parameters) => {
        const output = this.run(program, parameters);
        if (--this.callsLeft === 0) throw new Error('interrupted');
        return output;
      },
      fetch: (url, request) => fetch(url.replace('//', `//127.0.0.1:${this.server.address().port}/`)
        .replace('https:', 'http:'), request),
      now: () => this.time,
      sleep: async (time) => { this.time += time * this.speed; },
      say: () => {},
    }, discard);
  }

  run = (program, parameters) => {
    const option = (name) => parameters[parameters.indexOf(name) + 1];
    if (program === 'az') assert.equal(option('--subscription'), 'subscription');
    switch ([program, ...parameters.slice(0, 2)].join(' ')) {
      case 'azd env get-values': return JSON.stringify(this.values);
      case 'azd env set': return void (this.values[parameters[2]] = parameters[3]);
      case 'azd provision --no-prompt': return this.provision();
      case 'az keyvault secret': return JSON.stringify({ value: `key of ${option('--id')}` });
      case 'az containerapp list': return JSON.stringify([{ name: 'other', tags: null }, ...this.apps.values()]);
      case 'az containerapp delete': return this.delete(this.apps.get(option('--name')));
      default: assert.fail(`${program} ${parameters.join(' ')}`);
    }
  };

  provision() {
    const { values } = this;
    checkProvision(values, azureOf(values, this.run).listApps());
    this.events.push(`provision ${values.SILO_FIRST_PORT}`);
    for (const [kind, count] of [['silo', values.SILO_COUNT ?? 3], ['gateway', values.GATEWAY_COUNT ?? 2]]) {
      for (let i = 0; i < count; i++) {
        const name = `ca-${kind === 'silo' ? '' : 'gw'}${Number(values.SILO_FIRST_PORT) + i}`;
        const secrets = [{ name: 'operator', keyVaultUrl: values.SECRET_VERSIONS }];
        const app = this.apps.getOrInsert(name, {
          name,
          tags: {
            'azd-service-name': `${kind}-${i}`,
            'preconf-stamp': values.APPS_STAMP,
            'preconf-format': values.SILO_FORMAT,
          },
          properties: { configuration: { ingress: { fqdn: name }, secrets } },
          image: values.SILO_IMAGE,
          readyAt: this.time + this.startTime,
        });
        assert.equal(app.image, values.SILO_IMAGE, `${name} gets a second revision`);
      }
    }
  }

  delete(app) {
    this.events.push(`delete ${app.name}${this.time >= app.drainedAt ? '' : ' undrained'}`);
    this.apps.delete(app.name);
  }

  answer({ method, url, headers }) {
    const [, name, path] = /^\/([^/]+)(.*)/.exec(url);
    const app = this.apps.get(name);
    if (!app || app.image === 'broken') return [404, 'no replica'];
    const isReady = (one) => this.time >= one.readyAt && one.drainedAt === undefined && one.image !== 'broken';
    if (path === '/health/ready') return isReady(app) ? [200, 'Healthy'] : [503, 'catching up'];
    if (headers.authorization !== `Bearer key of ${app.properties.configuration.secrets[0].keyVaultUrl}`) return [401];
    if (method === 'POST' && path === '/operator/v1/drain') {
      const successors = [...this.apps.values()].filter((one) => one.image !== app.image);
      this.events.push(`drain ${name}${successors.every(isReady) ? '' : ' too early'}`);
      app.drainedAt = this.time + this.drainTime;
      return [200, { isDraining: true }];
    }
    if (path !== '/operator/v1/state') return [404];
    const canShutdown = this.time >= app.drainedAt;
    return [200, { isDraining: app.drainedAt !== undefined, canShutdown, reasons: canShutdown ? [] : ['not on L1'] }];
  }
}
