import { isAddress, isHash, type Address, type Hex } from 'viem';
import type { Network } from '../api/types.js';
import { attempt } from '../chain/decoding.js';

/** The stages of each kind in order. A transfer can also be `failed`, or `replaced` by its wallet. */
export const stages = {
  deposit: ['asked', 'sent', 'queued', 'arrived'],
  withdrawal: ['asked', 'sent', 'started', 'provable', 'delayed', 'payable', 'refused', 'paid'],
} as const;

export type Stage = (typeof stages)[keyof typeof stages][number] | 'failed' | 'replaced';

/** A deposit or withdrawal as it was last seen. The chains decide its stage; no transaction is built from it. */
export interface Transfer {
  kind: keyof typeof stages;
  /** Its first transaction: a deposit's on L1, a withdrawal's on L2. At the stage `asked` it is a random id. */
  hash: Hex;
  /** Unix milliseconds. */
  at: number;
  to: Address;
  wei: string;
  /** The amount with its symbol, if it moves tokens. */
  tokens?: string;
  stage: Stage;
  /** What happened or comes next, in words. */
  note: string;
  /** The first transaction's sender and nonce, which show whether the wallet replaced it. */
  origin: { from: Address; nonce: number } | null;
  /** At the stage `asked`: how to find the transaction that the wallet may send. */
  prompt?: Prompt;
  /** A deposit's transaction on L2. */
  arrival: Hex | null;
  /** A proof or payment that was sent to L1, and that the gateway does not show yet. */
  pending: { hash: Hex; at: number; withdrawal: Hex; stage: 'provable' | 'payable' } | null;
  /** Why the last proof or payment must be sent again. */
  setback: string | null;
}

/** What the wallet was asked to send. */
export interface Prompt {
  from: Address;
  /** The account's next nonce at that time. */
  nonce: number;
  /** The contract that is called, and that logs the transfer. */
  contract: Address;
  /** Wei, or the token's smallest units. */
  amount: string;
  /** The first block that is still to be searched. */
  fromBlock: number;
}

/** `tokens` of the withdrawal with which L2 opens the token bridge on L1. */
export const opening = 'no funds, to open the token bridge';

export function isFinished({ stage }: Transfer): boolean {
  return ['arrived', 'paid', 'failed', 'replaced'].includes(stage);
}

export function newTransfer(kind: Transfer['kind'], hash: Hex, to: Address, wei: bigint, at: number): Transfer {
  const note = `Waiting for ${kind === 'deposit' ? 'L1' : 'L2'} to include it.`;
  const unknown = { origin: null, arrival: null, pending: null, setback: null };
  return { kind, hash, at, to, wei: String(wei), stage: 'sent', note, ...unknown };
}

/** This browser's transfers on one rollup. Each has its own key, so that two tabs do not overwrite each other's. */
export class Transfers {
  readonly #prefix: string;

  /** Transfers that the storage did not take; they last until the page is left. */
  readonly #unsaved = new Map<Hex, Transfer>();

  /** `storage` is null where the browser forbids it. */
  constructor(network: Network, private readonly storage: Storage | null) {
    this.#prefix = `bridge:${network.l1ChainId}:${network.rollup}:${Date.parse(network.timing.genesis)}:`;
  }

  get isDurable(): boolean {
    return this.storage !== null && this.#unsaved.size === 0;
  }

  /** Newest first. */
  all(): Transfer[] {
    const keys = Array.from({ length: this.storage?.length ?? 0 }, (_, index) => this.storage?.key(index) ?? '');
    const stored = keys.filter((key) => key.startsWith(this.#prefix)).map((key) => key.slice(this.#prefix.length));
    const hashes = new Set([...stored, ...this.#unsaved.keys()]);
    return [...hashes].flatMap((hash) => this.find(hash as Hex) ?? []).sort((left, right) => right.at - left.at);
  }

  find(hash: Hex): Transfer | null {
    const stored = () => attempt(() => checked(JSON.parse(this.storage!.getItem(this.#prefix + hash)!) as Transfer));
    return this.#unsaved.get(hash) ?? stored();
  }

  save(transfer: Transfer): void {
    try {
      this.storage!.setItem(this.#prefix + transfer.hash, JSON.stringify(transfer));
      this.#unsaved.delete(transfer.hash);
    } catch {
      // The storage is forbidden or full; the page says so.
      this.#unsaved.set(transfer.hash, transfer);
    }
  }

  /** Changes some fields of the present record, which another tab or action may have changed meanwhile. */
  update(hash: Hex, change: Partial<Transfer>): void {
    const present = this.find(hash);
    if (present !== null) {
      this.save({ ...present, ...change });
    }
  }

  remove(hash: Hex): void {
    this.#unsaved.delete(hash);
    this.storage?.removeItem(this.#prefix + hash);
  }
}

function checked(transfer: Transfer): Transfer | null {
  const { kind, hash, at, to, wei, stage, note, origin, arrival, pending, prompt } = transfer;
  const isWhole = [...stages[kind], 'failed', 'replaced'].includes(stage) && isHash(hash) && isAddress(to)
    && new Date(at).getTime() === at && /^\d+$/.test(wei) && typeof note === 'string'
    && (origin === null || isAddress(origin.from)) && (arrival === null || isHash(arrival))
    && (pending === null || isHash(pending.hash))
    && (stage === 'asked') === (prompt !== undefined && isAddress(prompt.from) && isAddress(prompt.contract));
  return isWhole ? transfer : null;
}
