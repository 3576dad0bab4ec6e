import type { Address, Hash, Hex } from 'viem';

export type { Hash };

/** From the weakest to the strongest. */
export type Status = 'pending' | 'stored' | 'ordered' | 'preconfirmed' | 'proposed' | 'attested' | 'committed'
  | 'locked' | 'checkpointed' | 'proven' | 'finalized';

/** What a client trusts in place of the gateway. */
export interface Anchor {
  /** The URL of L1's JSON-RPC. */
  l1: string;
  /** The rollup's contract there. */
  rollup: Address;
}

export interface BrokenPromise {
  /** The status that the transaction had. */
  lost: Status;
  reason: { code: string; message: string };
  /** In RFC 3339. */
  at: string;
  /** Whether the transaction has that status again. It may be in another block then, with another result. */
  hasRecovered: boolean;
}

/** What the gateway says of a transaction. */
export interface TransactionStatus {
  hash: Hash;
  status: Status | 'dropped';
  /** Null until its block is sealed. */
  blockNumber: bigint | null;
  /** Null until it has run. */
  succeeded: boolean | null;
  /** Whether a veto stands on L1, or the provers dispute its block. Either can take back what is not finalized. */
  isUnderVeto: boolean;
  /** Why it was dropped; null unless it is. */
  dropped: string | null;
  /** Whether a promise is broken now. */
  isBroken: boolean;
  /** Every promise that was ever broken, oldest first. */
  broken: BrokenPromise[];
}

/** What a proof shows. It has nothing that only the gateway says. */
export interface VerifiedReceipt {
  hash: Hash;
  /** The highest status that was checked. It can be above the one that was asked for. */
  status: Status;
  /** False only with `allowRevert`. */
  succeeded: boolean;
  logs: { address: Address; topics: [Hex, ...Hex[]] | []; data: Hex }[];
  /** This and the next three are null if the proof lacks the transaction's bytes, as that of `committed` does. */
  from: Address | null;
  /** In lower case. Null also for a creation. */
  to: Address | null;
  /** In wei. */
  value: bigint | null;
  input: Hex | null;
}
