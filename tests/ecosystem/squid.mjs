// A subsquid processor of all transactions, logs, traces and state diffs. It keeps its rows in the file ROWS.
import { renameSync, writeFileSync } from 'node:fs';
import { EvmBatchProcessor } from '@subsquid/evm-processor';
import { stringify } from 'viem';

const { RPC_URL, TRACES, ROWS, LAST_BLOCK } = process.env;
const all = (...names) => Object.fromEntries(names.map((name) => [name, true]));
const processor = new EvmBatchProcessor()
  .setRpcEndpoint({ url: RPC_URL })
  .setRpcDataIngestionSettings({
    preferTraceApi: TRACES === 'trace', useDebugApiForStateDiffs: TRACES === 'debug', headPollInterval: 1000,
  })
  .setFinalityConfirmation(LAST_BLOCK ? 0 : 100)
  .setBlockRange({ from: 1, to: LAST_BLOCK ? Number(LAST_BLOCK) : undefined })
  .setFields({
    transaction: all('value', 'status', 'gasUsed', 'type'),
    trace: all('error', 'callFrom', 'callTo', 'callValue', 'callInput', 'callGas', 'callResultGasUsed'),
  })
  .includeAllBlocks().addTransaction({}).addLog({}).addTrace({}).addStateDiff({});

const rows = [];
async function commit(baseHeight, write) {
  const firstReplaced = rows.findIndex((row) => row.height > baseHeight);
  if (firstReplaced >= 0) rows.length = firstReplaced;
  await write();
  writeFileSync(`${ROWS}.new`, stringify(rows));
  renameSync(`${ROWS}.new`, ROWS);
}

const database = {
  supportsHotBlocks: true,
  connect: async () => ({ height: -1, hash: '0x', top: [] }),
  transact: ({ prevHead }, handle) => commit(prevHead.height, () => handle(rows)),
  transactHot2: ({ baseHead, newBlocks }, handle) => commit(baseHead.height, () => handle(rows, 0, newBlocks.length)),
};

// Subsquid takes the state diffs of recent blocks from debug_ in any case. Those of trace_ give a new account's
// fields as added, even the empty ones. Both become the values before and after.
const orZero = (value) => (/^0x0*$/.test(value ?? '0x') ? '0x' : value);
const changesOf = (diffs) => diffs
  .map(({ transactionIndex, address, key, prev, next }) =>
    ({ transactionIndex, address, key, prev: orZero(prev), next: orZero(next) }))
  .filter(({ prev, next }) => prev !== next);

processor.run(database, async ({ blocks, store }) => {
  for (const { header, transactions, logs, traces, stateDiffs } of blocks) {
    const stateDiff = changesOf(stateDiffs);
    const items = { block: [{}], transaction: transactions, log: logs, trace: traces, stateDiff };
    for (const [kind, list] of Object.entries(items)) {
      for (const item of list) {
        const hash = transactions[item.transactionIndex]?.hash;
        store.push({ ...item, kind, height: header.height, block: header.hash, hash });
      }
    }
  }
});
