// Real programs on loopback.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../../..', import.meta.url));
export const password = 'a password for tests';
/** The first account of anvil. */
export const payerKey = '0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80';

export async function until(what: () => string, holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + 600_000; !await holds(); await setTimeout(500)) {
    assert.ok(Date.now() < deadline, `ten minutes have passed without ${what()}`);
  }
}

export function launch(t: TestContext, program: string, ...args: string[]) {
  const env = { ...process.env, PRECONF_KEY_PASSWORD: password, PRECONF_L1_KEY: payerKey };
  const child = spawn(program, args, { env });
  let [output, isClosed] = ['', false];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => output += String(part));
  const ended = once(child, 'close').then(() => {
    isClosed = true;
    return child.exitCode;
  });
  const kill = (signal: NodeJS.Signals = 'SIGKILL') => {
    child.kill(signal);
    return ended;
  };
  t.after(() => kill());
  /** Waits for a text, and gives its first group. */
  const says = async (pattern: RegExp): Promise<string> => {
    await until(() => `${pattern} in:\n${output}`, () => isClosed || pattern.test(output));
    assert.match(output, pattern);
    return pattern.exec(output)![1] ?? '';
  };
  return { ended, kill, says, output: () => output };
}

export async function startAnvil(t: TestContext, ...args: string[]): Promise<string> {
  const name = `anvil-linux-${process.arch === 'x64' ? 'amd64' : process.arch}`;
  const anvil = launch(t, join(root, 'contracts/node_modules/@foundry-rs', name, 'bin/anvil'), '--port', '0', ...args);
  return `http://${await anvil.says(/Listening on (\S+)\n/)}`;
}

/** A server that answers with bytes or JSON, and with 404 if there is no answer. */
export async function serve(t: TestContext, answer: (body: string, request: IncomingMessage) => unknown) {
  const server = createServer((request, response) => void text(request)
    .then(async (body) => {
      const result = await answer(body, request);
      response.statusCode = result === undefined ? 404 : 200;
      response.end(Buffer.isBuffer(result) ? result : JSON.stringify(result));
    })
    .catch((error: unknown) => response.writeHead(500).end(String(error))));
  // It shares the test's thread, so after a long step its idle timer would close a connection that is in use again.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
