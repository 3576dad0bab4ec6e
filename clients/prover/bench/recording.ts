// Blocks of ./run.sh --demo with their witnesses. The first run records them into artifacts/.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { fromHex, quantity } from '../dist/base/bytes.js';
import { Server } from '../dist/base/http.js';
import { Gateway } from '../dist/gateway/gateway.js';
import { blockZero } from '../dist/rules/block-zero.js';
import { isDeposit } from '../dist/rules/deposits.js';
import { parseGenesis } from '../dist/rules/genesis.js';
import { decodeBlock } from '../dist/rules/header.js';
import type { Served } from '../tests/builder.js';
import { shortFolder, size } from './short.js';

interface Recording {
  genesis: string;
  blocks: { raw: string; witness: string[] }[];
}

const root = fileURLToPath(new URL('../../..', import.meta.url));
const file = (): string => join(shortFolder() ?? join(root, 'artifacts'), 'prover-bench.json');
const timeoutMs = 600_000;

export async function record(data: string): Promise<void> {
  if (existsSync(file())) return;
  const transactions = size(2400, 300);
  console.error(`== recording ${transactions} transactions of the demo into ${file()}`);
  const args = ['--no-build', '--demo', '--tps', '100', '--chunk', '1s', '--listen', 'http://127.0.0.1:0'];
  const node = spawn(join(root, 'run.sh'), [...args, '--data', data], { timeout: timeoutMs });
  const ended = once(node, 'exit');
  let said = '';
  for (const stream of [node.stdout, node.stderr]) stream.on('data', (text) => said += String(text));
  const pause = async (): Promise<void> => {
    if (node.exitCode !== null || node.signalCode !== null) throw new Error(`the node has ended:\n${said}`);
    await setTimeout(500);
  };
  try {
    while (!said.includes('Stop with')) await pause();
    const gateway = new Gateway(new Server(/gateway: (\S+)/.exec(said)![1]!));
    const blocks: Recording['blocks'] = [];
    for (let count = 0; count < transactions;) {
      while ((await gateway.header('committed')).number <= blocks.length) await pause();
      const raw = await gateway.server.call<string>('debug_getRawBlock', quantity(blocks.length + 1));
      const block = decodeBlock(fromHex(raw));
      blocks.push({ raw, witness: await gateway.witness(block.header) });
      count += block.transactions.length;
    }
    writeFileSync(file(), JSON.stringify({ genesis: readFileSync(join(data, 'genesis.json'), 'utf8'), blocks }));
  } finally {
    node.kill();
    await ended;
  }
}

/** The blocks from `start` on have no deposits, and those from `measured` on count. */
export function readRecording() {
  const recording = JSON.parse(readFileSync(file(), 'utf8')) as Recording;
  const genesis = parseGenesis(recording.genesis);
  const chain: Served[] = [
    { block: { header: blockZero(genesis).header, transactions: [] }, witness: [] },
    ...recording.blocks.map(({ raw, witness }) => ({ block: decodeBlock(fromHex(raw)), witness })),
  ];
  const start = Math.max(chain.findLastIndex(({ block }) => block.transactions.some(isDeposit)), 0) + 1;
  const measured = start + Math.floor((chain.length - start) / 3);
  const count = chain.slice(measured).reduce((sum, { block }) => sum + block.transactions.length, 0);
  return { genesis, chain, start, measured, count };
}
