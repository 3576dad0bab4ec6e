import { ApiError, read, type Outcome } from './client.js';

// The longest change is the removal of a rollup, which waits for L1.
const timeoutMs = 3_600_000;
const repeatAfterMs = 1000;
const maxLosses = 3;

/** What the user is told where the answer is that of an earlier attempt. */
export const earlierNote = 'An earlier attempt had done this. Nothing was repeated, and this is its answer.';

interface Changed<T> {
  data: T;
  /** Whether an attempt before this call had done it. */
  isEarlier: boolean;
}

/** Sends the request with these additional headers. */
type Send<T> = (headers: Record<string, string>, signal: AbortSignal) => Promise<Outcome<T>>;

/** For a browser that forbids storage. */
const unanswered = new Map<string, string>();

/**
 * Makes a change through an operator API, and repeats it with its idempotency key while the answer is missing. A POST
 * keeps that key until it has an answer, also across a reload. The other methods are harmless to do twice.
 */
export async function sendChange<T>(method: string, url: string, send: Send<T>): Promise<Changed<T>> {
  const name = method === 'POST' ? `unanswered:${url}` : null;
  const earlier = name === null ? null : recall(name);
  const key = earlier ?? [...crypto.getRandomValues(new Uint32Array(4))].map((part) => part.toString(16)).join('-');
  remember(name, key);
  const outcome = await deliver(send, key);
  const { status, headers } = outcome.response;

  // These say nothing of an earlier attempt, and after a failure the gateway goes on where that one has ended.
  if (status !== 401 && status !== 429 && status < 500) {
    remember(name, null);
  }
  if (status === 422 && earlier !== null) {
    throw new ApiError(status, null, 'An earlier attempt with other values has arrived, and may have been done. '
      + 'This one was not. Look at the page before you try again.');
  }
  const data = await read(() => Promise.resolve(outcome));
  return { data, isEarlier: earlier !== null && headers.has('idempotent-replayed') };
}

async function deliver<T>(send: Send<T>, key: string): Promise<Outcome<T>> {
  const signal = AbortSignal.timeout(timeoutMs);
  for (let losses = 0; ; await new Promise((resolve) => setTimeout(resolve, repeatAfterMs))) {
    const outcome = await send({ 'idempotency-key': key }, signal).catch(() => null);

    // These statuses come from a proxy, which has no answer either.
    if (outcome === null || outcome.response.status === 502 || outcome.response.status === 504) {
      if (++losses === maxLosses) {
        throw new ApiError(0, null, 'No answer; it may have been done. Try again: it is not done twice.');
      }
    } else if (outcome.response.status !== 409 || !outcome.response.headers.has('retry-after')) {
      return outcome;
    }
  }
}

function recall(name: string): string | null {
  try {
    return unanswered.get(name) ?? localStorage.getItem(name);
  } catch {
    return null;
  }
}

function remember(name: string | null, key: string | null): void {
  if (name === null) {
    return;
  }
  unanswered.delete(name);
  try {
    if (key === null) {
      localStorage.removeItem(name);
    } else {
      localStorage.setItem(name, key);
    }
  } catch {
    if (key !== null) {
      unanswered.set(name, key);
    }
  }
}
