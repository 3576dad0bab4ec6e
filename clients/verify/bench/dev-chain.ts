// Times the development chain beside anvil's start: dev-chain.ts PROGRAM [TESTS.dll]. ./bench.sh dev runs it.
// Without the tests it is the short form, which has one round and no goals.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { arch, loadavg } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createWalletClient, http } from 'viem';
import { startChain } from '../src/testing.js';

const [program = '', tests] = process.argv.slice(2);
const rounds = tests ? 5 : 1;
const anvil = fileURLToPath(new URL(
  `../../../contracts/node_modules/@foundry-rs/anvil-linux-${arch().replace('x64', 'amd64')}/bin/anvil`,
  import.meta.url));
const samples = new Map<string, number[]>();

/** A test takes this long, and the program prepares its next node meanwhile. */
const test = () => sleep(2000);

async function time<T>(step: string, work: () => Promise<T>): Promise<T> {
  const begun = performance.now();
  const result = await work();
  samples.set(step, [...samples.get(step) ?? [], (performance.now() - begun) / 1000]);
  return result;
}

for (let round = 0; round < rounds; round++) {
  const child = await time('start of anvil', async () => {
    const started = spawn(anvil, ['--host', '127.0.0.1', '--port', '0'], { timeout: 60_000 });
    for await (const line of createInterface(started.stdout)) {
      const [, address] = /^Listening on (.*)/.exec(line) ?? [];
      if (!address) continue;
      const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_chainId' });
      await fetch(`http://${address}`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
      return started;
    }
    throw new Error('anvil has not started');
  });
  child.kill();
  await once(child, 'exit');
}

const start = () => startChain({ command: program.endsWith('.dll') ? ['dotnet', program] : [program] });
const first = await time('first chain', start);
await first.stop();
for (let round = 0; round < rounds; round++) {
  await test();
  const chain = await time('further chain', start);
  await (await time('further chain, right after another', start)).stop();
  await test();
  const saved = await time('snapshot', chain.snapshot);
  const client = createWalletClient({ account: chain.accounts[0]!, chain, transport: http() });
  const hash = await client.sendTransaction({ to: client.account.address });
  await time('advance to proven', () => chain.advanceTo(hash, 'proven'));
  await time('31 days', () => chain.increaseTime({ days: 31 }));
  await time('revert', () => chain.revert(saved));
  await test();
  const again = await chain.snapshot();
  await time('revert, right after its snapshot', () => chain.revert(again));
  await chain.stop();
}

if (tests) {
  await test();
  await time('five xunit tests', () => promisify(execFile)('dotnet', [tests], { timeout: 600_000 }));
}

const median = (step: string) => samples.get(step)!.toSorted((a, b) => a - b)[samples.get(step)!.length >> 1]!;
const peer = median('start of anvil');
console.log(`${'step'.padEnd(36)}seconds  times anvil's start (load ${loadavg()[0]!.toFixed(1)})`);
for (const step of samples.keys()) {
  console.log(`${step.padEnd(36)}${median(step).toFixed(3).padStart(7)}  ${(median(step) / peer).toFixed(1)}`);
}

if (tests && first.log.length > 0) {
  console.error(`error: Missed: a healthy test prints nothing. The program has printed:\n${first.log.join('\n')}`);
  process.exitCode = 1;
}

const goals = tests ? { 'further chain': 3 * peer, revert: 3 * peer, 'five xunit tests': 8.7 } : {};
for (const [step, most] of Object.entries<number>(goals).filter(([step, most]) => median(step) > most)) {
  console.error(`error: Missed: ${step} in at most ${most.toFixed(2)} s`);
  process.exitCode = 1;
}
