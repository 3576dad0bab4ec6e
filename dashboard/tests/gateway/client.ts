import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { launch } from '../browser/browser.js';

/**
 * Runs the client of clients/verify in a page of another origin, as a shop would. The chain is in PRECONF_URL,
 * PRECONF_L1 and ROLLUP, and a funded account in KEY. Exit code 0 where all works.
 */
const { PRECONF_URL: url, PRECONF_L1: l1, ROLLUP: rollup, KEY: key } = process.env;
const resolveDir = fileURLToPath(new URL('../../../clients/verify/', import.meta.url));
const contents = `
  import { createPublicClient, createWalletClient, http } from 'viem';
  import { privateKeyToAccount } from 'viem/accounts';
  import { preconfActions, verified } from './src/client/index.ts';

  globalThis.pay = async ({ url, l1, rollup, key }) => {
    const [account, to] = [privateKeyToAccount(key), '0x' + 'b0'.repeat(20)];
    const client = createWalletClient({ account, transport: http(url + '/rpc') })
      .extend(preconfActions({ l1, rollup }));
    const hash = await client.sendTransaction({ chain: null, to, value: 7n });
    const { succeeded } = await client.waitForStatus({ hash, status: 'locked', verify: true });
    const reader = createPublicClient({ transport: verified(http(url + '/rpc'), { l1, rollup, maxAge: 600 }) });
    return [succeeded, Number(await reader.getBalance({ address: to }))];
  };`;
const esbuild = createRequire(resolveDir)('esbuild') as
  { build: (options: object) => Promise<{ outputFiles: { text: string }[] }> };
const { outputFiles } =
  await esbuild.build({ stdin: { contents, resolveDir }, bundle: true, platform: 'browser', write: false });

// The L1 of the tests allows no page of another origin, so the shop passes those requests on.
const shop = createServer((request, response) => void (async () => {
  const headers = { 'content-type': 'application/json' };
  response.setHeader('content-type', 'text/html').end(request.method === 'GET'
    ? '<title>shop</title>'
    : await (await fetch(l1!, { method: 'POST', headers, body: await text(request) })).text());
})());
await once(shop.listen(0, '127.0.0.1'), 'listening');
const browser = await launch();
try {
  const page = await browser.newPage();
  let events = 0;
  page.on('websocket', (socket) => socket.on('framereceived', () => events++));
  await page.goto(`http://127.0.0.1:${(shop.address() as AddressInfo).port}/`);
  await page.addScriptTag({ content: outputFiles[0]!.text });
  assert.deepEqual(await page.evaluate(`pay(${JSON.stringify({ url, l1: '/l1', rollup, key })})`), [true, 7]);
  assert.ok(events > 0, 'The page got nothing from the stream of events.');
} finally {
  await browser.close();
  shop.close();
}
