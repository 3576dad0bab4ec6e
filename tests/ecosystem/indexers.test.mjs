// Indexers follow a chain through failed deposits and a reorg. Their rows must equal those of a later replay.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { encodeFunctionData, parseAbi, parseEther, toFunctionSelector, toHex } from 'viem';
import { folder, freePort, pathOf, startChain, startNode, until, weth } from './support.mjs';

const { chain, rollup, sequencer, url, l1, l2 } = await startChain();
const depositor = l1.account.address;
const variables = (last) =>
  ({ CHAIN_ID: `${chain.id}`, RPC_URL: url, WETH: weth, DEPOSITOR: depositor, LAST_BLOCK: `${last ?? ''}` });

async function ponder(last) {
  const cwd = mkdtempSync(join(folder, 'ponder-'));
  const files = { config: 'ponder.config', schema: 'ponder.schema', handlers: 'src/index', api: 'src/api/index' };
  for (const [from, to] of Object.entries(files)) cpSync(pathOf(`ponder/${from}.mjs`), join(cwd, `${to}.ts`));
  writeFileSync(join(cwd, 'package.json'), '{"type": "module"}');
  symlinkSync(pathOf('node_modules'), join(cwd, 'node_modules'));
  const port = await freePort();
  const args = ['start', '--schema', 'rows', '--hostname', '127.0.0.1', '--port', `${port}`];
  const script = 'node_modules/ponder/dist/esm/bin/ponder.js';
  const program = startNode('ponder', script, args, { cwd, env: variables(last) });
  return { ...program, rows: async () => (await fetch(`http://127.0.0.1:${port}/rows`)).json() };
}

const squid = (TRACES) => (last) => {
  const ROWS = join(mkdtempSync(join(folder, 'squid-')), 'rows.json');
  const program = startNode(`subsquid on ${TRACES}_`, 'squid.mjs', [], { env: { ...variables(last), TRACES, ROWS } });
  return { ...program, rows: () => JSON.parse(readFileSync(ROWS, 'utf8')) };
};

const untilIndexed = (indexer, what, matches) =>
  until(`${indexer.name} had ${what}`, async () => (await indexer.rows()).find(matches));
const untilBlock = (indexer, { number, hash }) =>
  untilIndexed(indexer, `block ${number}`, (row) => row.kind === 'block' && row.block === hash);

// An inner call with a value, a log and a storage write.
const wrap = (value) => l2.writeContract({
  address: chain.contracts.multicall3.address,
  abi: parseAbi(['function aggregate3Value((address, bool, uint256, bytes)[]) payable']),
  functionName: 'aggregate3Value',
  args: [[[weth, false, value, toFunctionSelector('deposit()')]]],
  value,
});

// The first deposit sends more than its account has, and cannot start. The second reverts. The third succeeds.
async function sendDeposits() {
  const abi = parseAbi(['function depositTransaction(address, uint256, uint64, bool, bytes) payable']);
  const withdraw = encodeFunctionData({ abi: parseAbi(['function withdraw(uint256)']), args: [1n] });
  for (const [to, value, data] of [[weth, 10n ** 30n, '0x'], [weth, 0n, withdraw], [l2.account.address, 5n, '0x']]) {
    const args = [to, value, 100_000n, false, data];
    const hash = await l1.writeContract({ chain: null, address: rollup, abi, args, value: 1000n });
    assert.equal((await l1.waitForTransactionReceipt({ hash })).status, 'success');
  }
}

async function fundPublishers(wei) {
  for (const { address } of await (await fetch(new URL('/api/v1/publishers', sequencer))).json()) {
    await l1.request({ method: 'anvil_setBalance', params: [address, toHex(wei)] });
  }
}

async function sealedBlockOf(hash) {
  const { blockNumber } = await l2.waitForTransactionReceipt({ hash });
  return until('the block was sealed', () => l2.getBlock({ blockNumber }));
}

test('ponder and subsquid end with the rows of a replay of the final chain', async (context) => {
  const starters = [ponder, squid('debug'), squid('trace')];
  const live = await Promise.all(starters.map((begin) => begin()));
  await sendDeposits();
  const early = await sealedBlockOf(await wrap(1n));
  await Promise.all(live.map((indexer) => untilBlock(indexer, early)));
  await until('the block was on L1', async () => (await l2.getBlock({ blockTag: 'safe' })).number >= early.number);

  // The publisher runs out of ether, so the next blocks miss their inclusion window.
  const filter = await l2.request({ method: 'eth_newFilter', params: [{ address: weth }] });
  await sendDeposits();
  await fundPublishers(0n);
  const hash = await wrap(10n);

  // The transaction is lost with each slot until the publisher has ether again, so a slow indexer sees a later one.
  const lost = await Promise.all(live.map(async (indexer) =>
    (await untilIndexed(indexer, 'the doomed transaction', (row) => row.hash === hash)).block));
  const changes = [];
  await until('the reorg', async () => {
    changes.push(...(await l2.request({ method: 'eth_getFilterChanges', params: [filter] })));
    return lost.every((block) => changes.some((log) => log.removed && log.blockHash === block));
  });
  await fundPublishers(parseEther('100'));

  await l2.waitForTransactionReceipt({ hash });
  await wrap(100n);
  const last = await until('all was on L1', async () => {
    const safe = await l2.getBlock({ blockTag: 'safe' });
    const sent = live[1].rows().filter((row) => row.from === depositor.toLowerCase() && row.height <= safe.number);
    return sent.length === 6 && (await l2.getBalance({ address: weth, blockNumber: safe.number })) === 111n && safe;
  });

  const rowsOf = async (indexer) => {
    await untilBlock(indexer, last);
    const rows = (await indexer.rows()).filter((row) => row.height <= last.number);
    await indexer.stop();
    return rows.sort((left, right) => JSON.stringify(left).localeCompare(JSON.stringify(right)));
  };
  const followed = await Promise.all(live.map(rowsOf));
  const deposits = followed[1].filter((row) => row.kind === 'transaction' && row.type === 0x7e && row.status === 0);
  assert.equal(deposits.length, 4);
  const replayed = await Promise.all(starters.map(async (begin) => rowsOf(await begin(last.number))));
  writeFileSync(pathOf('../../artifacts/indexer-rows.json'), JSON.stringify({ followed, replayed }, null, 1));
  for (const [i, rows] of followed.entries()) {
    const { name } = live[i];
    assert.deepEqual(rows, replayed[i], `${name}: the rows differ, see artifacts/indexer-rows.json`);
    const of = (kind) => rows.filter((row) => row.kind === kind);
    assert.equal(of('block').length, Number(last.number), name);
    assert.equal(of('log').length, 3, name);
    assert.ok(rows.every((row) => !lost.includes(row.block)), name);
    for (const deposit of deposits) {
      // Ponder reads the traces of failed transactions, but gives no event for them.
      const kinds = rows.filter((row) => row.hash === deposit.hash)
        .map((row) => row.kind + (row.error ? ' error' : ''));
      const wanted = name === 'ponder' ? [] : ['stateDiff', 'trace error', 'transaction'];
      assert.deepEqual([...new Set(kinds)].sort(), wanted, name);
    }
    context.diagnostic(`${name}: ${rows.length} rows of ${last.number} blocks`);
  }
  assert.ok(followed[0].some((row) => row.total === '111'));
  assert.equal(followed[0].filter((row) => row.kind === 'trace' && row.value === '5').length, 2);
});
