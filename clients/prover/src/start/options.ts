import { existsSync } from 'node:fs';
import { availableParallelism, homedir, totalmem } from 'node:os';
import { parseArgs } from 'node:util';
import { demand } from '../base/errors.js';

export const usage = `Usage: preconf-prover --l1 URL[,URL] --rollup ADDRESS --data FOLDER [options]

Derives a rollup from L1 and executes it on ethereumjs. With a prover's key it endorses, objects and vetoes.

  --l1 URL[,URL]        L1's JSON-RPC endpoints, best first (default: the variable PRECONF_L1)
  --rollup ADDRESS      the rollup contract
  --data FOLDER         folder for the state
  --keystore FILE       the prover's key; without it nothing is signed
  --password-file FILE  its password (default: the variable PRECONF_KEY_PASSWORD)
  --beacon URL[,URL]    beacon nodes, for blobs (default: the variable PRECONF_L1_BEACON, or as --l1)
  --blobs FOLDER|URL    a node's blob store, for blobs that L1 has pruned
  --gateway URL[,URL]   verify its committed blocks, and report to it (default: the variable PRECONF_GATEWAYS)
  --snapshot FOLDER     a node's store of snapshots, from which an empty --data starts
  --genesis FILE        the genesis file (default: the one on L1)
  --deployment-block N  L1 block of an upgraded rollup's deployment, if that was over a week before its genesis
  --listen HOST:PORT    address of /health and /metrics (default: a free port of 127.0.0.1)
  --workers N           threads that execute blocks (default: one for each CPU, as far as memory allows)
  --max-fee-gwei N      the most that it pays for a unit of L1's gas (default: 2000)
  --version, --help

Exit code 0: stopped by a signal; 1: it cannot start or continue; 2: bad arguments.`;

export type Options = ReturnType<typeof parseOptions>;

function urls(option: string, list: string): string[] {
  const parts = list.split(',').map((part) => part.trim());
  demand(parts.every((url) => /^https?:\/\//.test(url) && URL.canParse(url)), `${option} needs http or https URLs`);
  return parts;
}

/** Every user of the machine can read arguments. Providers' keys have 20 characters or more, and are no plain words. */
function refuseSecret(option: string, list: string | undefined, variable: string): void {
  const hasSecret = ({ username, password, pathname, search }: URL) => username !== '' || password !== ''
    || `${pathname}${search}`.split(/[/?&=]/).some((part) => part.length >= 20 && /[\dA-Z]/.test(part));
  demand(
    list === undefined || !urls(option, list).some((url) => hasSecret(new URL(url))),
    `the URL of ${option} has a password or a key, and every user of this machine can read arguments. `
      + `Leave the option out, and set ${variable}`,
  );
}

function whole(option: string, text: string | undefined, least: number, most: number): number | undefined {
  if (text === undefined) return undefined;
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  demand(value >= least && value <= most, `${option} needs a number from ${least} to ${most}`);
  return value;
}

/** Each thread can take 640 MiB with the costliest block and its witness, and so can the rest of the process. */
function threadsInMemory(): number {
  const limit = Math.min(process.constrainedMemory() || Infinity, totalmem());
  return Math.max(Math.floor(limit / (640 * 2 ** 20)) - 1, 1);
}

/**
 * Removes the carriage return that a .env file from Windows leaves, and expands a ~ that no shell has seen. A folder
 * that was created under the literal name must not give way to a new, empty one.
 */
function meant(argument: string): string {
  const [, option = '', value = ''] = /^(--[\w-]+=)?(.*)$/s.exec(argument)!;
  return option + (existsSync(value) ? value : value.replace(/[\r\n]+$/, '').replace(/^~(?=\/|$)/, homedir));
}

export function parseOptions(args: string[]) {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: args.map(meant),
    options: {
      l1: text, rollup: text, data: text, keystore: text, 'password-file': text, beacon: text, blobs: text,
      gateway: { ...text, multiple: true }, snapshot: text, genesis: text, 'deployment-block': text, listen: text,
      workers: text, 'max-fee-gwei': text,
    },
  });
  refuseSecret('--l1', values.l1, 'PRECONF_L1');
  refuseSecret('--beacon', values.beacon, 'PRECONF_L1_BEACON');
  const { l1 = process.env.PRECONF_L1, rollup, data, keystore, blobs, snapshot, genesis } = values;
  demand(!!l1 && !!rollup && !!data, '--l1, --rollup and --data are required');
  demand(/^0x[\da-fA-F]{40}$/.test(rollup), '--rollup needs an address of 0x and 40 hex digits');
  demand(keystore !== undefined || values['password-file'] === undefined, '--password-file needs --keystore');
  if (blobs?.includes('://')) urls('--blobs', blobs);
  const [, host, port] = /^\[?([^/\]]+)\]?:(\d+)$/.exec(values.listen ?? '127.0.0.1:0') ?? [];
  demand(host !== undefined, '--listen needs HOST:PORT');
  const gateways = values.gateway ?? process.env.PRECONF_GATEWAYS?.trim().split(',').filter(Boolean) ?? [];
  return {
    data, keystore, blobs, snapshot, genesis,
    l1: urls('--l1', l1),
    rollup: rollup.toLowerCase(),
    passwordFile: values['password-file'],
    beacons: urls('--beacon', values.beacon ?? (process.env.PRECONF_L1_BEACON?.trim() || l1)),
    gateways: [...new Set(gateways.flatMap((list) => urls('--gateway', list)))],
    deploymentBlock: whole('--deployment-block', values['deployment-block'], 0, Number.MAX_SAFE_INTEGER),
    listen: { host, port: whole('The port of --listen', port, 0, 65_535)! },
    // Each thread is a reader of LMDB, which has 126.
    workers: whole('--workers', values.workers, 1, 96) ?? Math.min(availableParallelism(), threadsInMemory(), 96),
    feeCeiling: BigInt(whole('--max-fee-gwei', values['max-fee-gwei'], 1, 1_000_000) ?? 2000) * 10n ** 9n,
  };
}
