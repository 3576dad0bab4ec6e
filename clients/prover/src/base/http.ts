const timeoutMs = 30_000;
const mostValues = 2 ** 19;

/** The longest block fits in hex. A block also runs without a witness, and logs also come in shorter ranges. */
const mostBytesOf = (method: string): number =>
  (['debug_executionWitness', 'eth_getLogs'].includes(method) ? 32 : 112) * 2 ** 20;

/** Three bytes of JSON can take 64 of the heap. Each value but the first follows a comma or an opening bracket. */
function hasTooManyValues(json: Buffer): boolean {
  let count = 0;
  for (const mark of Buffer.from(',[{')) {
    for (let at = json.indexOf(mark); at >= 0; at = json.indexOf(mark, at + 1)) if (++count > mostValues) return true;
  }
  return false;
}

/** A server that has answered, but not with a result. */
export class Refused extends Error {
  constructor(message: string, readonly status: number) {
    super(message);
  }
}

/** A server. Path, query and user of its URL can hold a key, so messages name only its origin. */
export class Server {
  readonly name: string;
  private readonly url: URL;
  private readonly headers: Record<string, string> = { accept: 'application/json', 'content-type': 'application/json' };

  constructor(url: string) {
    this.url = new URL(url);
    this.name = this.url.origin;
    if (this.url.username !== '' || this.url.password !== '') {
      const user = decodeURIComponent(`${this.url.username}:${this.url.password}`);
      this.headers.authorization = `Basic ${Buffer.from(user).toString('base64')}`;
      this.url.username = this.url.password = '';
    }
  }

  get(path: string, query: Record<string, string> = {}): Promise<Buffer> {
    const url = new URL(this.url);
    url.pathname = `${url.pathname.replace(/\/$/, '')}/${path}`;
    for (const [name, value] of Object.entries(query)) url.searchParams.append(name, value);
    return this.request(url, {}, path);
  }

  async getJson(path: string, query?: Record<string, string>): Promise<unknown> {
    return this.parse(await this.get(path, query), path);
  }

  /** A call of JSON-RPC. The caller checks the result's form. */
  async call<T>(method: string, ...params: unknown[]): Promise<T> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    const json = await this.request(this.url, { method: 'POST', body }, method);
    const answer = this.parse(json, method) as { result?: T; error?: { message?: string } } | null;
    if (answer?.result !== undefined && !answer.error) return answer.result;
    const words = typeof answer?.error?.message === 'string' ? answer.error.message.slice(0, 1000) : 'no result';
    throw new Refused(`${this.name} rejects ${method}: ${words}`, 200);
  }

  private parse(json: Buffer, what: string): unknown {
    if (hasTooManyValues(json)) throw new Refused(`${this.name} answers ${what} with over ${mostValues} values`, 200);
    return JSON.parse(json.toString());
  }

  private async request(url: URL, init: RequestInit, what: string): Promise<Buffer> {
    const mostBytes = mostBytesOf(what);
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(new Error(`${timeoutMs / 1000} s have passed`)), timeoutMs);
    const parts: Uint8Array[] = [];
    let response: Response;
    try {
      response = await fetch(url, { ...init, headers: this.headers, redirect: 'manual', signal: deadline.signal });
      let length = 0;
      for await (const part of (response.body ?? []) as AsyncIterable<Uint8Array>) {
        length += part.length;
        if (length > mostBytes) throw new Refused(`${this.name}'s answer to ${what} exceeds ${mostBytes} bytes`, 200);
        if (parts.push(part) > mostValues) throw new Error(`the answer comes in over ${mostValues} pieces`);
      }
    } catch (cause) {
      throw cause instanceof Refused ? cause : new Error(`${this.name} does not answer ${what}`, { cause });
    } finally {
      clearTimeout(timer);
    }
    const body = Buffer.concat(parts);
    if (response.ok) return body;
    const words = body.toString('utf8', 0, 200);
    throw new Refused(`${this.name} answers ${what} with HTTP ${response.status} ${words}`, response.status);
  }
}
