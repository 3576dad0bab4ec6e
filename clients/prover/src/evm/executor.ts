import { toHex, type Hex } from '../base/bytes.js';
import { decodeDeposit, isDeposit } from '../rules/deposits.js';
import type { Genesis } from '../rules/genesis.js';
import { firstDifference, type Difference, type Fields } from '../rules/header.js';
import { excess, type Plan } from '../rules/plan.js';
import { State, type Touched } from '../state/state.js';
import { listRoot, type Changes, type Preimages } from '../state/trie.js';
import { runCheat } from './cheats.js';
import { Machine } from './machine.js';
import { encodeReceipt } from './receipts.js';

/** A block with another result, and what helps to find the cause. */
export interface Mismatch {
  difference: Difference;
  /** The prover's, as far as it has executed. */
  receipts: Uint8Array[];
  touched: Touched[];
}

export interface Results {
  gasUsed: bigint;
  receiptsRoot: Hex;
  logsBloom: Hex;
  stateRoot: Hex;
}

export type Task = Omit<Plan, 'tip'>;

/** Executes one block at a time. */
export class Executor {
  private readonly machines = new Map<boolean, Machine>();

  constructor(private readonly chain: Pick<Genesis, 'chainId' | 'vault'>) {}

  async verify(task: Task, preimages: Preimages): Promise<Changes | Mismatch> {
    const state = new State(task.parent.header.stateRoot, preimages);
    const receipts: Uint8Array[] = [];
    const results = await this.execute(task, state, receipts);
    const difference = 'field' in results ? results : firstDifference<Fields>(task.block.header, results);
    if (!difference) return state.changes;
    return { difference, receipts, touched: difference.field === 'stateRoot' ? state.touched() : [] };
  }

  /** It stops at a transaction that cannot be in the block, or once the header's `gasUsed` is exceeded. */
  async execute(task: Task, state: State, receipts: Uint8Array[] = []): Promise<Results | Difference> {
    const { header, transactions } = task.block;
    const machine = this.machines.get(task.isOsaka) ?? new Machine(this.chain.chainId, task.isOsaka);
    // An exception leaves the machine in the middle of a call, so it is kept only after a whole block.
    this.machines.delete(task.isOsaka);
    machine.begin(state, header, task.parent.hashes);
    await machine.runSystemCalls();
    const bloom = new Uint8Array(256);
    let [gasUsed, signedGas] = [0n, 0];
    for (const [transaction, raw] of transactions.entries()) {
      const gasLeft = header.gasLimit - gasUsed;
      let effect = isDeposit(raw)
        ? await machine.runDeposit(decodeDeposit(raw), gasLeft)
        : await machine.runSigned(raw, gasLeft);
      if (typeof effect === 'string') {
        return { field: 'validity', chain: 'valid', prover: `invalid (${effect})`, transaction };
      }
      if (!isDeposit(raw)) {
        signedGas += Number(effect.gasUsed);
        if (this.chain.vault !== undefined) state.credit(this.chain.vault, effect.gasUsed * header.baseFeePerGas);
      }
      state.endTransaction(transaction);
      if (effect.cheat) {
        effect = await runCheat(effect, state, machine, gasLeft);
        state.endTransaction(transaction);
      }
      gasUsed += effect.gasUsed;
      receipts.push(encodeReceipt(effect, gasUsed));
      if (gasUsed > header.gasUsed) {
        return { field: 'gasUsed', chain: `${header.gasUsed}`, prover: `at least ${gasUsed}` };
      }
      if (effect.logs.length > 0) effect.bloom.forEach((bits, at) => bloom[at]! |= bits);
    }
    this.machines.set(task.isOsaka, machine);
    return excess('gas of the signed transactions', signedGas, task.gasLeft)
      ?? { gasUsed, receiptsRoot: listRoot(receipts), logsBloom: toHex(bloom), stateRoot: state.commit() };
  }
}
