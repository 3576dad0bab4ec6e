import { Pool } from '../base/pool.js';
import type { Mismatch } from '../evm/executor.js';
import type { Genesis } from '../rules/genesis.js';
import type { Plan } from '../rules/plan.js';
import { MissingPreimage } from '../state/trie.js';
import { termsOf, type BlockStore } from './block-store.js';
import type { Job, Outcome, Setup } from './worker.js';

/** The timeout allows for 0.02 Mgas/s, far below the slowest gas, and for a thread's start. */
const timeoutMsOf = ({ block }: Plan): number => 120_000 + Number(block.header.gasUsed) / 20;
const keyOf = (plan: Plan): string => `${plan.block.header.hash}/${termsOf(plan)}`;

/** Executes each block once, whether L1 or a gateway brings it first. */
export class Verifier {
  /** Of the blocks that have passed since the start. */
  readonly totals = { fromWitness: 0, fromState: 0, transactions: 0, gas: 0 };
  readonly pool: Pool<Job, Outcome>;
  private readonly early = new Map<string, Promise<Outcome>>();
  private readonly running = new Map<string, Promise<Mismatch | undefined>>();

  constructor({ chainId, vault }: Genesis, readonly blocks: BlockStore, workers: number) {
    const setup: Setup = { chainId, vault, folder: blocks.store.folder };
    this.pool = new Pool(new URL('worker.js', import.meta.url), workers, setup);
  }

  isNew(plan: Plan): boolean {
    return !this.early.has(keyOf(plan)) && !this.running.has(keyOf(plan)) && !this.blocks.has(plan);
  }

  /** Executes a block before its parent is verified, and throws for a bad witness. `verify` or `forget` must follow. */
  async prepare(plan: Plan, witness: string[]): Promise<void> {
    if (!this.isNew(plan)) return;
    const outcome = this.execute(plan, witness);
    this.early.set(keyOf(plan), outcome);
    const { lacking } = await outcome;
    if (lacking !== undefined) throw new MissingPreimage(lacking);
  }

  forget(plan: Plan): void {
    this.early.delete(keyOf(plan));
  }

  /** Stores the state of a block whose parent is verified, unless it has another result. */
  async verify(plan: Plan, gateway?: string): Promise<Mismatch | undefined> {
    if (this.blocks.has(plan)) return undefined;
    const key = keyOf(plan);
    if (!this.running.has(key)) {
      this.running.set(key, this.settle(plan, gateway).finally(() => this.running.delete(key)));
    }
    return this.running.get(key);
  }

  private async settle(plan: Plan, gateway?: string): Promise<Mismatch | undefined> {
    // The caller of `prepare` has its error. A witness can be the cause, so the block gets a run without one.
    const early = await this.early.get(keyOf(plan))?.catch(() => undefined);
    this.forget(plan);
    const { result, lacking } = early?.result ? early : await this.execute(plan, []);
    if (!result) throw new MissingPreimage(lacking!);
    if ('difference' in result) return result;
    this.blocks.add(plan, result, gateway);
    this.totals[lacking === undefined ? 'fromWitness' : 'fromState']++;
    this.totals.transactions += plan.block.transactions.length;
    this.totals.gas += Number(plan.block.header.gasUsed);
    return undefined;
  }

  private execute(plan: Plan, witness: string[]): Promise<Outcome> {
    const { tip, ...task } = plan;
    return this.pool.run({ task, witness }, timeoutMsOf(plan));
  }
}
