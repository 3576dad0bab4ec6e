import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { portSets } from '../upgrade/plan.mjs';

const infra = fileURLToPath(new URL('..', import.meta.url));
const root = join(infra, '..');
const read = (...parts) => readFileSync(join(infra, ...parts), 'utf8');
const files = readdirSync(infra, { recursive: true }).filter((name) => name.endsWith('.bicep'));
const withoutComments = (text) => text.replace(/^\s*\/\/.*$/gm, '');
const has = (command) => spawnSync('sh', ['-c', `command -v ${command}`]).status === 0;

test('brackets and quotes of every template are balanced', () => {
  for (const file of files) {
    const open = [];
    const text = withoutComments(read(file)).replace(/'(?:[^'\\\n]|\\.)*'/g, "''");
    assert.equal((text.match(/'/g) ?? []).length % 2, 0, `${file}: a quote is open`);
    for (const character of text) {
      if ('{[('.includes(character)) {
        open.push('}])'['{[('.indexOf(character)]);
      } else if ('}])'.includes(character)) {
        assert.equal(open.pop(), character, `${file}: ${character}`);
      }
    }
    assert.deepEqual(open, [], file);
  }
});

test('every parameter and variable is used, and every module gets exactly the parameters that it has', () => {
  const parameters = (text) => [...text.matchAll(/^param (\w+) (\w+)( =)?/gm)].map(([, name, , optional]) => ({ name, optional: optional !== undefined }));
  for (const file of files) {
    const text = withoutComments(read(file));
    for (const name of [...parameters(text).map((parameter) => parameter.name), ...[...text.matchAll(/^var (\w+)/gm)].map(([, name]) => name)]) {
      assert.ok((text.match(new RegExp(`\\b${name}\\b`, 'g')) ?? []).length > 1, `${file}: ${name} is not used`);
    }
    for (const [, , path, body] of text.matchAll(/^module (\w+) '([^']+)' =([\s\S]*?)^}/gm)) {
      const given = [...body.slice(body.indexOf('params: {')).matchAll(/^ {4}(\w+):/gm)].map(([, name]) => name).sort();
      const wanted = parameters(read(dirname(file), path)).filter((parameter) => !parameter.optional || given.includes(parameter.name)).map((parameter) => parameter.name).sort();
      assert.deepEqual(given, wanted, path);
    }
  }
});

test('outputs that are read exist', () => {
  const main = read('main.bicep');
  const modules = new Map([...main.matchAll(/^module (\w+) '([^']+)'/gm)].map(([, name, path]) => [name, path]));
  for (const [, name, output] of main.matchAll(/\b(\w+)\.outputs\.(\w+)/g)) {
    assert.match(read(modules.get(name)), new RegExp(`^output ${output} `, 'm'), `${name}.${output}`);
  }
});

test('no keys, no connection strings, no moving tags, no secrets in outputs', () => {
  for (const text of [...files.map((file) => read(file)), readFileSync(join(root, 'azure.yaml'), 'utf8'), read('build-image.sh'), read('put-rollup.sh')]) {
    assert.doesNotMatch(text, /listKeys|listCredentials|AccountKey=|SharedAccessSignature|ConnectionString|:latest|adminUserEnabled: true/i);
  }
});

test('storage refuses shared keys and public access, and is zone-redundant', () => {
  const storage = read('core', 'storage.bicep');
  for (const line of ['allowSharedKeyAccess: false', 'allowBlobPublicAccess: false', "minimumTlsVersion: 'TLS1_2'", 'defaultToOAuthAuthentication: true', "sku: { name: 'Standard_ZRS' }"]) {
    assert.ok(storage.includes(line), line);
  }
});

test('only the archive keeps old blobs, and only for a limited time', () => {
  const storage = read('core', 'storage.bicep');
  assert.match(storage, /isVersioningEnabled: false/);
  assert.match(storage, / deleteRetentionPolicy: keepsOldBlobs \? { enabled: true, days: \d+ } : { enabled: false }/);
  const module = (name) => new RegExp(`^module ${name} [\\s\\S]*?^}`, 'm').exec(read('main.bicep'))[0];
  assert.match(module('storage'), /keepsOldBlobs: false/);
  assert.match(module('archive'), /keepsOldBlobs: true/);
  for (const name of ['silos', 'gateways']) {
    assert.match(module(name), /blobEndpoint: storage\.outputs.*\n\s+archiveEndpoint: archive\.outputs/);
    const text = read('app', `${name}.bicep`);
    assert.match(text, /'Silo__StorageConnection', value: blobEndpoint /);
    const containers = [...text.matchAll(/\$\{archiveEndpoint\}(\w+)/g)].map(([, container]) => `'${container}'`);
    assert.ok(module('archive').includes(`containers: [ ${containers.join(', ')} ]`), name);
  }
});

test('gateways limit each client by the address that the proxies name', () => {
  assert.match(read('app', 'gateways.bicep'), /'Gateway__Limits__TrustedProxies', value: string\(trustedProxies\)/);
  assert.match(read('main.bicep'), /^param trustedProxies int = 2$/m);
  assert.match(readFileSync(join(root, 'Gateway', 'Limits', 'LimitOptions.cs'), 'utf8'), /public int TrustedProxies /);
});

test('Bicep compiles the templates', { skip: !has('bicep') && 'bicep is not installed' }, () => {
  const { status, stderr } = spawnSync('bicep', ['build', join(infra, 'main.bicep'), '--stdout'], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});

const apps = [
  { file: 'silos.bicep', count: 'siloCount', ports: [11111, 30000], role: 'Silo' },
  { file: 'gateways.bicep', count: 'gatewayCount', ports: [12111, 31000], role: 'Gateway' },
];

test('members of the cluster never share a port, nor take a reserved one', () => {
  const main = read('main.bicep');
  const bound = (name) => Number(new RegExp(`@maxValue\\((\\d+)\\)\\n@description\\([^\\n]*\\)\\nparam ${name} `).exec(main)[1]);
  const ports = [];
  for (const app of apps) {
    for (let i = 0; i < bound('firstPort') + bound(app.count); i++) {
      ports.push(...app.ports.map((port) => port + i));
    }
    const text = read('app', app.file);
    for (const base of app.ports) {
      assert.equal(text.split(`Port: ${base} + firstPort + i`).length - 1, 2, `target and exposed port of ${base} are the same`);
      assert.ok(text.includes(`value: string(${base} + firstPort + i)`));
    }
  }
  assert.equal(new Set(ports).size, ports.length);
  assert.ok(!ports.includes(36985) && !ports.includes(8080));
});

test('keys reach silos by their vault and nobody else, and what an app mounts is in its vault', () => {
  const main = read('main.bicep');
  const keys = /^module keysVault [\s\S]*?^}/m.exec(main)[0];
  assert.match(keys, /principalIds: \[ identity\.outputs\.principalId \]/);
  assert.match(/^module gateways [\s\S]*?^}/m.exec(main)[0], /identityId: gatewayIdentity\.outputs\.id/);
  const gateways = read('app', 'gateways.bicep');
  assert.doesNotMatch(gateways, /keysVault|keys\.json|KEY_PASSWORD/);
  const put = read('put-rollup.sh');
  const vaults = { rollupVaultUri: 'ROLLUP_VAULT_NAME', keysVaultUri: 'KEYS_VAULT_NAME' };
  for (const { file } of apps) {
    const text = read('app', file);
    const known = new Set();
    for (const [, name, vault, secret] of text.matchAll(/name: '(\w+)', keyVaultUrl: '\$\{(\w+)\}secrets\/(\w+)\/\$\{versions\.\3\}', identity: identityId/g)) {
      known.add(name);
      assert.ok(put.includes(`put "$${vaults[vault]}" ${secret} `), `put-rollup.sh fills ${secret}`);
    }
    const used = [...text.matchAll(/secretRef: '(\w+)'/g)].map(([, name]) => name);
    assert.deepEqual([...new Set(used)].sort(), [...known].sort(), file);
    // The program looks for them in its data folder, under the names that the first container copies.
    const mounted = [...text.matchAll(/path: '(\w+\.json)'/g)].map(([, name]) => name);
    const copied = /install -m 600 ([^']*) \/data\//.exec(text)[1].split(' ').map((path) => path.replace('/rollup/', ''));
    assert.deepEqual(copied, mounted, file);
    assert.deepEqual(mounted, file === 'silos.bicep' ? ['rollup.json', 'keys.json'] : ['rollup.json']);
  }
  const ignored = readFileSync(join(root, '.dockerignore'), 'utf8');
  assert.match(ignored, /keys\.json/);
});

test('the network resolves every app, and has room for a balancer', () => {
  const dns = read('core', 'dns.bicep');
  for (const line of ['name: domain', 'virtualNetwork: { id: networkId }', "name: '*'", 'ipv4Address: address']) {
    assert.ok(dns.includes(line), line);
  }
  const main = read('main.bicep');
  assert.match(main, /domain: environment\.outputs\.domain\s+address: environment\.outputs\.staticIp/);
  assert.match(main, /^output APPS_STATIC_IP string = environment\.outputs\.staticIp$/m);
  const subnets = [...read('core', 'environment.bicep').matchAll(/name: '(\w+)'\s+properties: {\s+addressPrefix/g)];
  assert.deepEqual(subnets.map(([, name]) => name), ['apps', 'balancer', 'operators']);
});

test('the templates name and tag the apps as the upgrade expects, and a balancer gets both sets', () => {
  const main = read('main.bicep');
  assert.ok(main.includes(`concat(${portSets.map((first) => `range(${first}, gatewayCount)`).join(', ')})`));
  assert.ok(main.includes("'https://${appPrefix}-gw${number}."));
  assert.ok(read('app', 'gateways.bicep').includes("name: '${namePrefix}-gw${firstPort + i}'"));
  assert.ok(main.includes("{ 'preconf-stamp': appsStamp, 'preconf-format': siloFormat }"));
  assert.equal(main.match(/tags: appTags\s+namePrefix: appPrefix/g).length, 2);
  assert.match(read('main.parameters.json'), /SILO_COUNT=3}.*GATEWAY_COUNT=2}/s);
});

test('vaults give by role alone, and cannot be purged', () => {
  const vault = read('core', 'vault.bicep');
  for (const line of ['enableRbacAuthorization: true', 'enableSoftDelete: true', 'enablePurgeProtection: true', '4633458b-17de-408a-b874-0445c86b69e6']) {
    assert.ok(vault.includes(line), line);
  }
  assert.equal(spawnSync('sh', ['-n', join(infra, 'put-rollup.sh')]).status, 0);
});

test('put-rollup.sh refuses keys that lie open, gives no secret as an argument, and records the versions', () => {
  const folder = mkdtempSync(join(tmpdir(), 'infra-'));
  try {
    for (const file of ['rollup.json', 'genesis.json', 'keys.json']) {
      writeFileSync(join(folder, file), '{}');
    }
    const calls = join(folder, 'calls');
    writeFileSync(join(folder, 'az'), `#!/bin/sh\necho "$@" >>'${calls}'\necho "https://vault/secrets/$7/v-$7"\n`, { mode: 0o755 });
    writeFileSync(join(folder, 'azd'), `#!/bin/sh\necho "$@" >>'${calls}'\n`, { mode: 0o755 });
    const environment = { ...process.env, PATH: `${folder}:${process.env.PATH}`, ROLLUP_VAULT_NAME: 'rv', KEYS_VAULT_NAME: 'kv', PRECONF_L1: 'https://l1/token', PRECONF_L1_BEACON: 'https://beacon/token', PRECONF_KEY_PASSWORD: 'hidden-password', PRECONF_OPERATOR_KEY: 'hidden-operator' };
    const run = () => spawnSync('sh', [join(infra, 'put-rollup.sh'), folder], { env: environment, encoding: 'utf8' });
    const open = run();
    assert.equal(open.status, 1);
    assert.match(open.stderr, /lie open/);
    writeFileSync(join(folder, 'keys.json'), '{"keystore":{},"sealed":"AA=="}');
    assert.equal(run().status, 0);
    const given = readFileSync(calls, 'utf8');
    assert.doesNotMatch(given, /hidden|token/);
    assert.deepEqual([...given.matchAll(/--vault-name (\w+) --name (\w+)/g)].map(([, vault, name]) => `${vault} ${name}`), ['rv rollup', 'rv genesis1', 'rv genesis2', 'rv genesis3', 'rv genesis4', 'rv l1', 'rv beacon', 'rv operator', 'kv keys', 'kv password']);
    const versions = [...given.matchAll(/--name (\w+)/g)].map(([, name]) => `${name}:v-${name}`);
    assert.ok(given.trim().split('\n').at(-1).startsWith(`env set SECRET_VERSIONS ${versions.join(',')} `), given);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('a genesis with much code fits into the secrets, and each app puts it together again', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'infra-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const [vault, mounted, data] = ['vault', 'rollup', 'data'].map((name) => join(folder, name));
  [vault, mounted, data].forEach((path) => mkdirSync(path));
  writeFileSync(join(folder, 'rollup.json'), '{}');
  writeFileSync(join(folder, 'keys.json'), '{"sealed":"AA=="}');
  writeFileSync(join(folder, 'az'), `#!/bin/sh\ncp "$9" '${vault}'/"$7"\n`, { mode: 0o755 });
  writeFileSync(join(folder, 'azd'), '#!/bin/sh\n', { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env.PATH}` };
  for (const [, name] of read('put-rollup.sh').matchAll(/\$\{([A-Z][A-Z1_]+):\?/g)) env[name] = 'x';
  const put = (bytes) => {
    writeFileSync(join(folder, 'genesis.json'), JSON.stringify({ code: randomBytes(bytes).toString('hex') }));
    return spawnSync('sh', [join(infra, 'put-rollup.sh'), folder], { env, encoding: 'utf8' });
  };

  assert.match(put(100_000).stderr, /four secrets hold 100000/);
  assert.equal(put(60_000).status, 0);
  for (const { file } of apps) {
    const text = read('app', file);
    for (const [, secret, path] of text.matchAll(/secretRef: '(\w+)', path: '([\w.]+)'/g)) {
      const value = readFileSync(join(vault, secret));
      assert.ok(value.length <= 25_000, secret);
      writeFileSync(join(mounted, path), value);
    }
    const command = /'-c', '(install [^']*)'/.exec(text)[1].replace(/\/(rollup|data)\//g, '$1/');
    assert.equal(spawnSync('sh', ['-c', command], { cwd: folder }).status, 0);
    assert.deepEqual(readFileSync(join(data, 'genesis.json')), readFileSync(join(folder, 'genesis.json')));
    rmSync(join(data, 'genesis.json'));
  }
});

for (const { file, ports } of apps) test(`${file}: peers reach an unready member, and its disk is a cache`, () => {
  const text = withoutComments(read('app', file));
  assert.match(text, new RegExp(`type: 'Readiness'\\s+tcpSocket: { port: ${ports[0]} \\+ firstPort \\+ i }`));
  assert.doesNotMatch(text, /health\/ready/);
  assert.match(text, /'Silo__BlockHistory', value: string\(blockHistory\)/);
  assert.match(text, /'PRECONF_BLOBS'/);
});

for (const { file, role } of apps) test(`${file}: each app is one replica of its role with an identity, probes and time to end`, () => {
  const silos = read('app', file);
  assert.ok(silos.includes(`{ name: 'Silo__Role', value: '${role}' }`));
  assert.match(silos, /minReplicas: 1\s+maxReplicas: 1/);
  assert.match(silos, /type: 'UserAssigned'/);
  assert.deepEqual([...silos.matchAll(/type: '(Startup|Readiness|Liveness)'/g)].map(([, kind]) => kind), ['Readiness', 'Liveness']);
  assert.match(silos, /terminationGracePeriodSeconds: 60/);
  assert.ok(silos.includes("{ name: 'Gateway__Keys__OperatorKey', secretRef: 'operator' }"), 'it can be drained');
  const probes = silos.matchAll(/type: '(Readiness|Liveness)'.*?periodSeconds: (\d+)\s+failureThreshold: (\d+)/gs);
  for (const [, kind, period, tries] of probes) {
    // Azure has refused more tries, with ContainerAppProbeFailureThresholdOutOfRange.
    assert.ok(period <= 240 && tries <= 30, kind);
    assert.ok(period * tries >= 240, `${kind} allows minutes`);
  }
  const health = readFileSync(join(root, 'Gateway', 'Health', 'HealthEndpoints.cs'), 'utf8');
  for (const [, path] of silos.matchAll(/path: '(\/health\/\w+)'/g)) {
    assert.ok(health.includes(`"${path}"`), `the gateway has ${path}`);
  }
});

test('every setting that an app is given is one that it knows', () => {
  const command = readFileSync(join(root, 'Host', 'RunCommand.cs'), 'utf8');
  const options = readFileSync(join(root, 'Silo', 'SiloOptions.cs'), 'utf8');
  for (const { file } of apps) {
    for (const [, name] of read('app', file).matchAll(/'Silo__(\w+)'/g)) {
      assert.match(options, new RegExp(`public \\w+\\?? ${name}\\s+\\{`), name);
    }
    for (const [, name] of read('app', file).matchAll(/'(PRECONF_(?:L1|BLOBS)\w*)'/g)) {
      // The variable of an option is named after it.
      assert.ok(command.includes(`"--${name.slice('PRECONF_'.length).replaceAll('_', '-').toLowerCase()}"`), name);
    }
  }
});

test('parameters of the file are those of the template, and all resources are tagged', () => {
  const main = read('main.bicep');
  const given = Object.keys(JSON.parse(read('main.parameters.json')).parameters).sort();
  assert.deepEqual(given, [...main.matchAll(/^param (\w+)/gm)].map(([, name]) => name).sort());
  for (const [, name] of main.matchAll(/abbreviations\.(?!json)(\w+)/g)) {
    assert.ok(name in JSON.parse(read('abbreviations.json')), name);
  }
  assert.equal((main.match(/^module /gm) ?? []).length, (main.match(/^ {4}tags: (tags|appTags)$/gm) ?? []).length);
});

test('the image has the program and runs it without privileges', () => {
  const dockerfile = readFileSync(join(root, 'Dockerfile'), 'utf8');
  assert.match(dockerfile, /dotnet publish Host -c Release /);
  assert.match(dockerfile, /^USER app$/m);
  assert.match(dockerfile, /^STOPSIGNAL SIGTERM$/m);
  for (const [, from] of dockerfile.matchAll(/^FROM (\S+)/gm)) {
    assert.match(from, /:[^:]+$/);
    assert.doesNotMatch(from, /:latest$/);
  }
  assert.equal(spawnSync('sh', ['-n', join(infra, 'build-image.sh')]).status, 0);
});

test('the dashboard of Grafana and the alerts read instruments that exist', () => {
  const instruments = readFileSync(join(root, 'Gateway', 'Metrics', 'GatewayMetrics.cs'), 'utf8');
  const known = new Set([...instruments.matchAll(/Create(\w+)<\w+>\("([\w.]+)", "([^"]+)"/g)].flatMap(([, kind, name, unit]) => {
    const base = name.replaceAll('.', '_') + (unit === 's' ? '_seconds' : '');
    return kind === 'Counter' ? [`${base}_total`] : kind === 'Histogram' ? [`${base}_bucket`, `${base}_sum`, `${base}_count`] : [base];
  }));
  const panels = JSON.parse(read('monitoring', 'grafana-dashboard.json')).panels;
  assert.equal(new Set(panels.map((panel) => panel.id)).size, panels.length);
  const expressions = [...panels.flatMap((panel) => (panel.targets ?? []).map((target) => target.expr)), read('monitoring', 'alerts.yaml')];
  for (const [name] of expressions.join('\n').matchAll(/\bpreconf_gateway_\w+/g)) {
    assert.ok(known.has(name), name);
  }
});

test('promtool accepts the alerts, and they fire when they should', { skip: has('promtool') ? false : 'promtool is not installed (Debian package prometheus)' }, () => {
  for (const parameters of [['check', 'rules', 'alerts.yaml'], ['test', 'rules', 'alerts.test.yaml']]) {
    const { status, stdout, stderr } = spawnSync('promtool', parameters, { cwd: join(infra, 'monitoring'), encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
  }
});

test('the unit for a machine of one\'s own is right by systemd', { skip: !has('systemd-analyze') && 'systemd-analyze is not installed' }, () => {
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', join(infra, 'machine', 'preconf-cloud@.service')], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});

test('the compose file is right, and gives keys to silos only', { skip: !has('docker-compose') && 'docker-compose is not installed' }, () => {
  const variables = { IMAGE: 'image', L1: 'http://l1', BEACON: 'http://beacon', DATABASE_PASSWORD: 'word', ROLLUP: '/rollup', KEY_PASSWORD: 'sentence', BLOBS: 's3://blobs' };
  const { status, stdout, stderr } = spawnSync('docker-compose', ['-f', join(infra, 'machine', 'compose.yaml'), 'config', '--format', 'json'], { encoding: 'utf8', env: { ...process.env, ...variables } });
  assert.equal(status, 0, stderr);
  const { services } = JSON.parse(stdout);
  const members = Object.entries(services).filter(([, service]) => service.environment?.Silo__Role !== undefined);
  assert.deepEqual(members.map(([name]) => name).sort(), ['gateway', 'silo-1', 'silo-2', 'silo-3']);
  for (const [name, service] of members) {
    const isSilo = service.environment.Silo__Role === 'Silo';
    assert.equal(service.entrypoint.join(' ').includes('keys.json'), isSilo, name);
    assert.equal(service.volumes.some(({ source }) => source === 'silo-files'), isSilo, name);
    assert.ok(service.volumes.every(({ type }) => type === 'volume'), name);
    assert.ok('Gateway__Keys__OperatorKey' in service.environment, name);
    assert.equal(service.environment.PRECONF_KEY_PASSWORD !== undefined, isSilo, name);
    assert.equal(service.environment.PRECONF_BLOBS, 's3://blobs', name);
    assert.ok((service.ports ?? []).every((port) => port.host_ip === '127.0.0.1'), name);
  }
});
