import { GatewayError } from './errors.js';

const requestTimeoutMs = 10_000;

/** The stream has a heartbeat each second, so this much silence means that it is dead. */
const silenceMs = 5_000;

/** Events come in bursts, and an address without an API key has 300 requests a second. */
const leastPauseMs = 25;

/** A gateway's Status API. */
export class Gateway {
  private readonly root: URL;

  /** `url` is the gateway's, or that of its JSON-RPC. An API key in it is not used, since this API needs none. */
  constructor(url: string | undefined) {
    if (url === undefined) {
      throw new TypeError('This transport has no URL, so name the gateway with the option url.');
    }
    const { protocol, host, pathname } = new URL(url);
    const path = pathname.replace(/(\/(rpc|ws)(\/[^/]+)?)?\/?$/, '');
    this.root = new URL(`${protocol.replace('ws', 'http')}//${host}${path}/api/v1/`);
  }

  /** Null if the gateway has no such resource. */
  async find<T>(path: string): Promise<T | null> {
    let response: Response;
    let document: unknown;
    try {
      response = await fetch(new URL(path, this.root), { signal: AbortSignal.timeout(requestTimeoutMs) });
      document = await response.json();
    } catch (cause) {
      throw new GatewayError(`The gateway at ${this.root.href} gives no answer to ${path}.`, { cause });
    }
    if (response.ok || response.status === 404) {
      return response.ok ? document as T : null;
    }
    const detail = (document as { detail?: string } | null)?.detail ?? `HTTP status ${response.status}`;
    throw new GatewayError(`The gateway refuses ${path}: ${detail}`);
  }

  async get<T>(path: string): Promise<T> {
    return await this.find<T>(path) ?? Promise.reject(new GatewayError(`The gateway has no ${path} at present.`));
  }

  /**
   * Runs a step at once, after each event that the query selects, and at least every five seconds, until it gives a
   * result or the signal aborts. The step reads the present state each time, so a stream that was cut leaves no gap.
   */
  async repeat<T>(query: string, signal: AbortSignal, step: () => Promise<T | null>): Promise<T | null> {
    let socket: WebSocket | undefined;
    let [heardAt, dueAt] = [0, 0];
    let wake = (): void => undefined;
    const ring = (): void => {
      dueAt = 0;
      wake();
    };
    signal.addEventListener('abort', ring);
    try {
      while (!signal.aborted) {
        if (Date.now() - heardAt >= silenceMs) {
          socket?.close();
          socket = new WebSocket(new URL(`events/ws?${query}`, this.root).href.replace('http', 'ws'));
          heardAt = Date.now();
          socket.addEventListener('open', ring);
          socket.addEventListener('message', ({ data }) => {
            heardAt = Date.now();
            if (!String(data).includes('"event":"heartbeat"')) ring();
          });
        }
        if (Date.now() >= dueAt) {
          dueAt = Date.now() + silenceMs;
          const result = await step();
          if (result !== null) return result;
          await new Promise((resolve) => setTimeout(resolve, leastPauseMs));
        } else {
          await new Promise<void>((resolve) => {
            const timer = setTimeout(resolve, Math.min(dueAt, heardAt + silenceMs) - Date.now());
            wake = () => {
              clearTimeout(timer);
              resolve();
            };
          });
        }
      }
      return null;
    } finally {
      signal.removeEventListener('abort', ring);
      socket?.close();
    }
  }

  /** Runs a step for each change until it returns true, or the returned function is called. */
  watch(
    query: string, step: (signal: AbortSignal) => Promise<boolean>, onError: ((error: Error) => void) | undefined,
  ): () => void {
    const stop = new AbortController();
    void this.repeat(query, stop.signal, async () => {
      try {
        return await step(stop.signal) || null;
      } catch (error) {
        if (!stop.signal.aborted) onError?.(error as Error);
        return null;
      }
    });
    return () => stop.abort();
  }
}
