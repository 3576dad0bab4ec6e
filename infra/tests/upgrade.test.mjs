import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StandIn } from './stand-in.mjs';

const setOf = (first) => ['gw', 'gw', '', '', ''].map((kind, i) => `ca-${kind}${first + (kind ? i : i - 2)}`);
const [low, high] = [setOf(0), setOf(100)];
const oneByOne = (names) => names.flatMap((name) => [`drain ${name}`, `delete ${name}`]);
const each = (verb, names, how = '') => names.map((name) => `${verb} ${name}${how}`);

for (const change of [{ SILO_IMAGE: 'image-2' }, { SECRET_VERSIONS: 'operator:2' }, { BLOCK_HISTORY: '64' }]) {
  test(`a new ${Object.keys(change)} is refused on the same ports, and replaces the apps on others`, async (t) => {
    const azure = await StandIn.start(t);
    Object.assign(azure.values, change);
    assert.throws(() => azure.provision(), /Run infra\/upgrade.mjs/);
    await azure.upgrade();
    assert.deepEqual(azure.events, ['provision 100', ...oneByOne(low)]);
    assert.deepEqual(azure.names, high.toSorted());
  });
}

test('upgrades take the two sets of ports in turn, and one without a change replaces nothing', async (t) => {
  const azure = await StandIn.start(t);
  for (const [image, names] of [['image-2', high], ['image-3', low], ['image-3', low]]) {
    azure.values.SILO_IMAGE = image;
    azure.events = [];
    await azure.upgrade();
    assert.deepEqual(azure.names, names.toSorted());
  }
  assert.deepEqual(azure.events, ['provision 0']);
  azure.values.SILO_FIRST_PORT = '1';
  assert.throws(() => azure.provision(), /Run infra\/upgrade.mjs/);
});

test('other counts add and drain apps, and leave the rest running', async (t) => {
  const azure = await StandIn.start(t);
  Object.assign(azure.values, { SILO_COUNT: '4', GATEWAY_COUNT: '1' });
  await azure.upgrade();
  assert.deepEqual(azure.events, ['provision 0', ...oneByOne(['ca-gw1'])]);
  assert.deepEqual(azure.names, ['ca-0', 'ca-1', 'ca-2', 'ca-3', 'ca-gw0']);
});

test('a new format stops all apps first, and an earlier one is refused', async (t) => {
  const azure = await StandIn.start(t);
  Object.assign(azure.values, { SILO_IMAGE: 'image-0', SILO_FORMAT: '5' });
  await assert.rejects(azure.upgrade(), /cannot go back/);
  Object.assign(azure.values, { SILO_IMAGE: 'image-2', SILO_FORMAT: '7' });
  await azure.upgrade();
  assert.deepEqual(azure.events, [...each('drain', low), ...each('delete', low), 'provision 0']);
});

for (const format of ['6', '7']) test(`an upgrade to format ${format} goes on after any interruption`, async (t) => {
  for (let calls = 1; ; calls++) {
    const azure = await StandIn.start(t);
    Object.assign(azure.values, { SILO_IMAGE: 'image-2', SILO_FORMAT: format });
    Object.assign(azure, { callsLeft: calls, speed: 2 });
    await azure.upgrade().catch((error) => assert.match(error.message, /interrupted/));
    if (azure.callsLeft > 0) return assert.ok(calls > 10);
    await azure.upgrade();
    assert.deepEqual([...azure.apps.values()].map((app) => app.image), Array(5).fill('image-2'));
    assert.deepEqual(azure.events.filter((event) => !event.startsWith('provision')).sort(), oneByOne(low).sort());
  }
});

test('apps that never get ready end the wait, cost no old app, and can be discarded', async (t) => {
  const azure = await StandIn.start(t);
  azure.values.SILO_IMAGE = 'broken';
  azure.speed = 100;
  await assert.rejects(azure.upgrade(), /Not ready after 60 minutes:\n {2}ca-gw100: status 404/);
  azure.values.SILO_IMAGE = 'image-2';
  await assert.rejects(azure.upgrade(), new RegExp(`both sets.*--discard ${high}`, 's'));
  assert.deepEqual(azure.events.splice(0), ['provision 100']);
  await azure.upgrade(...high);
  assert.deepEqual(azure.events.splice(0), [...each('delete', high, ' undrained'), 'provision 100', ...oneByOne(low)]);
  await azure.upgrade(...high);
  assert.deepEqual(azure.events, ['provision 100']);
});

test('a drain that does not finish ends the wait, and the app stays', async (t) => {
  const azure = await StandIn.start(t);
  azure.values.SILO_IMAGE = 'image-2';
  Object.assign(azure, { drainTime: Infinity, speed: 100 });
  await assert.rejects(azure.upgrade(), /Not drained after 15 minutes:\n {2}ca-gw0: not on L1/);
  assert.deepEqual(azure.events, ['provision 100', 'drain ca-gw0']);
});

test('an app that Azure is still deleting needs no drain', async (t) => {
  const azure = await StandIn.start(t);
  Object.assign(azure.apps.get('ca-2'), { image: 'broken', properties: { provisioningState: 'Deleting' } });
  await azure.upgrade();
  assert.deepEqual(azure.events, ['delete ca-2 undrained', 'provision 0']);
});

test('apps without tags stop first, and silos without an operator key only when they are named', async (t) => {
  const azure = await StandIn.start(t);
  const [gateways, silos] = [low.slice(0, 2), low.slice(2)];
  for (const app of azure.apps.values()) app.tags = { 'azd-service-name': app.tags['azd-service-name'] };
  for (const name of silos) azure.apps.get(name).properties.configuration.secrets = [];
  await assert.rejects(azure.upgrade(), new RegExp(`nothing was changed.*no operator key.*--discard ${silos}$`, 's'));
  await azure.upgrade(...silos);
  const deletions = [...each('delete', gateways), ...each('delete', silos, ' undrained')];
  assert.deepEqual(azure.events, [...each('drain', gateways), ...deletions, 'provision 0']);
});
