import { sendChange } from '../api/change.js';
import { ApiError, read, type Outcome } from '../api/client.js';
import { rooted } from '../root.js';

export interface Rollup {
  name: string;
  state: 'creating' | 'starting' | 'running' | 'stuck' | 'failed';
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
