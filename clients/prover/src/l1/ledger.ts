// The rollup contract's state above a base checkpoint, as a value that follows from its events.
import type { Hex } from '../base/bytes.js';
import { inHashAfter, mostDeposits, type Message } from '../rules/deposits.js';
import { isInsideBatch, proofStatements, type Domain, type Posted } from '../rules/statements.js';
import { idOf, type Event, type Origin } from './contracts.js';
import { BaseRevoked } from './revocations.js';

export interface Mend {
  origin: Origin;
  own: Hex;
  ahead: Hex;
}

export interface Entry extends Posted {
  origin: Origin;
  /** Its first mends are on the shelf, and the others in `mends`. */
  shelved?: { count: number; newest: Origin };
  mends: readonly Mend[];
}

export interface Proof {
  from: number;
  to: number;
  statement: Hex;
}

export type Queued = Message & { block: number };

/** The messages and mends that are on disk, since any number of them can wait for a checkpoint or for a proof. */
export interface Shelf {
  /** The index of the newest message. */
  last: number;
  read(index: number): Queued;
  mend(number: number, index: number): Mend;
}

export interface Ledger {
  domain: Domain;
  slotsPerEpoch: number;
  /** The first one is the base, whose proof is settled. */
  checkpoints: Entry[];
  /** The running hash at the base. The messages after it are on the shelf, and then in `inbox`. */
  inHash: Hex;
  shelf?: Shelf | undefined;
  inbox: Queued[];
  committees: Map<number, Hex[]>;
  proven: number;
  /** Oldest first, with some up to the base, whose challenge period may still run. */
  proofs: Proof[];
}

/** Events that cannot be all that the contract has emitted. */
export class Incomplete extends Error {}

const mostOldProofs = 1024;

export const baseOf = (ledger: Ledger): Entry => ledger.checkpoints[0]!;
export const tipOf = (ledger: Ledger): Entry => ledger.checkpoints.at(-1)!;
const countBeforeInbox = (ledger: Ledger): number => Math.max(baseOf(ledger).depositCount, ledger.shelf?.last ?? 0);
export const messageCount = (ledger: Ledger): number => countBeforeInbox(ledger) + ledger.inbox.length;

export function entryAt(ledger: Ledger, number: number): Entry | undefined {
  return ledger.checkpoints[number - baseOf(ledger).number];
}

/** Both ends are included, and `from` is not below the base. */
export function entriesOf(ledger: Ledger, from: number, to: number): Entry[] {
  return ledger.checkpoints.slice(from - baseOf(ledger).number, to - baseOf(ledger).number + 1);
}

export const mendCount = ({ shelved, mends }: Entry): number => (shelved?.count ?? 0) + mends.length;

/** The oldest one has the index 0. */
export function mendAt(ledger: Ledger, { number, shelved, mends }: Entry, index: number): Mend {
  return mends[index - (shelved?.count ?? 0)] ?? ledger.shelf!.mend(number, index);
}

export function hasMend(ledger: Ledger, entry: Entry, sought: Origin): boolean {
  if (entry.mends.some(({ origin }) => idOf(origin) === idOf(sought))) return true;
  let [low, high] = [0, entry.shelved?.count ?? 0];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { origin } = mendAt(ledger, entry, middle);
    const order = origin.block - sought.block || origin.logIndex - sought.logIndex;
    if (order === 0) return origin.blockHash === sought.blockHash;
    [low, high] = order < 0 ? [middle + 1, high] : [low, middle];
  }
  return false;
}

/** The checkpoints that one call has posted together with this one. */
export function postingOf(ledger: Ledger, number: number): Entry[] {
  let [first, last] = [number, number];
  while (isInsideBatch(entryAt(ledger, first - 1)!)) first--;
  while (isInsideBatch(entryAt(ledger, last)!)) last++;
  return entriesOf(ledger, first, last);
}

/** The messages after the first `consumed`, as far as the ledger has them, and one more than a block may take. */
export function messagesOf(ledger: Ledger, consumed: number, count: number): Queued[] {
  if (consumed < baseOf(ledger).depositCount) return [];
  const length = Math.min(count, messageCount(ledger) - consumed, mostDeposits + 1);
  const start = consumed - countBeforeInbox(ledger);
  return Array.from({ length }, (_, i) => ledger.inbox[start + i] ?? ledger.shelf!.read(consumed + i + 1));
}

export function inHashAt(ledger: Ledger, count: number): Hex {
  return count === baseOf(ledger).depositCount ? ledger.inHash : messagesOf(ledger, count - 1, 1)[0]!.inHash;
}

export function committeeOf(ledger: Ledger, slot: number): Hex[] | undefined {
  return ledger.committees.get(Math.floor(slot / ledger.slotsPerEpoch));
}

export function ledgerAt(domain: Domain, slotsPerEpoch: number, base: Entry, inHash: Hex): Ledger {
  const empty = { inbox: [], committees: new Map<number, Hex[]>(), proofs: [] };
  return { ...empty, domain, slotsPerEpoch, checkpoints: [base], inHash, proven: base.number };
}

export function entryOfEvent({ args, origin }: Extract<Event, { name: 'CheckpointProposed' }>): Entry {
  const [number, payloadHash, blobsHash, slot, deposits] = args;
  const counts = { number: Number(number), slot: Number(slot), depositCount: Number(deposits) };
  return { ...counts, payloadHash, blobsHash, origin, mends: [] };
}

export function messageOfEvent({ args }: Extract<Event, { name: 'DepositQueued' }>): Message {
  const [index, sender, to, value, gasLimit, data, inHash] = args;
  return { index: Number(index), sender, to, value, gasLimit, data, inHash };
}

function expect(condition: boolean, what: string): void {
  if (!condition) throw new Incomplete(`the endpoint's events lack ${what}`);
}

/** Only a revocation prunes proven checkpoints. */
function revokeAbove(ledger: Ledger, kept: number): void {
  if (kept < baseOf(ledger).number) throw new BaseRevoked(baseOf(ledger).number);
  ledger.proofs = ledger.proofs.filter(({ to }) => to <= kept);
  ledger.proven = kept;
}

function applyToChain(ledger: Ledger, event: Event): void {
  const base = baseOf(ledger).number;
  if (event.name === 'CheckpointProposed' && event.args[0] > base) {
    const entry = entryOfEvent(event);
    expect(entry.number === tipOf(ledger).number + 1, `what leads to checkpoint ${entry.number}`);
    expect(entry.depositCount <= messageCount(ledger), `message ${entry.depositCount}`);
    expect(isInsideBatch(entry) || !!committeeOf(ledger, entry.slot), `the committee of slot ${entry.slot}`);
    ledger.checkpoints.push(entry);
  } else if (event.name === 'CheckpointInvalidated' || event.name === 'ChainPruned') {
    if (event.name === 'ChainPruned' && event.args[0] < ledger.proven) revokeAbove(ledger, Number(event.args[0]));
    const firstRemoved = Number(event.args[0]) + (event.name === 'ChainPruned' ? 1 : 0);
    ledger.checkpoints.splice(Math.max(firstRemoved - base, 1));
  } else if (event.name === 'CheckpointMended' && event.args[0] > base) {
    const [number, own, ahead] = event.args;
    const entry = entryAt(ledger, Number(number))!;
    expect(number <= tipOf(ledger).number, `checkpoint ${number}`);
    const mends = [...entry.mends, { origin: event.origin, own, ahead }];
    ledger.checkpoints[entry.number - base] = { ...entry, mends };
  } else if (event.name === 'EpochProven' && event.args[1] > base) {
    const [from, to] = [Number(event.args[0]), Number(event.args[1])];
    const isNext = from === ledger.proven + 1 && entryAt(ledger, to)?.payloadHash === event.args[2];
    expect(isNext, `what leads to the proof of checkpoint ${to}`);
    const statement = proofStatements(ledger.domain, entriesOf(ledger, ledger.proven, to)).get(to)!;
    ledger.proofs.push({ from, to, statement });
    ledger.proven = to;
  }
}

/** Of the events before the base's posting, only committees and messages count. */
export function withEvents(before: Ledger, events: Event[]): Ledger {
  if (events.length === 0) return before;
  const ledger = withBase(before, baseOf(before).number);
  const base = baseOf(ledger);
  for (const event of events) {
    const { block, logIndex } = event.origin;
    if (event.name === 'CommitteeDrawn') {
      ledger.committees.set(Number(event.args[0]), event.args[3]);
    } else if (event.name === 'DepositQueued' && event.args[0] > base.depositCount) {
      const message = { ...messageOfEvent(event), block };
      const count = messageCount(ledger);
      expect(inHashAfter(inHashAt(ledger, count), message) === message.inHash, `message ${count + 1}`);
      ledger.inbox.push(message);
    } else if ((block - base.origin.block || logIndex - base.origin.logIndex) > 0) {
      applyToChain(ledger, event);
    }
  }
  return ledger;
}

/** A copy without what only the checkpoints up to a proven one need. */
export function withBase(ledger: Ledger, number: number): Ledger {
  const { slot, depositCount } = entryAt(ledger, number)!;
  const oldProofs = ledger.proofs.findLastIndex(({ to }) => to <= number) + 1;
  return {
    ...ledger,
    checkpoints: entriesOf(ledger, number, Infinity),
    inHash: inHashAt(ledger, depositCount),
    inbox: ledger.inbox.filter(({ index }) => index > depositCount),
    committees: new Map([...ledger.committees].filter(([epoch]) => (epoch + 1) * ledger.slotsPerEpoch > slot)),
    proofs: ledger.proofs.slice(Math.max(oldProofs - mostOldProofs, 0)),
  };
}
