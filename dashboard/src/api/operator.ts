import { sendChange } from './change.js';
import { ApiError, read, type Outcome } from './client.js';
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
  /** Of a registration: its stake is charged, although no receipt was seen. */
  isPending?: boolean;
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
  withdrawer?: string | undefined;
}

const withdrawn = 'has left, and its stake is withdrawn';

/** The change that this key can make now; null for none. */
export function stepOf({ status, withdrawableAt, canSend }: HostedValidator): 'exit' | 'withdraw' | null {
  const isOut = withdrawableAt !== null && Date.parse(withdrawableAt) <= Date.now();
  return canSend === false ? null : status === 'active' ? 'exit' : isOut ? 'withdraw' : null;
}

export function exitQuestion(validator: string): string {
  return `Start the exit of ${validator}? This cannot be undone.`;
}

/** The key of a request, and what it may do. */
export interface Me {
  key: { scopes: string[] };
  canRegister: boolean;
}

export interface Rollup {
  name: string;
  state: 'creating' | 'starting' | 'running' | 'stuck' | 'stopped' | 'failed';
  rollup: string | null;
  chainId: number | null;
  reason: string | null;
  progress: { step: number; steps: number; text: string } | null;
  urls: Record<string, string>;
  warnings: string[];
  role: 'founder' | 'member' | 'follower';
  validators: { address: string; text: string }[];
}

export interface Secret {
  id: string;
  secret: string;
}

/** A host or one of its rollups. The key stays in this object, and is sent in a header only. */
export class Api {
  readonly #key: string;

  /** `onEarlier` is called where a change gets the answer of an earlier attempt. */
  constructor(key: string, private readonly onEarlier: () => void, readonly base = rooted('')) {
    this.#key = key;
  }

  /** The same key at one rollup of a host. A node with a single rollup has the empty name. */
  of(name: string): Api {
    return new Api(this.#key, this.onEarlier, name === '' ? this.base : `${this.base}/${encodeURIComponent(name)}`);
  }

  get<T>(path: string): Promise<T> {
    return read((signal) => this.#fetch<T>('GET', path, undefined, signal));
  }

  /** Null where this key may not read it, or this process does not have it. */
  async find<T>(path: string): Promise<T | null> {
    try {
      return await this.get<T>(path);
    } catch (error) {
      if (error instanceof ApiError && [401, 403, 404].includes(error.status)) {
        return null;
      }
      throw error;
    }
  }

  /** A change may wait for blocks of L1. */
  async send<T>(method: 'POST' | 'PUT' | 'PATCH' | 'DELETE', path: string, body?: object): Promise<T> {
    const { data, isEarlier } = await sendChange(
      method, `${this.base}/${path}`, (headers, signal) => this.#fetch<T>(method, path, body, signal, headers));
    if (isEarlier) {
      this.onEarlier();
    }
    return data;
  }

  async #fetch<T>(method: string, path: string, body: unknown, signal: AbortSignal, more = {}): Promise<Outcome<T>> {
    // The status API is open, and would count the console's polls as the key's usage.
    const key = path.startsWith('api/') ? {} : { authorization: `Bearer ${this.#key}` };
    const response = await fetch(`${this.base}/${path}`, {
      method,
      signal,
      cache: 'no-store',
      headers: { ...more, ...key, 'content-type': 'application/json' },
      body: body === undefined ? null : body instanceof Blob ? body : JSON.stringify(body),
    });
    const type = response.headers.get('content-type') ?? '';
    const answer: unknown =
      await (type.includes('json') ? response.json() : type.includes('gzip') ? response.blob() : response.text());
    return response.ok ? { data: answer as T, response } : { error: answer, response };
  }
}

/** Each validator is a call to L1, where a status changes once in an epoch. */
const statusLifeMs = 30_000;

/** The validators that a key sees, and what they have cost. */
export class Validators {
  readonly #known = new Map<string, { at: number; validator: HostedValidator }>();

  constructor(private readonly api: Api) {}

  async read(): Promise<{ all: HostedValidator[]; owners: OwnerRecord[] }> {
    const all: HostedValidator[] = [];
    for (const address of await this.api.get<string[]>('operator/v1/validators')) {
      if (Date.now() - (this.#known.get(address)?.at ?? 0) > statusLifeMs) {
        this.#remember(await this.api.get<HostedValidator>(`operator/v1/validators/${address}`));
      }
      all.push(this.#known.get(address)!.validator);
    }
    const owners = await this.api.get<OwnerRecord[]>('operator/v1/validators/payments');

    // The contract forgets a validator with its stake, so only the payments tell it from one that never had any.
    const paid = owners.flatMap(({ payments }) => payments)
      .filter(({ action, isPending }) => action !== 'reverted' && isPending !== true);
    all.filter(({ status, validator }) => status === 'none' && paid.some((one) => one.validator === validator))
      .forEach((one) => (one.text = withdrawn));
    return { all, owners };
  }

  async register(registration: Registration): Promise<HostedValidator> {
    return this.#remember(await this.api.send('POST', 'operator/v1/validators', registration));
  }

  async change(address: string, action: 'exit' | 'withdraw'): Promise<HostedValidator> {
    const changed = await this.api.send<HostedValidator>('POST', `operator/v1/validators/${address}/${action}`);
    return this.#remember(changed.status === 'none' ? { ...changed, text: withdrawn } : changed);
  }

  /** What a user is asked before a stake is paid. */
  async stakeQuestion(withdrawer: string | undefined): Promise<string> {
    const { stakeWei } = await this.api.get<{ stakeWei: string }>('operator/v1/validators/price');
    return `Pay a stake of ${exactEther(stakeWei)}, and gas, for a new validator? `
      + `After its exit the stake goes to ${withdrawer ?? 'the payer'}.`;
  }

  /** A list that is shown has the same object, and so changes with it. */
  #remember(news: HostedValidator): HostedValidator {
    const validator = Object.assign(this.#known.get(news.validator)?.validator ?? {}, news);
    this.#known.set(news.validator, { at: Date.now(), validator });
    return validator;
  }
}
