// Records what programs of others rely on: methods, routes, JSON keys, commands and options. `node surface.mjs > released.json`, with the variables of support.mjs.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { createWalletClient, defineChain, http as httpTransport } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { WebSocket } from 'ws';
import { chainId, http, keys, until, ws } from './support.mjs';

const root = process.env.ROOT ?? fileURLToPath(new URL('../..', import.meta.url));
const base = new URL(http).origin;
const cloud = ['release', 'debug'].map((kind) => join(root, 'artifacts/bin/Cli', kind, 'cloud.dll')).find(existsSync) ?? 'the command line, which is not built';
// A contract that logs its caller at each call.
const logger = '0x600a600c600039600a6000f333600052602a60206000a1';

const kindOf = (value) => (value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value);
const nameOf = (key) => (/^0x[0-9a-f]{40,}$/i.test(key) ? '{hash}' : /^\d+$/.test(key) ? '{number}' : key);

// Paths of all keys with the kind of their values; elements of an array are taken together.
const flatten = (found, path, value) => {
  const kind = kindOf(value);
  if (found[path] === undefined || found[path] === 'null') found[path] = kind;
  if (kind === 'array') for (const element of value) flatten(found, `${path}[]`, element);
  if (kind === 'object') for (const [key, inner] of Object.entries(value)) flatten(found, `${path}.${nameOf(key)}`, inner);
};

const rpc = async (method, ...params) => {
  const headers = { 'content-type': 'application/json' };
  return (await fetch(http, { method: 'POST', headers, body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }) })).json();
};

const program = async (file, ...args) => {
  try {
    return (await promisify(execFile)(file, args, { cwd: root, timeout: 120_000, maxBuffer: 1 << 24 })).stdout;
  } catch (error) {
    // Some commands tell by their exit code what they found.
    if (typeof error.code !== 'number' || !error.stdout) throw error;
    return error.stdout;
  }
};

const get = async (path) => (await fetch(base + path)).json();

// From the first rung to L1, until the node has read its transaction, depth and blobs there.
const followLadder = (found, hash) => until(async () => {
  const answer = await get(`/api/v1/transactions/${hash}`);
  flatten(found, '/api/v1/transactions/{hash}', answer);
  const posted = answer.rungs?.find(({ rung }) => rung === 'checkpointed')?.detail;
  if (!(posted?.l1Transaction && posted.depth && posted.blobs)) return false;
  flatten(found, '/api/v1/transactions/{hash}/proof', await get(`/api/v1/transactions/${hash}/proof`));
  return true;
}, 'the transaction is on L1');

const recordRpc = async (found) => {
  const account = privateKeyToAccount(keys[4]);
  const chain = defineChain({ id: chainId, name: 'Preconf Cloud', nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 }, rpcUrls: { default: { http: [http] } } });
  const wallet = createWalletClient({ account, chain, transport: httpTransport(http) });
  const sealed = (hash) => until(async () => {
    const { result } = await rpc('eth_getTransactionReceipt', hash);
    return result && BigInt(result.blockHash) !== 0n && result;
  }, 'the chunk is sealed');
  const { contractAddress: contract } = await sealed(await wallet.sendTransaction({ data: logger, gas: 200_000n }));
  const { transactionHash: hash, blockHash, blockNumber } = await sealed(await wallet.sendTransaction({ to: contract, gas: 100_000n }));
  const ladder = followLadder(found, hash);
  const nonce = Number((await rpc('eth_getTransactionCount', account.address, 'pending')).result);
  const sign = (nonce) => wallet.signTransaction({ to: account.address, value: 1n, gas: 21_000n, nonce, maxFeePerGas: 10_000_000_000n, maxPriorityFeePerGas: 1n });
  const call = { from: account.address, to: contract, gas: '0x186a0' };
  const filters = {};
  for (const method of ['eth_newFilter', 'eth_newBlockFilter', 'eth_newPendingTransactionFilter']) {
    const answer = await rpc(method, ...(method === 'eth_newFilter' ? [{ fromBlock: blockNumber }] : []));
    filters[method] = answer.result;
    flatten(found, method, answer.result);
  }

  // One that waits behind a gap, for the pool's methods.
  const waiting = (await rpc('eth_sendRawTransaction', await sign(nonce + 5))).result;
  const requests = {
    base_transactionStatus: [[waiting], [hash]],
    debug_getRawBlock: [[blockNumber]], debug_getRawHeader: [[blockNumber]], debug_getRawReceipts: [[blockNumber]], debug_getRawTransaction: [[hash]],
    debug_traceBlockByHash: [[blockHash]], debug_traceBlockByNumber: [[blockNumber, { tracer: 'callTracer' }]],
    debug_traceCall: [[call, 'latest'], [call, 'latest', { tracer: 'prestateTracer', tracerConfig: { diffMode: true } }]],
    debug_traceTransaction: [[hash], [hash, { tracer: 'callTracer', tracerConfig: { withLog: true } }], [hash, { tracer: 'prestateTracer' }], [hash, { tracer: '4byteTracer' }]],
    eth_accounts: [[]], eth_baseFee: [[]], eth_blobBaseFee: [[]], eth_blockNumber: [[]], eth_call: [[call, 'latest']], eth_chainId: [[]], eth_createAccessList: [[call, 'latest']],
    eth_estimateGas: [[call]], eth_feeHistory: [['0x2', 'latest', [50]]], eth_flashblocksEnabled: [[]], eth_gasPrice: [[]], eth_getBalance: [[account.address, 'latest']],
    eth_getBlockByHash: [[blockHash, true]], eth_getBlockByNumber: [[blockNumber, false], [blockNumber, true]], eth_getBlockReceipts: [[blockNumber]],
    eth_getBlockTransactionCountByHash: [[blockHash]], eth_getBlockTransactionCountByNumber: [[blockNumber]], eth_getCode: [[contract, 'latest']],
    eth_getFilterChanges: [[filters.eth_newBlockFilter]], eth_getFilterLogs: [[filters.eth_newFilter]], eth_getHeaderByHash: [[blockHash]], eth_getHeaderByNumber: [[blockNumber]],
    eth_getLogs: [[{ fromBlock: blockNumber, toBlock: blockNumber }]], eth_getProof: [[account.address, ['0x0'], 'latest']],
    eth_getRawTransactionByBlockHashAndIndex: [[blockHash, '0x0']], eth_getRawTransactionByBlockNumberAndIndex: [[blockNumber, '0x0']], eth_getRawTransactionByHash: [[hash]],
    eth_getStorageAt: [[contract, '0x0', 'latest']], eth_getTransactionByBlockHashAndIndex: [[blockHash, '0x0']], eth_getTransactionByBlockNumberAndIndex: [[blockNumber, '0x0']],
    eth_getTransactionByHash: [[hash]], eth_getTransactionCount: [[account.address, 'latest']], eth_getTransactionReceipt: [[hash]],
    eth_getUncleByBlockHashAndIndex: [[blockHash, '0x0']], eth_getUncleByBlockNumberAndIndex: [[blockNumber, '0x0']], eth_getUncleCountByBlockHash: [[blockHash]],
    eth_getUncleCountByBlockNumber: [[blockNumber]], eth_maxPriorityFeePerGas: [[]], eth_sendRawTransaction: [[await sign(nonce)]], eth_sendRawTransactionSync: [[await sign(nonce + 1), 5000]],
    eth_simulateV1: [[{ blockStateCalls: [{ calls: [call] }], traceTransfers: true, returnFullTransactions: true }, 'latest']], eth_syncing: [[]],
    eth_uninstallFilter: [[filters.eth_newFilter]], net_listening: [[]], net_peerCount: [[]], net_version: [[]], op_supportedCapabilities: [[]], rpc_modules: [[]],
    txpool_content: [[]], txpool_contentFrom: [[account.address]], txpool_inspect: [[]], txpool_status: [[]], web3_clientVersion: [[]], web3_sha3: [['0x00']],
  };
  for (const [method, calls] of Object.entries(requests)) {
    for (const params of calls) {
      const answer = await rpc(method, ...params);
      if (answer.error) throw new Error(`${method}: ${JSON.stringify(answer.error)}`);
      flatten(found, method, answer.result);
    }
  }
  return { account, hash, ladder, sign };
};

const recordStreams = async (found, { account, sign }) => {
  const kinds = { newHeads: [], newFlashblocks: [] };
  const socket = new WebSocket(ws);
  await new Promise((open) => { socket.onopen = open; });
  const names = {};
  socket.onmessage = ({ data }) => {
    const { id, result, params } = JSON.parse(data);
    if (id) names[result] = Object.keys(kinds)[id - 1];
    else kinds[names[params.subscription]].push(params.result);
  };
  Object.keys(kinds).forEach((kind, index) => socket.send(JSON.stringify({ jsonrpc: '2.0', id: index + 1, method: 'eth_subscribe', params: [kind] })));
  const stream = new WebSocket(`${base.replace('http', 'ws')}/flashblocks?frames=text`);
  const frames = [];
  stream.onmessage = ({ data }) => frames.push(JSON.parse(data));
  await until(() => frames.some(({ base }) => base) && Object.values(kinds).every((pushed) => pushed.length > 0), 'all streams tell something');
  // Only a transaction that is sent after the streams have begun is certain to be in them.
  await rpc('eth_sendRawTransaction', await sign(Number((await rpc('eth_getTransactionCount', account.address, 'pending')).result)));
  const isTold = () => kinds.newFlashblocks.some(({ transactions }) => transactions.length > 0) && frames.some(({ diff }) => diff.transactions.length > 0);
  await until(isTold, 'the streams tell a transaction');
  socket.close();
  stream.close();
  for (const [kind, pushed] of Object.entries(kinds)) flatten(found, `eth_subscribe ${kind}`, pushed);
  flatten(found, '/flashblocks', frames);
};

const recordRoutes = async (found, { account, hash, ladder }) => {
  await ladder;
  const [{ slot }] = (await get('/api/v1/slots')).slots?.filter(({ checkpoint }) => checkpoint) ?? (await get('/api/v1/slots')).items;
  // The newest one may still wait for L1, and has no number then.
  const checkpoint = (await get('/api/v1/checkpoints')).items.find(({ l1Block }) => l1Block);
  const validator = (await get('/api/v1/committee')).members[0];
  const examples = {
    '/api/v1/overview': '', '/api/v1/network': '', '/api/v1/tips': '', '/api/v1/slots': '', '/api/v1/slots/{slot}': slot, '/api/v1/slots/{slot}/chunks/0': slot, '/api/v1/blocks/{block}': 1,
    '/api/v1/checkpoints': '', '/api/v1/checkpoints/{number}': checkpoint.number,
    '/api/v1/publishers': '', '/api/v1/committee': '', '/api/v1/validators/{address}': validator.address ?? validator, '/api/v1/addresses/{address}': account.address,
    '/api/v1/reorgs': '', '/api/v1/broken-promises': '', '/api/v1/evidence': '', '/api/v1/health': '', '/api/v1/search?q={name}': hash,
  };
  for (const [route, value] of Object.entries(examples)) flatten(found, route, await get(route.replace(/\{\w+\}/, value)));

  // What these examples lack: all of the contract's paths, parameters and properties.
  const contract = await get('/api/v1/openapi.json');
  const walk = (schema, path) => {
    for (const [name, property] of Object.entries(schema?.properties ?? {})) {
      found[`${path}.${name}`] = 'described';
      walk(property, `${path}.${name}`);
    }
    for (const inner of [schema?.items, ...(schema?.oneOf ?? []), ...(schema?.allOf ?? []), ...(schema?.anyOf ?? [])]) if (inner) walk(inner, path);
  };
  for (const [name, schema] of Object.entries(contract.components.schemas)) walk(schema, `schema ${name}`);
  for (const [path, methods] of Object.entries(contract.paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      found[`${method} ${path}`] = 'described';
      for (const parameter of operation.parameters ?? []) found[`${method} ${path} ${parameter.name ?? parameter.$ref.split('/').at(-1)}`] = 'described';
    }
  }
};

const recordCommands = async (found, { hash }) => {
  const options = (name, help) => {
    for (const [, option] of help.matchAll(/^\s+(?:-\S+, )*(--[a-z0-9-]+)/gm)) found[`${name} ${option}`] = 'option';
  };
  options('./run.sh', await program('bash', 'run.sh', '--help'));
  const describe = async (...command) => {
    const help = await program('dotnet', cloud, ...command, '--help');
    options(['cloud', ...command].join(' '), help);
    // The first level lists its commands in groups.
    const commands = help.split(/^(?=\S)/m).filter((part) => /^(Commands|For .*):\n/.test(part)).join('');
    for (const [, inner] of commands.matchAll(/^ {2}([a-z0-9-]+)/gm)) {
      found[['cloud', ...command, inner].join(' ')] = 'command';
      await describe(...command, inner);
    }
  };
  await describe();
  const folder = mkdtempSync(join(tmpdir(), 'surface-'));
  try {
    const proof = join(folder, 'proof.json');
    flatten(found, 'cloud status --json', JSON.parse(await program('dotnet', cloud, 'status', '--json', '--url', base)));
    flatten(found, 'cloud tx --json', JSON.parse(await program('dotnet', cloud, 'tx', hash, '--proof', proof, '--json', '--url', base)));
    flatten(found, 'cloud tx --proof', JSON.parse(readFileSync(proof, 'utf8')));
    // Without a committee the verdict is not valid, and names the proof's own.
    const unchecked = await promisify(execFile)('dotnet', [cloud, 'verify', proof, '--json']).catch((failure) => failure);
    const trusted = ['--committee', JSON.parse(unchecked.stdout).committee];
    flatten(found, 'cloud verify --json', JSON.parse(await program('dotnet', cloud, 'verify', proof, ...trusted, '--json')));
    flatten(found, 'cloud load --json', JSON.parse(await program('dotnet', cloud, 'load', '--tps', '2', '--duration', '1s', '--json', '--url', base)));
  } finally {
    rmSync(folder, { recursive: true });
  }
};

export const record = async () => {
  const found = {};
  const example = await recordRpc(found);
  await recordStreams(found, example);
  await recordRoutes(found, example);
  await recordCommands(found, example);
  return found;
};

if (import.meta.url === pathToFileURL(process.argv[1]).href) {
  const found = await record();
  console.log(JSON.stringify(Object.fromEntries(Object.keys(found).sort().map((path) => [path, found[path]])), null, 1));
  process.exit(0);
}
