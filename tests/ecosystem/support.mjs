// A new chain from ./run.sh, and third-party programs beside it. All of them end with the test file.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createWalletClient, defineChain, http, publicActions } from 'viem';
import { mnemonicToAccount } from 'viem/accounts';

export const weth = '0x4200000000000000000000000000000000000006';
export const folder = mkdtempSync(join(tmpdir(), 'ecosystem-'));
export const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));
export const accountOf = (addressIndex) =>
  mnemonicToAccount('test test test test test test test test test test test junk', { addressIndex });
export const keyOf = (index) => `0x${Buffer.from(accountOf(index).getHdKey().privateKey).toString('hex')}`;

const programs = [];
after(async () => {
  for (const program of programs.reverse()) await program.stop();
  rmSync(folder, { recursive: true });
});

// Only these variables are passed on, so no program finds a proxy or an address for telemetry.
export function start(name, file, args, { cwd = folder, env = {} } = {}) {
  const quiet = { PONDER_TELEMETRY_DISABLED: '1', DOTNET_CLI_TELEMETRY_OPTOUT: '1', NO_COLOR: '1' };
  const { PATH, DOTNET_ROOT } = process.env;
  const child = spawn(file, args, { cwd, env: { PATH, DOTNET_ROOT, HOME: folder, ...quiet, ...env } });
  const program = { name, output: '', exit: once(child, 'close').then(([code]) => code) };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (program.output += data));
  program.hasFailed = () => !child.killed && (child.exitCode > 0 || child.signalCode !== null);
  program.stop = () => (child.kill(), program.exit);
  programs.push(program);
  return program;
}

export const startNode = (name, script, args, options) =>
  start(name, process.execPath, ['--import', pathOf('loopback.mjs'), pathOf(script), ...args], options);

// Polls until there is a value. A program that fails meanwhile ends the wait.
export async function until(what, ask) {
  let error = '';
  for (const deadline = Date.now() + 300_000; Date.now() < deadline; await sleep(500)) {
    const failed = programs.find((program) => program.hasFailed());
    if (failed) throw new Error(`${failed.name} failed before ${what}:\n${failed.output.slice(-4000)}`);
    try {
      const value = await ask();
      if (value) return value;
    } catch (thrown) {
      error = thrown;
    }
  }
  const outputs = programs.map(({ name, output }) => `${name}:\n${output.slice(-2000)}`);
  throw new Error(`timed out before ${what}. ${error}\n${outputs.join('\n')}`);
}

export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

async function startRun(name, options, env) {
  const place = ['--data', join(folder, name), '--listen', `http://127.0.0.1:${await freePort()}`];
  const node = start(name, pathOf('../../run.sh'), ['--no-build', ...place, ...options], { env });
  await until(`the ${name} ran`, () => node.output.includes('Stop with Ctrl-C'));
  await until(`the ${name} was ready`, async () => (await fetch(`${place[3]}/health/ready`)).ok);
  return { output: node.output, gateway: place[3] };
}

// The chain is defined by what ./run.sh prints. With ECOSYSTEM_FOLLOWER the tools get only a follower's gateway.
export async function startChain(env) {
  const leader = await startRun('chain', [], env);
  const [, rollup, l1Url] = /rollup +(0x\w+) on L1 chain \d+ at (\S+)/.exec(leader.output);
  const { gateway } = process.env.ECOSYSTEM_FOLLOWER
    ? await startRun('follower', ['--follow', leader.gateway, '--l1', l1Url], env)
    : leader;
  const definition = /defineChain\((.*)\)/.exec(leader.output)[1];
  const chain = defineChain(JSON.parse(definition.replaceAll(new URL(leader.gateway).host, new URL(gateway).host)));
  const connect = (config) => createWalletClient({ pollingInterval: 250, ...config }).extend(publicActions);
  return {
    chain,
    rollup,
    sequencer: leader.gateway,
    url: chain.rpcUrls.default.http[0],
    l2: connect({ chain, account: accountOf(1), transport: http() }),
    l1: connect({ account: accountOf(9), transport: http(l1Url) }),
  };
}
