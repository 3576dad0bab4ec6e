const timeoutMs = 30_000;
const mostBytes = 256 * 2 ** 20;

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

  /** A call of JSON-RPC. The caller checks the result's form. */
  async call<T>(method: string, ...params: unknown[]): Promise<T> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    const text = (await this.request(this.url, { method: 'POST', body }, method)).toString();
    const answer = JSON.parse(text) as { result?: T; error?: { message?: string } } | null;
    if (answer?.result !== undefined && !answer.error) return answer.result;
    throw new Refused(`${this.name} rejects ${method}: ${answer?.error?.message ?? 'no result'}`, 200);
  }

  private async request(url: URL, init: RequestInit, what: string): Promise<Buffer> {
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(new Error(`${timeoutMs / 1000} s have passed`)), timeoutMs);
    const parts: Uint8Array[] = [];
    let response: Response;
    try {
      response = await fetch(url, { ...init, headers: this.headers, redirect: 'manual', signal: deadline.signal });
      let length = 0;
      for await (const part of (response.body ?? []) as AsyncIterable<Uint8Array>) {
        length += part.length;
        if (length > mostBytes) throw new Error(`the answer exceeds ${mostBytes} bytes`);
        parts.push(part);
      }
    } catch (cause) {
      throw new Error(`${this.name} does not answer ${what}`, { cause });
    } finally {
      clearTimeout(timer);
    }
    const body = Buffer.concat(parts);
    if (response.ok) return body;
    const words = body.toString('utf8', 0, 200);
    throw new Refused(`${this.name} answers ${what} with HTTP ${response.status} ${words}`, response.status);
  }
}
