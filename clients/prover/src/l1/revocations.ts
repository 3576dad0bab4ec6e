import { Fatal } from '../base/errors.js';
import type { Contract } from './contracts.js';
import { isRevert } from './endpoints.js';

/** In this L1 block the contract took back all proofs and checkpoints above `kept`. */
export interface Revocation {
  kept: number;
  block: number;
}

/** Even the oldest state in the store is taken back. It ends the loops, and the prover starts anew. */
export class BaseRevoked extends Fatal {
  constructor(base: number) {
    super(`L1 has revoked the proof of checkpoint ${base}, and --data has no older state`);
  }
}

export async function revocationsOf(rollup: Contract): Promise<Revocation[]> {
  try {
    const [all] = await rollup.read('revocations');
    return all.map(([kept, block]) => ({ kept: Number(kept), block: Number(block) }));
  } catch (error) {
    // Older contracts lack the function.
    if (isRevert(error) && (await rollup.read('VERSION'))[0] < 4n) return [];
    throw error;
  }
}

/** Whether a checkpoint's number was taken back in an L1 block or after it. */
export function isRevoked(revocations: Revocation[], number: number, since: number): boolean {
  return revocations.some(({ kept, block }) => kept < number && block >= since);
}
