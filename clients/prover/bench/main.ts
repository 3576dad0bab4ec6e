// ./bench.sh prover
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Subjects as Own } from './measure.js';
import { record } from './recording.js';

type Subjects = Own & { baseline: Own['prover'] };

/** The CPUs that this process may use. */
const cpus = /Cpus_allowed_list:\s*(\S+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]!.split(',')
  .map((range) => range.split('-').map(Number))
  .flatMap(([first = 0, last = first]) => Array.from({ length: last - first + 1 }, (_, i) => first + i));

function measure<Name extends keyof Subjects>(subject: Name, cores: number): Awaited<ReturnType<Subjects[Name]>> {
  const script = fileURLToPath(new URL(subject === 'baseline' ? 'baseline.ts' : 'measure.ts', import.meta.url));
  const command = [process.execPath, ...process.execArgv, '--expose-gc', script, subject, folder];
  const text = execFileSync('taskset', ['-c', cpus.slice(0, cores).join(), ...command], { timeout: 900_000 });
  return JSON.parse(text.toString()) as Awaited<ReturnType<Subjects[Name]>>;
}

function row(name: string, ...values: (string | number)[]): void {
  console.log(name.padEnd(32) + values.map((value) => `${value}`.padStart(14)).join(''));
}

async function mix(): Promise<void> {
  await record(join(folder, 'demo'));
  row("the demo's mix", 'tx/s', 'tx/CPU second');
  const rate = (name: string, subject: 'baseline' | 'prover', cores: number): number => {
    const { wall, cpu } = measure(subject, cores);
    row(name, wall.toFixed(0), cpu.toFixed(0));
    return wall;
  };
  const [plain, one] = [rate('plain ethereumjs, one core', 'baseline', 1), rate('prover, one core', 'prover', 1)];
  if (cpus.length > 1) row('two cores / one core', (rate('prover, two cores', 'prover', 2) / one).toFixed(2));
  row('prover / plain ethereumjs', (one / plain).toFixed(2));
}

/** The node counts this prover's time in such gas. */
const gasPerMicrosecond = 30;

function gas(): void {
  row('one core, the slowest first', 'Mgas/s', 'gas of a step', 'prover gas');
  for (const [name, rate, step] of measure('gas', 1)) {
    row(name, rate.toFixed(1), step, (step * gasPerMicrosecond / rate).toFixed(0));
  }
}

function blocks(): void {
  row('one core, with witness and store', 'µs', 'gas', 'prover gas');
  for (const { name, microseconds, gas } of measure('blocks', 1)) {
    row(name, microseconds.toFixed(0), gas.toFixed(0), (microseconds * gasPerMicrosecond).toFixed(0));
  }
}

function age(): void {
  row('blocks, with a constant state', 'resident MB', 'main heap MB', 'disk MB', 'entries');
  for (const { blocks, rss, heapUsed, disk, entries } of measure('age', 2)) {
    row(`${blocks}`, ...[rss, heapUsed, disk].map((bytes) => (bytes / 1e6).toFixed(1)), entries);
  }
}

const parts = new Map<string, () => unknown>(Object.entries({ mix, gas, blocks, age }));
const named = process.argv.slice(2).filter((word) => word !== '--short');
const chosen = named.length > 0 ? named : [...parts.keys()];
if (!chosen.every((name) => parts.has(name))) {
  console.error('Usage: ./bench.sh prover [mix] [gas] [blocks] [age] [--short]');
  process.exit(2);
}
const folder = mkdtempSync(join(tmpdir(), 'preconf-prover-bench-'));
if (process.argv.includes('--short')) process.env['PROVER_BENCH_SHORT'] = folder;
try {
  for (const name of chosen) {
    await parts.get(name)!();
    console.log();
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
