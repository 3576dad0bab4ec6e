// Makes blocks, and serves them like a gateway.
import assert from 'node:assert/strict';
import { toHex, type Hex } from '../dist/base/bytes.js';
import * as rlp from '../dist/base/rlp.js';
import type { Executor } from '../dist/evm/executor.js';
import { Gateway } from '../dist/gateway/gateway.js';
import type { Genesis } from '../dist/rules/genesis.js';
import { encodeHeader, sealed, type Block } from '../dist/rules/header.js';
import { derivedFields, type Tip } from '../dist/rules/plan.js';
import { State } from '../dist/state/state.js';
import { listRoot, type Preimages } from '../dist/state/trie.js';

export interface Served {
  block: Block;
  witness: Hex[];
  receipts?: Uint8Array[];
  /** Trie nodes of the state after it. */
  proof?: Hex[];
}

/** The first block of the next slot. `Kind` can be a state with a bug. */
export async function build(
  genesis: Genesis, executor: Executor, parent: Tip, transactions: Uint8Array[], preimages: Preimages, Kind = State,
) {
  const place = { slot: parent.slot + 1, index: 0 };
  const fields = derivedFields({ genesis, forks: [] }, parent.header, place);
  const chosen = { extraData: '0x', transactionsRoot: listRoot(transactions), gasUsed: fields.gasLimit };
  const header = { ...parent.header, ...fields, ...chosen };
  const witness: Hex[] = [];
  const receipts: Uint8Array[] = [];
  const state = new Kind(parent.header.stateRoot, (hash) => {
    const bytes = preimages(hash);
    witness.push(toHex(bytes));
    return bytes;
  });
  const task = { block: { header, transactions }, parent, isOsaka: true, gasLeft: Infinity };
  const results = await executor.execute(task, state, receipts);
  if ('field' in results) assert.fail(results.prover);
  const proof = [...witness, ...state.changes.added.map(([, bytes]) => toHex(bytes))];
  return { block: { header: sealed({ ...header, ...results }), transactions }, place, witness, receipts, proof };
}

/** @param chain From block 0. It may change between calls. */
export function gatewayOf(chain: Served[], reports: unknown[][] = []): Gateway {
  const answer = (method: string, params: unknown[]): unknown => {
    if (method === 'preconf_submitProverReport') return reports.push(params) > 0;
    const id = params.at(-1);
    const served = id === 'committed' ? chain.at(-1) : chain[Number(id)];
    const { block, witness, receipts, proof } = served ?? chain.find(({ block }) => block.header.hash === id)!;
    if (method === 'debug_executionWitness') return { state: witness, codes: [] };
    if (method === 'debug_getRawReceipts') return receipts?.map(toHex);
    if (method === 'eth_getProof') return { accountProof: proof, storageProof: [] };
    if (method === 'debug_getRawHeader') return toHex(encodeHeader(block.header));
    const transactions = block.transactions.map((raw) => rlp.isList(raw) ? raw : rlp.scalar(raw));
    return toHex(rlp.list([encodeHeader(block.header), rlp.list(transactions)]));
  };
  const call = <T>(method: string, ...params: unknown[]) => Promise.resolve(answer(method, params) as T);
  return new Gateway({ name: 'the gateway', call });
}
