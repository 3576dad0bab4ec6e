// The program `preconf-cloud --dev`, which serves all chains of this process. It ends when its input closes.
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Chain, Hex } from 'viem';
import type { Anchor } from './client/types.js';

/** The line that the program prints when a chain is ready. */
interface Ready extends Anchor {
  url: string;
  operatorKey: string;
  keys: Hex[];
  chain: Chain;
}

interface Program {
  /** Gives a chain that nobody has used. */
  take: () => Promise<Ready & { log: string[]; stop: () => Promise<void> }>;
}

/** Above the program's own limits, whose errors name the cause. */
export const timeoutMs = 600_000;

const programs = new Map<string, Program>();

/** The running program with this command line, or a new one. */
export function programOf(words: string[]): Program {
  const key = JSON.stringify(words);
  const program = programs.get(key) ?? launch(words, () => programs.get(key) === program && programs.delete(key));
  programs.set(key, program);
  return program;
}

function launch([name = '', ...options]: string[], forget: () => void): Program {
  // The program would take the variables that name another gateway or L1 for its own settings.
  const env = Object.fromEntries(Object.entries(process.env).filter(([key]) => !key.startsWith('PRECONF_')));
  const child = spawn(name, options, { env });
  const log: string[] = [];
  const ended = new Promise<undefined>((resolve) => child.on('close', () => resolve(undefined)));
  void ended.then(forget);
  child.on('error', ({ code, message }: NodeJS.ErrnoException) => log.push(code === 'ENOENT' ? 'not found' : message));
  child.stdin.on('error', forget);

  // The program replies in the order of the requests. Its first chain needs none.
  const waiting: ((reply: Ready) => void)[] = [];
  const nextReply = () => Promise.race([new Promise<Ready>((resolve) => waiting.push(resolve)), ended]);
  const ask = (line: string) => (child.stdin.write(`${line}\n`), nextReply());
  createInterface(child.stderr).on('line', (line) => log.push(line));
  createInterface(child.stdout).on('line', (line) =>
    line.startsWith('{"url":') ? waiting.shift()?.(JSON.parse(line) as Ready) : log.push(line));

  // Only chains in use keep this process alive. At its end it waits until the program has deleted its files.
  let used = 0;
  const use = (change: number): void => {
    used += change;
    for (const handle of [child, child.stdin as Socket, child.stdout as Socket, child.stderr as Socket]) {
      handle[used > 0 ? 'ref' : 'unref']();
    }
  };
  const end = (): void => {
    forget();
    use(1);
    child.stdin.end();
  };
  process.once('beforeExit', end);

  let spare = nextReply();
  return {
    async take() {
      const asked = spare;
      spare = ask('start');
      use(1);
      const limit = setTimeout(() => child.kill(), timeoutMs);
      const ready = await asked;
      clearTimeout(limit);
      if (!ready) throw new Error(`${name} has started no chain: ${log.join('\n')}`);
      let stopped: Promise<void> | undefined;
      return { ...ready, log, stop: () => stopped ??= ask(`stop ${ready.url}`).then(() => use(-1)) };
    },
  };
}
