import { sendChange, type Changed } from './change.js';
import { read, type Outcome } from './client.js';
import { rooted } from '../root.js';
import { exactEther } from '../text.js';

/** How far a validator is on L1. */
export interface HostedValidator {
  validator: string;
  status: 'none' | 'queued' | 'active' | 'exiting';
  withdrawer: string;
  stakeWei: string;
  withdrawableAt: string | null;
  text: string;
  mustSign: boolean | null;
  exitCall: { to: string; data: string } | null;
  withdrawCall: { to: string; data: string } | null;
  /** Whether this key can have the node send that call; null where only an attempt tells. */
  canSend: boolean | null;
  warnings: string[];
}

export interface Payment {
  at: string;
  owner: string;
  validator: string;
  action: 'register' | 'exit' | 'withdraw' | 'reverted';
  transaction: string;
  paidWei: string;
  returnedWei: string;
}

/** What the validators of one API key have cost. */
export interface OwnerRecord {
  owner: string;
  maxEther: number | null;
  paidWei: string;
  returnedWei: string;
  payments: Payment[];
}

export interface Registration {
  keystore?: unknown;
  password?: string;
  withdrawer?: string;
  longestRest?: string;
}

/** What a user is asked before a stake is paid. */
export function stakeQuestion({ stakeWei }: { stakeWei: string }, withdrawer: string | undefined): string {
  return `Pay a stake of ${exactEther(stakeWei)}, and gas, for a new validator? `
    + `After its exit the stake goes to ${withdrawer ?? 'the payer'}.`;
}

export function exitQuestion(validator: string): string {
  return `Start the exit of ${validator}? This cannot be undone.`;
}

/** The operators' endpoints for validators, with a key that is kept for this visit only. */
export class Operator {
  constructor(private readonly key: string) {}

  validators = (signal: AbortSignal) => this.#ask<string[]>('validators', signal);

  payments = (signal: AbortSignal) => this.#ask<OwnerRecord[]>('validators/payments', signal);

  find = (address: string, signal: AbortSignal) => read((limit) => this.#ask<HostedValidator>(`validators/${address}`, limit), signal);

  /** Registration, exit and withdrawal wait for blocks of L1. */
  change = (path: string, registration?: Registration): Promise<Changed<HostedValidator>> => {
    const body = registration === undefined ? null : JSON.stringify(registration);
    return sendChange('POST', rooted(`/operator/v1/${path}`), (headers, signal) =>
      this.#ask<HostedValidator>(path, signal, { method: 'POST', body }, headers));
  };

  price = () => read((signal) => this.#ask<{ stakeWei: string }>('validators/price', signal));

  async #ask<T>(path: string, signal: AbortSignal, init: RequestInit = {}, more = {}): Promise<Outcome<T>> {
    const headers = { ...more, authorization: `Bearer ${this.key}`, 'content-type': 'application/json' };
    const response = await fetch(rooted(`/operator/v1/${path}`), { ...init, headers, signal });
    const answer = (await response.json()) as unknown;
    return response.ok ? { data: answer as T, response } : { error: answer, response };
  }
}
