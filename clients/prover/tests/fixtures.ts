// The rollup of the test vectors. Tests import dist/, because threads start from there.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fromHex, toHex, word, zeroAddress, zeroHash } from '../dist/base/bytes.js';
import { Unavailable } from '../dist/base/errors.js';
import { BlockStore } from '../dist/chain/block-store.js';
import { Verifier } from '../dist/chain/verifier.js';
import { Derivation, tipName } from '../dist/derivation/derivation.js';
import { Judge } from '../dist/derivation/judge.js';
import type { Event } from '../dist/l1/contracts.js';
import { ledgerAt, withEvents } from '../dist/l1/ledger.js';
import type { View } from '../dist/l1/watcher.js';
import { blockZero } from '../dist/rules/block-zero.js';
import { blobBytes } from '../dist/rules/frame.js';
import { parseGenesis } from '../dist/rules/genesis.js';
import { tipAt } from '../dist/rules/plan.js';
import type { Posted } from '../dist/rules/statements.js';
import { checkpointZero } from '../dist/start/identity.js';
import { Store } from '../dist/state/store.js';

export function vectors<T>(name: string): T {
  const file = new URL(`../../../tests/vectors/derivation/${name}.json`, import.meta.url);
  return JSON.parse(readFileSync(file, 'utf8')) as T;
}

export type Unnumbered = Omit<Posted, 'number'>;
export type Edit = { name: string; offset: number; bytes: string };
export type Overrides = { timing?: object; fees?: object; osakaTime?: number | null };

export const { committee, accepted, invalid, rejected } = vectors<{
  committee: string[];
  accepted: { blob: string; checkpoints: (Unnumbered & { blocks: { hash: string; dataUsed: number }[] })[] }[];
  invalid: Edit[];
  rejected: (Unnumbered & { name: string; verdict: string; blob: string })[];
}>('checkpoints');

export const messages = vectors<{
  messages: (Record<'sender' | 'to' | 'value' | 'data' | 'inHash' | 'transaction', string>
    & Record<'index' | 'gasLimit', number>)[];
}>('deposits').messages.map((one) => ({ ...one, value: BigInt(one.value), gasLimit: BigInt(one.gasLimit) }));

export function genesisWith({ timing, fees, osakaTime = 0 }: Overrides) {
  const file = vectors<Overrides>('genesis');
  const changed = { osakaTime, timing: { ...file.timing, ...timing }, fees: { ...file.fees, ...fees } };
  return parseGenesis(JSON.stringify({ ...file, ...changed }));
}

export const genesis = genesisWith({});
export const checkpoints = accepted.flatMap((posting) => posting.checkpoints);
export const padded = (blob: string): Buffer => Buffer.concat([fromHex(blob)], blobBytes);

let logs = 0;

/** Each one is another log of L1's block 100. */
export function event<Name extends Event['name']>(name: Name, ...args: Extract<Event, { name: Name }>['args']): Event {
  return { name, args, origin: { block: 100, blockHash: zeroHash, logIndex: logs++, transaction: zeroHash } } as Event;
}

export function proposed({ payloadHash, blobsHash, slot, depositCount }: Unnumbered, index = 0): Event {
  return event('CheckpointProposed', BigInt(index + 1), payloadHash, blobsHash, BigInt(slot), BigInt(depositCount));
}

/** L1 with the vectors' committee and inbox, and then these events. */
export function viewOf(events: Event[], number = 100, inbox = messages): View {
  const start = ledgerAt({ l1ChainId: 1n, rollup: genesis.rollup }, genesis.slotsPerEpoch, checkpointZero, zeroHash);
  const ledger = withEvents(start, [
    ...[0n, 1n].map((epoch) => event('CommitteeDrawn', epoch, zeroHash, zeroHash, committee)),
    ...inbox.map(({ index, sender, to, value, gasLimit, data, inHash }) =>
      event('DepositQueued', BigInt(index), sender, to, value, gasLimit, data, inHash)),
    ...events,
  ]);
  const time = genesis.timing.genesis / 1000 + 12 * number;
  const head = { number, time, hash: toHex(word(number)), parentHash: toHex(word(number - 1)), baseFee: 1n };
  const provers = { verifier: zeroAddress, standby: zeroAddress, isTakenOver: false };
  const terms = { ...provers, forks: [], forkNotice: 86_400, challengePeriod: 86_400 };
  return { head, finalized: number - 64, ledger, terms, isCurrent: true };
}

export function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'preconf-prover-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A store at block 0, with its threads. The vectors have no commitments, so `blobs` stands in for L1's. */
export function openChain(t: TestContext, workers = 1) {
  const store = new Store(temporaryFolder(t)).claim();
  const { header, changes } = blockZero(genesis);
  const start = tipAt([header]);
  store.write(() => {
    store.retain(changes.added);
    store.put(tipName(0), start);
  });
  const verifier = new Verifier(genesis, new BlockStore(store), workers);
  t.after(() => verifier.pool.close());
  const blobs = new Map(accepted.map((posting) => [posting.checkpoints.at(-1)!.blobsHash, padded(posting.blob)]));
  const read = (key: string) =>
    blobs.has(key) ? Promise.resolve([blobs.get(key)!]) : Promise.reject(new Unavailable('no source has it'));
  const restart = () => new Derivation(genesis, verifier.blocks,
    new Judge({ ofPosting: ({ blobsHash }) => read(blobsHash), ofMend: ({ own }) => read(own) }, verifier));
  return { store, start, verifier, blobs, restart, derivation: restart() };
}

export async function deriveAll(derivation: Derivation, view: View): Promise<void> {
  while (await derivation.step(view));
}
