import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHex, type Hex } from '../base/bytes.js';
import { sha256 } from '../base/crypto.js';
import { demand, describe, Fatal, Malformed } from '../base/errors.js';
import { info, warn } from '../base/log.js';
import { Contract, eventsOf } from '../l1/contracts.js';
import type { Endpoints } from '../l1/endpoints.js';
import { entryOfEvent, type Entry } from '../l1/ledger.js';
import { isRevoked, revocationsOf } from '../l1/revocations.js';
import { decodeCheckpointHeader } from '../rules/body.js';
import { tipAt, type Tip } from '../rules/plan.js';
import { entryOf } from '../rules/statements.js';
import type { Store } from '../state/store.js';
import { MissingPreimage } from '../state/trie.js';
import { readHeaders, StateImport } from './snapshot-parts.js';

/** A checkpoint whose state is in the store. */
export interface Beginning {
  entry: Entry;
  inHash: Hex;
  tip: Tip;
}

type Listed = Partial<Record<'rollup' | 'checkpoint' | 'postedIn' | 'provenIn' | 'header' | 'parts', unknown>>;

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

async function read(path: string): Promise<Buffer> {
  try {
    demand((await stat(path)).size <= 256 * 2 ** 20, 'it exceeds 256 MiB');
    return await readFile(path);
  } catch (cause) {
    throw new Malformed(`${path} cannot be read`, { cause });
  }
}

async function provenEntry(l1: Endpoints, rollup: Hex, { checkpoint, postedIn, provenIn }: Listed): Promise<Entry> {
  demand(isCount(checkpoint) && isCount(postedIn) && isCount(provenIn), 'its numbers are malformed');
  demand(Math.max(postedIn, provenIn) <= (await l1.block('finalized')).number, 'its proof is not final on L1');
  const eventsIn = async (block: number) => eventsOf(await l1.logs({ address: rollup }, block, block));
  const isProven = (await eventsIn(provenIn))
    .some((event) => event.name === 'EpochProven' && Number(event.args[1]) === checkpoint);
  demand(isProven, `L1's block ${provenIn} has no proof that ends with it`);
  const contract = new Contract(l1, rollup, (await l1.block('latest')).number);
  demand(!isRevoked(await revocationsOf(contract), checkpoint, provenIn), 'L1 has revoked its proof');
  const [, [, , proven]] = await contract.read('proofOf', checkpoint);
  const entry = (await eventsIn(postedIn))
    .flatMap((event) => event.name === 'CheckpointProposed' ? [entryOfEvent(event)] : [])
    .findLast((posted) => posted.number === checkpoint && entryOf(posted) === proven);
  demand(entry !== undefined, `L1's block ${postedIn} lacks its posting`);
  return entry;
}

async function load(l1: Endpoints, rollup: Hex, store: Store, folder: string, listed: Listed): Promise<Beginning> {
  const { parts } = listed;
  demand(String(listed.rollup).toLowerCase() === rollup, `it is of another rollup, ${String(listed.rollup)}`);
  demand(typeof listed.header === 'string', 'it lacks its header, as those of earlier releases do');
  demand(Array.isArray(parts), 'it lists no parts');
  const header = decodeCheckpointHeader(fromHex(`0x${listed.header.replace(/^0x/, '')}`));
  const entry = await provenEntry(l1, rollup, listed);
  demand(header.payloadHash === entry.payloadHash, 'its header is not the one that L1 has proven');
  const part = async (index: number): Promise<Buffer> => {
    const bytes = await read(join(folder, `${entry.number}-${index.toString().padStart(5, '0')}.part`));
    demand(sha256(bytes).toString('hex') === String(parts[index]).toLowerCase(), `part ${index} has another hash`);
    return bytes;
  };
  const headers = readHeaders(await part(0), header.blockHash);
  const tip = tipAt(headers, { slot: entry.slot, index: header.chunks - 1 }, entry.depositCount);
  store.clear();
  const state = new StateImport(store);
  for (let index = 1; index < parts.length; index++) state.add(await part(index));
  const root = state.finish();
  demand(root === header.stateRoot && root === tip.header.stateRoot, 'its records do not give the proven state root');
  info(`starting from the snapshot of checkpoint ${entry.number}, at block ${tip.header.number}`);
  return { entry, inHash: header.inHash, tip };
}

/** Fills the store from the newest snapshot that L1 vouches for. */
export async function restoreSnapshot(l1: Endpoints, rollup: Hex, store: Store, place: string): Promise<Beginning> {
  const folder = join(place, rollup);
  const reject = (what: string, error: unknown): void => {
    if (![Malformed, MissingPreimage, SyntaxError].some((kind) => error instanceof kind)) throw error;
    warn(`${what} is rejected: ${describe(error)}`);
  };
  let snapshots: (Listed | null)[] = [];
  try {
    const index = JSON.parse((await read(join(folder, 'index.json'))).toString()) as Record<string, unknown> | null;
    demand(index?.format === 1 && Array.isArray(index.snapshots), 'its format is unknown');
    snapshots = index.snapshots as Listed[];
  } catch (error) {
    reject('the index of the snapshots', error);
  }
  for (const listed of snapshots) {
    try {
      return await load(l1, rollup, store, folder, listed ?? {});
    } catch (error) {
      reject(`the snapshot of checkpoint ${String(listed?.checkpoint)}`, error);
    }
  }
  throw new Fatal(`${place} has no usable snapshot of the rollup ${rollup}. Name another, or leave --snapshot out.`);
}
