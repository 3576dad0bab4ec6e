import createClient from 'openapi-fetch';
import type { paths } from './schema.js';
import type { Problem } from './types.js';
import { rooted } from '../root.js';

const timeoutMs = 10_000;

/** The status API as its OpenAPI document has it: paths, parameters and answers are what was generated from it. */
export const api = createClient<paths>({ baseUrl: rooted(''), headers: { accept: 'application/json' } });

/** A refusal of the gateway, or no answer at all (status 0). */
export class ApiError extends Error {
  constructor(readonly status: number, readonly problem: Problem | null, message: string) {
    super(message);
    this.name = 'ApiError';
  }
}

/** What a call of the API comes to. */
export interface Outcome<T> {
  data?: T | undefined;
  error?: unknown;
  response: Response;
}

/** A call of the API that ends when the signal says so. */
export type Call<T> = (signal: AbortSignal) => Promise<Outcome<T>>;

/** Waits a limited time for an answer. The signal then ends the request, if that can be ended. */
export function within<T>(who: string, ask: (signal: AbortSignal) => Promise<T>, limitMs = timeoutMs): Promise<T> {
  const abort = new AbortController();
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new ApiError(0, null, `The ${who} did not answer within ${limitMs / 1000} s.`));
      abort.abort();
    }, limitMs);
    void Promise.resolve(abort.signal).then(ask).then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** A request to the gateway, with its time limit. */
export function reach<T>(request: (signal: AbortSignal) => Promise<T>, limitMs?: number): Promise<T> {
  return within('gateway', (signal) => request(signal).catch(() => {
    throw new ApiError(0, null, 'The gateway cannot be reached.');
  }), limitMs);
}

/** Makes a call, and throws its refusal. */
export async function read<T>(call: Call<T>): Promise<T> {
  const outcome = await reach(call);
  if (!outcome.response.ok || outcome.data === undefined) {
    throw refusalOf(outcome.response, outcome.error);
  }
  return outcome.data;
}

function refusalOf(response: Response, error: unknown): ApiError {
  const problem = typeof error === 'object' && error !== null ? (error as Problem) : null;

  // The gateway's own words for a 401 are for programs, and explain a header.
  const words = response.status === 401 ? 'The gateway does not accept this key. It is mistyped, revoked or expired.'
    : problem?.detail ?? problem?.title ?? `The gateway answered ${response.status}.`;
  return new ApiError(response.status, problem, words);
}
