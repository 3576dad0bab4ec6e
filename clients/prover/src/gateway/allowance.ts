import type { BlockStore } from '../chain/block-store.js';
import type { L1Block } from '../l1/endpoints.js';
import type { Genesis } from '../rules/genesis.js';
import type { Plan, Tip } from '../rules/plan.js';

const mostSlotsAhead = 4;
const mostBranches = 4;

/** Bounds what one gateway adds to the store. Its blocks have no signatures, so it can invent valid ones. */
export class Allowance {
  /** How far the clock of L1's head was ahead of this machine's, as that of a test chain can be. */
  private lead = { hash: '', ms: 0 };
  private base: Tip | undefined;

  constructor(
    private readonly genesis: Genesis, private readonly blocks: BlockStore, private readonly gateway: string,
  ) {}

  /** @param base The end of the newest checkpoint whose proof is final. */
  observe({ hash, time }: L1Block, base: Tip | undefined): void {
    if (hash !== this.lead.hash) this.lead = { hash, ms: Math.max(1000 * time - Date.now(), 0) };
    this.base = base ?? this.base;
  }

  /** Throws for a block that has to wait. */
  require(plan: Plan): void {
    if (this.blocks.has(plan)) return;
    const { base, genesis: { timing, maxChunksPerSlot } } = this;
    const { header, slot } = plan.tip;
    if (1000 * Number(header.timestamp) > Date.now() + this.lead.ms + mostSlotsAhead * timing.slot) {
      throw new Error(`it is more than ${mostSlotsAhead} slots ahead of the clock`);
    }
    // The store frees by height, so a branch that outgrows the proven chain would stay.
    if (!base || header.number - base.header.number > (slot - base.slot) * maxChunksPerSlot) {
      throw new Error('it cannot descend from the proven checkpoint');
    }
    if (this.blocks.broughtBy(this.gateway, Number(header.number)) >= mostBranches) {
      throw new Error(`the gateway has had ${mostBranches} other blocks of that number, so it waits for L1`);
    }
  }
}
