// What a real chain does not do on request: it loses a flashblock, or replaces sealed blocks between two reads.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { createClient, custom, http, pad, parseAbi, toEventSelector, toHex } from 'viem';
import { watchEvents } from '../src/client/events.js';
import { Gateway } from '../src/client/gateway.js';
import { preconfActions } from '../src/client/index.js';
import { watchTransaction } from '../src/client/status.js';
import { serve } from './serve.js';

const abi = parseAbi(['event Paid(uint256 value)']);

/** Each block is the values of its events, and the last one is not sealed. A round is one look of the watch. */
function watchScripted(t: TestContext, most = Infinity) {
  let blocks: number[][] = [[], []];
  const hashOf = (number: number) => pad(toHex(`${blocks.slice(0, number + 1).join(';')}`), { size: 64 });
  const tipAt = (number: number) => ({ number, hash: hashOf(number) });
  const logsOf = (number: number) => blocks[number]!.map((value, index) => ({
    address: pad('0x01', { size: 20 }), topics: [toEventSelector(abi[0])], data: pad(toHex(value)),
    blockNumber: toHex(number), logIndex: toHex(index), transactionHash: pad(toHex(value)),
  }));
  const request = ({ method, params: [first] }: { method: string; params: [string | Record<string, string>] }) => {
    if (typeof first === 'string') {
      return Promise.resolve({ hash: hashOf(Number(first)) });
    }
    const from = Number(first['fromBlock']);
    const to = first['toBlock'] === 'pending' ? Infinity : Number(first['toBlock']);
    const logs = [...blocks.keys()].filter((number) => number >= from && number <= to).flatMap(logsOf);
    return logs.length > most ? Promise.reject(new Error(`${method}: too many logs`)) : Promise.resolve(logs);
  };

  let step: (signal: AbortSignal) => Promise<boolean>;
  const gateway = {
    get: () => Promise.resolve({ proposed: tipAt(blocks.length - 2), locked: tipAt(0), finalized: tipAt(0) }),
    watch: (_: string, given: typeof step) => step = given,
  };
  let told: number[] = [];
  watchEvents(createClient({ transport: custom({ request }, { retryCount: 0 }) }), gateway as unknown as Gateway, {
    abi, fromBlock: 1n,
    onLogs: (logs) => told.push(...logs.map((log) => Number(log.args.value))),
    onRemoved: (logs) => told.push(...logs.map((log) => -Number(log.args.value))),
  });
  return async (...now: number[][]): Promise<number[]> => {
    [blocks, told] = [[[], ...now], []];
    for (let attempt = 0; !await step(t.signal).then(() => true, () => false); attempt++) {
      assert.ok(attempt < 50);
    }
    return told;
  };
}

test('an event is reported once, and removed when its flashblock or its block is lost', async (t) => {
  const round = watchScripted(t);
  assert.deepEqual(await round([1]), [1]);
  assert.deepEqual(await round([1, 2], [3]), [2, 3]);
  assert.deepEqual(await round([1, 2], []), [-3]);
  assert.deepEqual(await round([1, 2], [4], [5], [6]), [4, 5, 6]);
  assert.deepEqual(await round([1, 2], [7], [5], [], [8]), [-6, -4, 7, 8]);
  assert.deepEqual(await round([1]), [-8, -5, -7, -2]);
});

test('a watch that has fallen behind reads in ranges that the gateway answers, and removes nothing', async (t) => {
  const round = watchScripted(t, 2);
  assert.deepEqual(await round([1]), [1]);
  assert.deepEqual(await round([1], [2], [3], [4], [5], [6], [7]), [2, 3, 4, 5, 6, 7]);
});

test('a watch reports a promise that the gateway has forgotten, once', async (t) => {
  let state: string | null = null;
  let step: (signal: AbortSignal) => Promise<boolean>;
  const gateway = {
    find: () => Promise.resolve(state && { state, position: null, dropped: null, broken: [] }),
    watch: (_: string, given: typeof step) => step = given,
  };
  const told: string[] = [];
  watchTransaction(gateway as unknown as Gateway, {
    hash: '0x01',
    onChange: ({ status, isBroken, broken }) => told.push(`${status} ${isBroken} ${broken[0]?.lost}`),
  });
  for (state of [null, 'attested', null, null, 'pending', null]) {
    await step!(t.signal);
  }
  assert.deepEqual(
    told, ['attested false undefined', 'dropped true attested', 'pending false undefined', 'dropped false undefined']);
});

test('the gateway follows from each form of the transport\'s URL', async (t) => {
  const asked: string[] = [];
  const url = await serve(t, (path) => void asked.push(path));
  for (const path of ['/bakery', '/bakery/', '/bakery/rpc', '/bakery/rpc/pck_1', '/bakery/ws/pck_1/']) {
    await createClient({ transport: http(url + path) }).extend(preconfActions()).getStatus({ hash: '0x01' });
  }
  assert.deepEqual(new Set(asked), new Set(['/bakery/api/v1/transactions/0x01']));
  assert.throws(() => new Gateway(undefined), /option url/);
});

test('a wait outlasts a gateway that is away, and names that at its timeout', async (t) => {
  const url = await serve(t, () => Promise.reject(new Error('the connection breaks')));
  const client = createClient({ transport: http(url) }).extend(preconfActions());
  await assert.rejects(
    client.waitForStatus({ hash: '0x01', status: 'locked', timeout: 200 }),
    { name: 'StatusTimeoutError', message: /gives no answer/ });
  await assert.rejects(client.getVerifiedReceipt({ hash: '0x01' }), /options l1 and rollup/);
});

test('a wait opens a stream that was cut again, and sees what has happened meanwhile', async (t) => {
  let streams = 0;
  const server = createServer((_, response) => response.end(JSON.stringify(
    { state: streams < 2 ? 'preconfirmed' : 'locked', position: null, dropped: null, broken: [] })));

  // Each stream ends right after its handshake, without an event.
  server.on('upgrade', ({ headers }, socket) => {
    const key = `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
    streams++;
    socket.on('error', () => undefined).resume();
    socket.end('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
      + `Sec-WebSocket-Accept: ${createHash('sha1').update(key).digest('base64')}\r\n\r\n`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const client = createClient({ transport: http(`http://127.0.0.1:${(server.address() as AddressInfo).port}`) });

  const { status } = await client.extend(preconfActions())
    .waitForStatus({ hash: '0x01', status: 'locked', timeout: 120_000 });

  assert.equal(status, 'locked');
});

test('a wait does not return for a payment that has reverted or is under a veto, unless it is allowed', async (t) => {
  const waitAt = async (more: object) => createClient({
    transport: http(await serve(t, () => ({ state: 'locked', position: null, dropped: null, broken: [], ...more }))),
  }).extend(preconfActions()).waitForStatus;
  const wait = { hash: '0x01', status: 'preconfirmed' } as const;

  const reverted = await waitAt({ receipt: { status: 'reverted' } });
  await assert.rejects(reverted(wait), { name: 'RevertedError', status: 'locked' });
  assert.equal((await reverted({ ...wait, allowRevert: true })).succeeded, false);

  const vetoed = await waitAt({ receipt: { status: 'success' }, isUnderVeto: true });
  await assert.rejects(vetoed(wait), { name: 'VetoError' });
  assert.equal((await vetoed({ ...wait, allowVeto: true })).succeeded, true);
});

test('a misspelt status is refused, and does not count as a weaker one', async () => {
  const client = createClient({ transport: http('http://127.0.0.1:1') })
    .extend(preconfActions({ l1: 'http://127.0.0.1:1', rollup: '0x01' }));
  const status = 'finalised' as never;
  await assert.rejects(client.waitForStatus({ hash: '0x01', status }), /is no status/);
  await assert.rejects(client.getVerifiedReceipt({ hash: '0x01', status }), /is no status/);
  const never = () => assert.fail();
  assert.throws(() => client.watchEvents({ abi, status, onLogs: never, onRemoved: never }), /is no status/);
});

test('the client needs nothing of Node.js', async () => {
  const entryPoints = [fileURLToPath(new URL('../src/client/index.ts', import.meta.url))];
  const { outputFiles } = await build({ entryPoints, bundle: true, platform: 'browser', write: false });
  assert.match(outputFiles[0]!.text, /function preconfActions/);
});
