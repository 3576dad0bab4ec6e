import { min } from '../base/bytes.js';
import { describe } from '../base/errors.js';
import { warn } from '../base/log.js';
import type { Verifier } from '../chain/verifier.js';
import type { Derivation } from '../derivation/derivation.js';
import { baseOf } from '../l1/ledger.js';
import type { View } from '../l1/watcher.js';
import type { Genesis } from '../rules/genesis.js';
import { explain, type Block, type Difference, type Header } from '../rules/header.js';
import type { Plan, Tip } from '../rules/plan.js';
import { admit } from './admission.js';
import { Allowance } from './allowance.js';
import { diagnose } from './diagnosis.js';
import type { Gateway } from './gateway.js';

export interface Dispute {
  number: number;
  block: Block;
  difference: Difference;
}

/** A block whose execution has begun. `prepared` never fails. */
interface Started {
  plan: Plan;
  prepared: Promise<void>;
}

/** After so many blocks it takes a new view of L1. */
const blocksPerStep = 256n;
/** Each has its witness in the heap. */
const mostStarted = 32;
const witnessWarningMs = 60_000;

/** Verifies one gateway's committed blocks, from the newest checkpoint of L1 that this gateway has too. */
export class Follower {
  /** The newest block up to which the prover agrees. */
  tip: Tip | undefined;
  dispute: Dispute | undefined;
  committed: Header | undefined;
  badWitnesses = 0;
  private warnedAt = -Infinity;
  private readonly allowance: Allowance;

  constructor(
    readonly gateway: Gateway, private readonly genesis: Genesis, private readonly verifier: Verifier,
    private readonly derivation: Pick<Derivation, 'progress' | 'tipOf'>, private readonly onChange: () => void,
  ) {
    this.allowance = new Allowance(genesis, verifier.blocks, gateway.server.name);
  }

  /** Says whether more blocks wait. It throws for as long as the prover disagrees. */
  async step(view: View): Promise<boolean> {
    const { blocks } = this.verifier;
    const { final } = blocks;
    try {
      return await this.follow(view);
    } catch (error) {
      // While it catches up, derivation overtakes this step and prunes what the step needs. No gateway is at fault,
      // and the next step begins at the new final block.
      if (!this.dispute && blocks.final > Math.max(final, Number(this.tip?.header.number ?? 0))) return true;
      throw error;
    }
  }

  private async follow(view: View): Promise<boolean> {
    this.allowance.observe(view.head, this.derivation.tipOf(baseOf(view.ledger).number));
    const committed = await this.gateway.header('committed');
    const tip = await this.align(view, committed);
    if (!this.dispute) await this.advance(view, tip, min(committed.number, tip.header.number + blocksPerStep));
    this.onChange();
    if (this.dispute) throw new Error(`disagreement at ${explain(this.dispute.block, this.dispute.difference)}`);
    return committed.number > tip.header.number + blocksPerStep;
  }

  /** Goes back if the gateway has replaced blocks, and forward if derivation from L1 is ahead. */
  private async align(view: View, committed: Header): Promise<Tip> {
    const has = async (hash: string, number: bigint): Promise<boolean> => {
      if (number >= committed.number) return hash === committed.hash;
      if (number + 1n === committed.number) return hash === committed.parentHash;
      return hash === (await this.gateway.header(number)).hash;
    };
    const base = baseOf(view.ledger).number;
    let tip = this.tip && await has(this.tip.header.hash, this.tip.header.number) ? this.tip : undefined;
    for (let number = this.derivation.progress(view).followed; number >= base; number--) {
      const derived = this.derivation.tipOf(number);
      if (!derived || (tip && derived.header.number <= tip.header.number)) break;
      if (await has(derived.header.hash, derived.header.number)) tip = derived;
    }
    if (!tip) throw new Error(`it lacks the proven checkpoint ${base}: it is behind, or on another chain`);
    const { dispute } = this;
    if (dispute && (tip !== this.tip || !await has(dispute.block.header.hash, BigInt(dispute.number)))) {
      this.dispute = undefined;
    }
    [this.tip, this.committed] = [tip, committed];
    return tip;
  }

  /** Blocks run in parallel, and count in order. What ends the reading counts only after all blocks before it. */
  private async advance(view: View, parent: Tip, last: bigint): Promise<void> {
    const queue: Started[] = [];
    let end: Dispute | Error | undefined;
    try {
      while (!this.dispute) {
        if (!end && parent.header.number < last && queue.length < Math.min(2 * this.verifier.pool.size, mostStarted)) {
          const next = await this.read(view, parent);
          if ('tip' in next) {
            queue.push({ plan: next, prepared: this.prepare(next) });
            parent = next.tip;
          } else {
            end = next;
          }
        } else if (queue.length > 0) {
          await this.conclude(queue.shift()!);
        } else {
          if (end instanceof Error) throw end;
          this.dispute = end;
          return;
        }
      }
    } finally {
      for (const { plan, prepared } of queue) await prepared.then(() => this.verifier.forget(plan));
    }
  }

  private async read(view: View, parent: Tip): Promise<Plan | Dispute | Error> {
    const number = parent.header.number + 1n;
    try {
      const block = await this.gateway.block(number);
      const result = admit(this.genesis, view, parent, block);
      if ('field' in result) return { number: Number(number), block, difference: result };
      this.allowance.require(result);
      return result;
    } catch (cause) {
      return new Error(`block ${number} cannot be judged`, { cause });
    }
  }

  private async prepare(plan: Plan): Promise<void> {
    const { header } = plan.block;
    try {
      if (this.verifier.isNew(plan)) await this.verifier.prepare(plan, await this.gateway.witness(header));
    } catch (error) {
      this.badWitnesses++;
      if (Date.now() < this.warnedAt + witnessWarningMs) return;
      this.warnedAt = Date.now();
      warn(`${this.gateway.server.name} has no good witness of block ${header.number}, `
        + `so it runs on the prover's own state: ${describe(error)}`);
    }
  }

  private async conclude({ plan, prepared }: Started): Promise<void> {
    await prepared;
    const { block } = plan;
    const mismatch = await this.verifier.verify(plan, this.gateway.server.name);
    if (mismatch) {
      const difference = await diagnose(this.gateway, block.header, mismatch);
      this.dispute = { number: Number(block.header.number), block, difference };
    } else {
      this.tip = plan.tip;
    }
    this.onChange();
  }
}
