// When a prover objects and vetoes. All times are L1's, in seconds.
import { isVerdict, type Stop } from '../derivation/derivation.js';

export interface Clock {
  now: number;
  slot: number;
  challengePeriod: number;
}

export interface AcceptedProof {
  from: number;
  payableAt: number;
  isUnanimous: boolean;
}

const retrySeconds = 600;

export function objects(stop: Stop, postedAt: number, { now, slot, challengePeriod }: Clock): boolean {
  const longWait = 0.9 * challengePeriod;
  switch (stop.kind) {
    case 'diverged':
      return true;
    case 'unreadable':
      return now >= postedAt + 8 * slot;
    case 'unavailable':
    case 'unmended':
      // One failed request after a restart is no reason, nor is a failure from before an outage.
      return stop.triedAt >= postedAt + longWait && stop.triedAt - stop.since >= Math.min(retrySeconds, longWait);
    default:
      return false;
  }
}

/** @param proof The one that covers the checkpoint, or a later one. */
export function vetoes(stop: Stop, proof: AcceptedProof, { now, challengePeriod }: Clock): boolean {
  if (now >= proof.payableAt) return false;
  if (isVerdict(stop)) return true;
  if (proof.isUnanimous || (stop.kind === 'unavailable' && proof.from > stop.entry.number)) return false;
  const knownAt = stop.kind === 'unexecuted' ? now : stop.triedAt;
  return knownAt >= proof.payableAt - challengePeriod / 10 && stop.triedAt - stop.since >= retrySeconds;
}
