import { toHex, word, type Hex } from '../base/bytes.js';
import { warn } from '../base/log.js';
import { forkName, type Fork } from '../rules/schedule.js';
import { entryOf } from '../rules/statements.js';
import { sortable, type Store } from '../state/store.js';
import { challengePeriodTerm, Contract, eventsOf, topicOf } from './contracts.js';
import { widestRange, type Endpoints, type L1Block } from './endpoints.js';
import {
  baseOf, Incomplete, ledgerAt, mendCount, messageCount, tipOf, withBase, withEvents,
  type Entry, type Ledger, type Mend, type Queued,
} from './ledger.js';
import { BaseRevoked, isRevoked, revocationsOf } from './revocations.js';

/** What governance can change. Durations are in seconds. */
export interface Terms {
  forks: Fork[];
  /** A fork is scheduled at least so long before its time. */
  forkNotice: number;
  challengePeriod: number;
  verifier: Hex;
  standby: Hex;
  isTakenOver: boolean;
}

/** L1 at one block. It never changes, so each duty decides on one consistent chain. */
export interface View {
  head: L1Block;
  finalized: number;
  ledger: Ledger;
  terms: Terms;
  /** False while the ledger has not reached the head. */
  isCurrent: boolean;
}

/** The ledger after a block that no reorganisation should reach. Without a block, no event is read yet. */
export interface Settled {
  ledger: Ledger;
  block?: { number: number; hash?: Hex };
}

/** The record in the store. The messages up to `shelved` have records of their own. */
type Stored = Settled & { shelved?: number };

/** The settled block moves in steps, and stays this far below the head, since a test L1 reorganises final blocks. */
const settlingBlocks = 32;
/** A block this deep is settled without finality, so that the ledger does not grow while L1 finalizes nothing. */
const firmBlocks = 128;
const mostContradictions = 5;
const stuckMs = 120_000;
/** A step of the settled block ends with the page of logs that passes so many bytes of hex. */
const stepBytes = 16 * 2 ** 20;

const messageName = (index: number): string => `message/${sortable(index)}`;
const mendsName = (number: number): string => `mend/${sortable(number)}/`;

function withMendsShelved(entry: Entry): Entry {
  const newest = entry.mends.at(-1)?.origin;
  return newest ? { ...entry, shelved: { count: mendCount(entry), newest }, mends: [] } : entry;
}

export const settledBlockOf = ({ head, finalized }: Pick<View, 'head' | 'finalized'>): number =>
  Math.min(Math.max(finalized, head.number - firmBlocks), head.number - settlingBlocks);

/** Reads the rollup's events. It stores only the settled ledger, and reads the rest again after a reorganisation. */
export class Watcher {
  view: View | undefined;
  settled: Settled;
  private contradictions = 0;
  private movedAt = Date.now();
  private readonly filter: { address: Hex };

  constructor(private readonly l1: Endpoints, private readonly store: Store, private readonly createdIn: number) {
    this.settled = this.withShelf(store.get<Stored>('settled')!);
    this.filter = { address: this.settled.ledger.domain.rollup };
  }

  /** Says whether there is a new view. */
  async poll(): Promise<boolean> {
    const head = await this.l1.block('latest');
    if (this.view?.isCurrent && head.hash === this.view.head.hash) {
      if (Date.now() > this.movedAt + stuckMs) throw new Error(`L1 stands at block ${head.number}; check --l1`);
      return false;
    }
    try {
      const view = await this.read(head);
      if (!view) return false;
      [this.view, this.movedAt] = [view, Date.now()];
      if (view.isCurrent) this.contradictions = 0;
      return true;
    } catch (error) {
      if (error instanceof Incomplete) this.distrust();
      if (error instanceof BaseRevoked) this.view = undefined;
      throw error;
    }
  }

  /** Moves the base, durably together with the writes of `alongside`. It must not run during a poll. */
  rebase(number: number, alongside: () => void): void {
    const view = this.view && { ...this.view, ledger: withBase(this.view.ledger, number) };
    this.save({ ...this.settled, ledger: withBase(this.settled.ledger, number) }, alongside);
    this.view = view;
  }

  private save({ ledger, ...rest }: Settled, alongside?: () => void): void {
    const lean = { ...ledger, checkpoints: ledger.checkpoints.map(withMendsShelved), shelf: undefined, inbox: [] };
    const stored = { ...rest, ledger: lean, shelved: messageCount(ledger) };
    this.store.write(() => {
      for (const message of ledger.inbox) this.store.put(messageName(message.index), message);
      // The base's last message stays, because a view from before reads the running hash there.
      for (let index = baseOf(this.settled.ledger).depositCount; index < baseOf(ledger).depositCount; index++) {
        this.store.remove(messageName(index));
      }
      for (const { number, shelved, mends } of ledger.checkpoints) {
        mends.forEach((mend, index) => this.store.put(`${mendsName(number)}${(shelved?.count ?? 0) + index}`, mend));
      }
      // The base's mends stay too.
      for (let number = baseOf(this.settled.ledger).number; number < baseOf(ledger).number; number++) {
        for (const name of this.store.names(mendsName(number))) this.store.remove(name);
      }
      this.store.put<Stored>('settled', stored);
      alongside?.();
    });
    this.settled = this.withShelf(stored);
  }

  private withShelf({ ledger, shelved = 0, ...rest }: Stored): Settled {
    const get = <T>(name: string): T => {
      const record = this.store.get<T>(name);
      if (!record) throw new Error(`--data no longer has ${name}`);
      return record;
    };
    const read = (index: number) => get<Queued>(messageName(index));
    const mend = (number: number, index: number) => get<Mend>(`${mendsName(number)}${index}`);
    return { ...rest, ledger: { ...ledger, shelf: { last: shelved, read, mend } } };
  }

  private distrust(): void {
    this.view = undefined;
    this.l1.distrust();
    if (++this.contradictions % mostContradictions !== 0) return;
    const { ledger } = this.settled;
    warn(`L1 keeps contradicting the stored events, so those after checkpoint ${baseOf(ledger).number} are read again`);
    this.settled = { ledger: ledgerAt(ledger.domain, ledger.slotsPerEpoch, baseOf(ledger), ledger.inHash) };
  }

  /** Gives nothing if L1 has reorganised meanwhile. */
  private async read(head: L1Block): Promise<View | undefined> {
    const rollup = new Contract(this.l1, this.filter.address, head.number);
    const finalized = (await this.l1.block('finalized')).number;
    const target = settledBlockOf({ head, finalized });
    const before = this.view;
    const isDue = (): boolean => target >= this.settled.block!.number + settlingBlocks;
    if (before?.isCurrent && head.parentHash === before.head.hash && !isDue()) {
      const logs = await this.l1.logsOf(this.filter, head.hash);
      if (logs.length === 0) return { ...before, head, finalized };
      const events = eventsOf(logs);
      // Each change of the terms emits an event that the ledger does not know.
      const terms = events.length === logs.length ? before.terms : await termsOf(rollup);
      return this.checked(rollup, { ...before, head, finalized, terms, ledger: withEvents(before.ledger, events) });
    }
    const { number, hash } = this.settled.block ??= { number: await this.firstBlock(rollup, head) - 1 };
    if (head.number < number || (hash !== undefined && (await this.l1.block(number)).hash !== hash)) {
      throw new Incomplete(`the endpoint lacks block ${number}, which was settled`);
    }
    if (isDue()) {
      const block = await this.l1.block(Math.min(target, number + widestRange));
      const { ledger, last } = await this.ledgerUpTo(rollup, block, stepBytes);
      this.save({ ledger, block: last === block.number ? block : await this.l1.block(last) });
    }
    const common = { head, finalized, terms: await termsOf(rollup) };
    if (isDue()) return { ...common, ledger: this.settled.ledger, isCurrent: false };
    return this.checked(rollup, { ...common, ledger: (await this.ledgerUpTo(rollup, head)).ledger, isCurrent: true });
  }

  /** It leaves revoked proofs out, so that none becomes the base before its revocation is read. */
  private async ledgerUpTo(
    rollup: Contract, { number }: L1Block, bytesLeft = Infinity,
  ): Promise<{ ledger: Ledger; last: number }> {
    let { ledger } = this.settled;
    const revocations = await revocationsOf(rollup);
    for await (const { last, logs } of this.l1.logsFrom(this.filter, this.settled.block!.number + 1, number)) {
      ledger = withEvents(ledger, eventsOf(logs).filter(({ name, args, origin }) =>
        name !== 'EpochProven' || !isRevoked(revocations, Number(args[1]), origin.block)));
      for (const { data } of logs) bytesLeft -= data.length;
      if (bytesLeft < 0) return { ledger, last };
    }
    return { ledger, last: number };
  }

  private async checked(rollup: Contract, view: View): Promise<View | undefined> {
    const { ledger, head } = view;
    const tip = tipOf(ledger);
    const [[pending, , , proven], [messages], [entry]] = await Promise.all([
      rollup.read('tips'), rollup.read('depositCount'), rollup.read('checkpointHash', tip.number),
    ]);
    if ((await this.l1.block(head.number)).hash !== head.hash) return undefined;
    const isWhole = Number(pending) === tip.number && entry === entryOf(tip)
      && Number(proven) === ledger.proven && Number(messages) === messageCount(ledger);
    if (!isWhole) throw new Incomplete("the endpoint's events do not give the contract's state");
    return view;
  }

  /** The first block with an event that the checkpoints after the base need. */
  private async firstBlock(rollup: Contract, head: L1Block): Promise<number> {
    const base = baseOf(this.settled.ledger);
    if (base.number === 0) return this.createdIn;
    const [, , , proven] = await rollup.read('tips');
    const isProven = proven >= base.number && (await rollup.read('proofOf', base.number))[1][2] === entryOf(base);
    if (!isProven) {
      if (isRevoked(await revocationsOf(rollup), base.number, base.origin.block)) throw new BaseRevoked(base.number);
      throw new Error(`L1 lacks the proof of checkpoint ${base.number}, which was settled; `
        + 'check --l1, or start with an empty --data');
    }
    const find = async (name: 'CommitteeDrawn' | 'DepositQueued', key: number): Promise<number> => {
      const filter = { ...this.filter, topics: [topicOf(name), toHex(word(key))] };
      for await (const { from, logs: [log] } of this.l1.logsBefore(filter, head.number)) {
        if (log) return Number(log.blockNumber);
        if (from <= this.createdIn) break;
      }
      throw new Incomplete(`the endpoint lacks the event ${name} ${key}`);
    };
    const [messages] = await rollup.read('depositCount');
    return Math.min(
      await find('CommitteeDrawn', Math.floor(base.slot / this.settled.ledger.slotsPerEpoch)),
      messages > base.depositCount ? await find('DepositQueued', base.depositCount + 1) : Infinity);
  }
}

export async function forksOf(rollup: Contract): Promise<Fork[]> {
  const [forks] = await rollup.read('forks');
  return forks.map(([name, time]) => ({ name: forkName(name), time: Number(time) }));
}

async function termsOf(rollup: Contract): Promise<Terms> {
  const [forks, [notice], [period], [verifier], [standby, , isTakenOver]] = await Promise.all([
    forksOf(rollup), rollup.read('exitTime'), rollup.read('term', challengePeriodTerm),
    rollup.read('verifier'), rollup.read('standby'),
  ]);
  return { forks, forkNotice: Number(notice), challengePeriod: Number(period), verifier, standby, isTakenOver };
}
