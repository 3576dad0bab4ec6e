import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

export interface Call {
  id: number;
  method: string;
  params: unknown[];
}

/** Serves JSON on loopback until the test ends, and no WebSocket. An answer of undefined is status 404. */
export async function serve(t: TestContext, answer: (path: string, call?: Call) => unknown): Promise<string> {
  const server = createServer((request, response) => void (async () => {
    const body = await text(request);
    const document = await answer(request.url!, body === '' ? undefined : JSON.parse(body) as Call);
    response.writeHead(document === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(document ?? {}));
  })().catch(() => response.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
