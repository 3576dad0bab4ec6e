import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Transaction } from 'ethers/transaction';
import { Wallet } from 'ethers/wallet';
import { fromHex, toHex, word, zeroAddress } from '../dist/base/bytes.js';
import { hashOf, keccak, sha256 } from '../dist/base/crypto.js';
import { describe, Fatal, Malformed } from '../dist/base/errors.js';
import { Server } from '../dist/base/http.js';
import { commitmentOf } from '../dist/base/kzg.js';
import * as rlp from '../dist/base/rlp.js';
import { beaconNode } from '../dist/l1/blob-sources.js';
import { versionedHashOf } from '../dist/l1/commitment.js';
import { Endpoints } from '../dist/l1/endpoints.js';
import { Sender } from '../dist/l1/sender.js';
import { blobBytes } from '../dist/rules/frame.js';
import { parseGenesis } from '../dist/rules/genesis.js';
import { openKeystore } from '../dist/start/key.js';
import { parseOptions } from '../dist/start/options.js';
import { restoreSnapshot } from '../dist/start/snapshot.js';
import { Store } from '../dist/state/store.js';
import { genesis, temporaryFolder, vectors, viewOf } from './fixtures.js';
import { launch, root, serve, until } from './processes.js';

test('RLP that is not canonical is rejected', () => {
  for (const bytes of ['0x', '0xc1', '0xc0c0', '0xc28101', '0xc100', '0xf80101', '0xc3010203', '0xc1c0', '0xff01']) {
    assert.throws(() => rlp.readList(fromHex(bytes), 2).map((item) => rlp.readInteger(item, 8)), Malformed, bytes);
  }
});

test('a balance that is a large JSON number keeps its digits', () => {
  const file = JSON.stringify(vectors('genesis')).replace('"1000000000000000000"', '1000000000000000001');
  assert.equal([...parseGenesis(file).alloc.values()][0]!.balance, 10n ** 18n + 1n);
});

test("a nearly empty blob has the native library's commitment, and a blob outside the field has none", () => {
  for (const count of [0, 1, 129, 512, 513]) {
    const blob = Buffer.alloc(blobBytes);
    for (let i = 0; i < count; i++) blob.set(keccak(word(i)).fill(i % 0x73, 0, 1), 32 * (4095 - 7 * i));
    assert.equal(versionedHashOf(blob), toHex(sha256(commitmentOf(blob)!).fill(1, 0, 1)));
    assert.equal(versionedHashOf(blob.fill(0x74, 0, 1)), undefined);
  }
});

test('logs come from the endpoint of the right chain, in the ranges that it allows', async (t) => {
  const other = await serve(t, () => ({ result: '0x2' }));
  const limited = await serve(t, (body) => {
    const [filter] = (JSON.parse(body) as { params: { fromBlock: string; toBlock: string }[] }).params;
    if (!filter) return { result: '0x1' };
    const [from, length] = [Number(filter.fromBlock), Number(filter.toBlock) - Number(filter.fromBlock) + 1];
    return length > 10 ? { error: { message: 'too wide' } } : { result: Array.from({ length }, (_, i) => from + i) };
  });
  const l1 = new Endpoints([other, limited], 1n);
  assert.deepEqual(await l1.logs({ address: genesis.rollup }, 0, 199), [...Array(200).keys()]);
});

test('an answer with too many values or bytes is not parsed', async (t) => {
  const crowded = await serve(t, () => ({ result: Array<object>(300_000).fill({}) }));
  await assert.rejects(new Server(crowded).call('debug_getRawHeader'), /with over 524288 values/);
  await assert.rejects(beaconNode(crowded).candidates(hashOf(), viewOf([]).head), /with over 524288 values/);
  const long = new Server(await serve(t, () => ({ result: '0'.repeat(2 ** 25) })));
  await assert.rejects(long.call('debug_executionWitness'), (error) => /exceeds 33554432 bytes/.test(describe(error)));
});

test('a bid rises only after a mempool has taken it or found it too low', async (t) => {
  const answers = ['HTTP', 'rate limit', 'transaction underpriced', 'HTTP', '', 'HTTP', 'already known', ''];
  const tips: number[] = [];
  const url = await serve(t, (body) => {
    const { method, params } = JSON.parse(body) as { method: string; params: string[] };
    if (method !== 'eth_sendRawTransaction') return { result: method === 'eth_getBalance' ? hashOf() : '0x1' };
    const message = answers[tips.push(Number(Transaction.from(params[0]).maxPriorityFeePerGas) / 1e6) - 1];
    if (message === 'HTTP') throw new Error('busy');
    return message ? { error: { message } } : { result: hashOf() };
  });
  const busy = await serve(t, () => Promise.reject(new Error('busy')));
  const sender = new Sender(new Endpoints([busy, url]), new Wallet(hashOf()), 1n, 10n ** 12n);
  for (const [i, answer] of answers.entries()) {
    const { head } = viewOf([], 100 + 3 * i);
    const sent = sender.offer({ kind: 'veto', subject: 'one', to: genesis.rollup, data: '0x' }, head);
    await (['', 'already known'].includes(answer) ? sent : assert.rejects(sent));
  }
  assert.deepEqual(tips, [1, 1, 1, 1.5, 1.5, 2.25, 2.25, 3.375]);
});

test('a bid reaches every endpoint of the chain, although the first one takes it and a spare hangs', async (t) => {
  const pools: string[][] = [[], [], [], []];
  const warnings = t.mock.method(console, 'error', () => undefined).mock;
  let giveUp = (): void => undefined;
  const hung = new Promise<object>((resolve) => giveUp = () => resolve({ error: { message: 'too busy' } }));
  const urls = await Promise.all(['mute', 'hung', 'foreign', 'good'].map((sort, i) => serve(t, (body) => {
    const { method, params } = JSON.parse(body) as { method: string; params: string[] };
    if (method === 'eth_sendRawTransaction') pools[i]!.push(params[0]!);
    if (sort === 'hung') return hung;
    return { result: method === 'eth_getBalance' ? hashOf() : sort === 'foreign' ? '0x2' : '0x1' };
  })));
  const sender = new Sender(new Endpoints(urls, 1n), new Wallet(hashOf()), 1n, 10n ** 12n);
  await sender.offer({ kind: 'veto', subject: 'one', to: genesis.rollup, data: '0x' }, viewOf([]).head);
  await until(() => 'the bid in the last pool', () => pools[3]!.length > 0);
  assert.deepEqual(pools, [pools[3], [], [], pools[0]]);
  giveUp();
  await until(() => 'a warning for each spare that lacks the bid', () => warnings.callCount() === 2);
  const said = warnings.calls.map((call) => String(call.arguments[0])).join('\n');
  assert.match(said, /spare L1 endpoint has not taken .* is on chain 2/);
  assert.match(said, /spare L1 endpoint has not taken .*too busy/);
});

test('a snapshot of another rollup is named and skipped, and without a usable one nothing starts', async (t) => {
  const [place, store] = [temporaryFolder(t), new Store(temporaryFolder(t)).claim()];
  const snapshots = [{ rollup: zeroAddress, checkpoint: 9 }, { rollup: genesis.rollup, checkpoint: 8 }];
  mkdirSync(join(place, genesis.rollup));
  writeFileSync(join(place, genesis.rollup, 'index.json'), JSON.stringify({ format: 1, snapshots }));
  const { mock } = t.mock.method(console, 'error', () => undefined);
  await assert.rejects(restoreSnapshot(new Endpoints([]), genesis.rollup, store, place),
    (error) => error instanceof Fatal && /no usable snapshot.*leave --snapshot out/.test(error.message));
  assert.match(String(mock.calls[0]!.arguments[0]), /checkpoint 9 is rejected: it is of another rollup, 0x0{40}/);
  assert.match(String(mock.calls[1]!.arguments[0]), /checkpoint 8 is rejected: it lacks its header/);
});

test('a bad option is named', () => {
  const good = ['--l1', 'http://127.0.0.1', '--rollup', genesis.rollup, '--data', 'data'];
  const bad = { l1: 'ws://127.0.0.1', rollup: '0x12', workers: '0', listen: '80', gateway: 'x', 'password-file': 'f' };
  for (const [name, value] of Object.entries(bad)) {
    assert.throws(() => parseOptions([...good, `--${name}`, value]), new RegExp(`--${name} needs`));
  }
});

test('the URLs of gateways, which can have API keys, may come from a variable', (t) => {
  process.env.PRECONF_GATEWAYS = 'https://key@one.example,https://two.example/rpc\r';
  t.after(() => delete process.env.PRECONF_GATEWAYS);
  const { gateways } = parseOptions(['--l1', 'http://127.0.0.1', '--rollup', genesis.rollup, '--data', 'd']);
  assert.deepEqual(gateways, ['https://key@one.example', 'https://two.example/rpc']);
});

test('an argument may end with a carriage return, and a path may begin with ~', () => {
  const { rollup, data, workers } =
    parseOptions(['--l1', 'http://127.0.0.1\r', '--rollup', `${genesis.rollup}\r`, '--data=~/d\r', '--workers', '2\r']);
  assert.deepEqual([rollup, data, workers], [genesis.rollup, `${homedir()}/d`, 2]);
});

test('it opens the keystores that cloud opens, with files and variables from Windows too', (t) => {
  const { address, keystores } = vectors<{
    address: string; keystores: { name: string; password: string; opens: boolean; keystore: object }[];
  }>('../keystores');
  const folder = temporaryFolder(t);
  const [file, passwordFile] = [join(folder, 'key'), join(folder, 'password')];
  t.after(() => delete process.env.PRECONF_KEY_PASSWORD);
  for (const { name, password, opens, keystore } of keystores) {
    process.env.PRECONF_KEY_PASSWORD = `${password}\r`;
    for (const encoding of ['utf8', 'utf16le'] as const) {
      writeFileSync(file, `\ufeff${JSON.stringify(keystore)}`, encoding);
      writeFileSync(passwordFile, `\ufeff${password}\r\n`, encoding);
      for (const source of [passwordFile, undefined]) {
        if (opens) assert.equal(openKeystore(file, source).address, address, name);
        else assert.throws(() => openKeystore(file, source), Fatal, name);
      }
    }
  }
});

test('an L1 URL with a password or a key is no argument, and the refusal does not repeat it', () => {
  const good = ['--l1', 'http://127.0.0.1/ethereum-sepolia-execution', '--rollup', genesis.rollup, '--data', 'd'];
  assert.equal(parseOptions(good).l1.length, 1);
  const bad = [
    ['--l1', 'http://127.0.0.1,http://user:secret@127.0.0.1', 'PRECONF_L1'],
    ['--beacon', 'http://127.0.0.1/v3/secret0123456789abcdef', 'PRECONF_L1_BEACON'],
  ] as const;
  for (const [option, url, variable] of bad) {
    assert.throws(
      () => parseOptions([...good, option, url]),
      ({ message }: Error) => message.endsWith(variable) && !message.includes('secret'),
    );
  }
});

test('it does not start without options, with a bare key, or on older contracts', async (t) => {
  const folder = temporaryFolder(t);
  const l1 = await serve(t, (body) => ({ result: body.includes('getBlock') ? { number: '0x1' } : toHex(word(3)) }));
  const good = ['--l1', l1, '--rollup', genesis.rollup, '--data', folder];
  writeFileSync(join(folder, 'key'), hashOf());
  const cases: [string[], number, RegExp][] = [
    [[], 2, /are required/],
    [[...good, '--keystore', join(folder, 'key')], 1, /it is no keystore of version 3\n$/],
    [good, 1, /has contract version 3, and this prover needs version 4 or 5/],
  ];
  for (const [args, code, words] of cases) {
    const prover = launch(t, process.execPath, join(root, 'clients/prover/dist/cli.js'), ...args);
    assert.equal(await prover.ended, code);
    assert.match(prover.output(), words);
  }
});
