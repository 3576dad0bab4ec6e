import { describe, Unavailable } from '../base/errors.js';
import { Crashed } from '../base/pool.js';
import type { BlockStore } from '../chain/block-store.js';
import { idOf, type Origin } from '../l1/contracts.js';
import { baseOf, entryAt, hasMend, type Entry, type Ledger } from '../l1/ledger.js';
import type { View, Watcher } from '../l1/watcher.js';
import type { Genesis } from '../rules/genesis.js';
import type { Tip } from '../rules/plan.js';
import { sortable, type Store } from '../state/store.js';
import { MissingPreimage } from '../state/trie.js';
import type { Judge, Steps } from './judge.js';

/** Why derivation does not pass a checkpoint. The last three kinds are no verdicts, and are tried again. */
export interface Stop {
  entry: Entry;
  /** `unmended`: its own blobs are unreadable, and it has untried mends but no missing one. */
  kind: 'invalid' | 'unreadable' | 'diverged' | 'unavailable' | 'unmended' | 'unexecuted';
  reason: string;
  /** L1's time at the end of the first and of the latest step that failed, in seconds. Outages move the first. */
  since: number;
  triedAt: number;
}

export interface Progress {
  /** The newest checkpoint up to which all are followed. */
  followed: number;
  /** The same, without those that depend on a mend that is neither final nor deep. */
  endorsable: number;
  stop: Stop | undefined;
}

/** The events that a followed checkpoint's data came from. It counts for as long as L1 has them. */
interface Source {
  posting: string;
  mend: Origin | undefined;
}

type Failure = Pick<Stop, 'kind' | 'reason'>;

/** A judgement of a checkpoint with the mends that it had at one time of L1. */
interface Attempt {
  entry: Entry;
  steps: Steps<Failure | undefined>;
}

/** In L1's seconds. */
interface Span {
  start: number;
  end: number;
}

const mendDepth = 12;
/** A longer time between two tries to get data, or two views of L1, was an outage, and counts as this long. */
const longestPauseSeconds = 120;

export const isVerdict = ({ kind }: Stop): boolean => ['invalid', 'unreadable', 'diverged'].includes(kind);
export const tipName = (number: number): string => `tip/${sortable(number)}`;
const sourceName = (number: number): string => `source/${sortable(number)}`;
const isSamePosting = (a: Entry, b: Entry): boolean => idOf(a.origin) === idOf(b.origin);
const newestEventOf = ({ origin, shelved, mends }: Entry): string =>
  idOf(mends.at(-1)?.origin ?? shelved?.newest ?? origin);

/** No false mend moves `since`, or a stranger could put off objections and vetoes. */
function sinceOf(before: Stop | undefined, { kind }: Failure, { start, end }: Span): number {
  // Data that has come at last gets its own time to execute.
  if (!before || (kind !== before.kind && kind === 'unexecuted')) return end;
  return before.since + (kind === 'unexecuted' ? 0 : Math.max(0, start - before.triedAt - longestPauseSeconds));
}

/** Judges L1's checkpoints in order. It stores only those that it follows, so a restart judges the others anew. */
export class Derivation {
  private readonly sources = new Map<number, Source>();
  private readonly store: Store;
  private stop: Stop | undefined;
  private paused: Attempt | undefined;
  private latestTry: Span = { start: 0, end: 0 };

  constructor(private readonly genesis: Genesis, private readonly blocks: BlockStore, private readonly judge: Judge) {
    this.store = blocks.store;
    for (const name of this.store.names('source/')) {
      this.sources.set(Number(name.split('/')[1]), this.store.get<Source>(name)!);
    }
  }

  progress({ ledger, head, finalized }: View): Progress {
    const followed = this.followedIn(ledger);
    const endorsable = this.followedIn(ledger, Math.max(finalized, head.number - mendDepth));
    return { followed, endorsable, stop: this.stopAt(entryAt(ledger, followed + 1)) };
  }

  /** The end of a followed checkpoint, unless the base has passed it. */
  tipOf(number: number): Tip | undefined {
    return this.store.get(tipName(number));
  }

  /** Whether the next step has work, although the last one has thrown. */
  get hasMendsToTry(): boolean {
    return this.paused !== undefined;
  }

  /** Moves the end of the running try, but not past an outage: its failure says nothing about the time after one. */
  observe({ head }: View): void {
    if (head.time <= this.latestTry.end + longestPauseSeconds) this.latestTry.end = head.time;
  }

  /** Judges the next checkpoint, and says whether it is followed. It throws for as long as derivation stands. */
  async step(view: View): Promise<boolean> {
    const { followed, stop } = this.progress(view);
    const entry = entryAt(view.ledger, followed + 1);
    let attempt = entry && this.paused && isSamePosting(entry, this.paused.entry) ? this.paused : undefined;
    this.paused = undefined;
    // An event that is not read yet may remove an unproven checkpoint.
    if (!entry || (!view.isCurrent && entry.number > view.ledger.proven)) return false;
    if (!stop || (!isVerdict(stop) && this.latestTry.start !== view.head.time)) {
      attempt ??= { entry, steps: this.follow(view, entry) };
    }
    const failure = attempt ? await this.advance(attempt, stop, view.head.time) : stop;
    if (failure) throw new Error(`checkpoint ${entry.number} is ${failure.kind}: ${failure.reason}`);
    return true;
  }

  /** Drops some of what lies below the newest settled proof that is followed, and says whether it had work. */
  prune(watcher: Watcher): boolean {
    if (this.blocks.prune()) return true;
    if (!watcher.view) return false;
    const { ledger } = watcher.settled;
    const { ledger: newest } = watcher.view;
    const base = baseOf(ledger).number;
    const limit = Math.min(this.followedIn(ledger), this.followedIn(newest), newest.proven);
    const next = ledger.proofs.findLast(({ to }) => to <= limit)?.to ?? base;
    if (next <= base) return false;
    watcher.rebase(next, () => {
      this.blocks.finalise(this.tipOf(next)!.header);
      for (let number = base; number < next; number++) {
        this.store.remove(tipName(number));
        this.store.remove(sourceName(number + 1));
      }
    });
    for (let number = base + 1; number <= next; number++) this.sources.delete(number);
    return true;
  }

  private async advance(attempt: Attempt, before: Stop | undefined, time: number): Promise<Failure | undefined> {
    const { entry, steps } = attempt;
    const span = this.latestTry = { start: time, end: time };
    const next = await steps.next();
    if (!next.done) this.paused = attempt;
    const failure = next.value;
    this.stop = failure && { ...failure, entry, since: sinceOf(before, failure, span), triedAt: span.end };
    return failure;
  }

  private stopAt(entry: Entry | undefined): Stop | undefined {
    const { stop } = this;
    if (!entry || !stop || !isSamePosting(entry, stop.entry)) return undefined;
    const hasNewMend = stop.kind === 'unreadable' && newestEventOf(entry) !== newestEventOf(stop.entry);
    return hasNewMend ? { ...stop, kind: 'unmended' } : stop;
  }

  private followedIn(ledger: Ledger, lastMendBlock = Infinity): number {
    for (let number = baseOf(ledger).number; ; number++) {
      const [entry, source] = [entryAt(ledger, number + 1), this.sources.get(number + 1)];
      if (!entry || source?.posting !== idOf(entry.origin)) return number;
      const { mend } = source;
      if (mend && (mend.block > lastMendBlock || !hasMend(ledger, entry, mend))) return number;
    }
  }

  private async *follow({ ledger, terms }: View, entry: Entry): Steps<Failure | undefined> {
    const parent = this.tipOf(entry.number - 1);
    if (!parent) throw this.store.damaged(tipName(entry.number - 1));
    try {
      const verdict = yield* this.judge.judge({ genesis: this.genesis, forks: terms.forks }, ledger, entry, parent);
      if (verdict.kind !== 'followed') return verdict;
      const source: Source = { posting: idOf(entry.origin), mend: verdict.mend };
      this.store.write(() => {
        this.store.put(tipName(entry.number), verdict.tip);
        this.store.put(sourceName(entry.number), source);
        this.blocks.resetBrought(Number(parent.header.number) + 1, Number(verdict.tip.header.number));
      });
      this.sources.set(entry.number, source);
      return undefined;
    } catch (error) {
      if (error instanceof Unavailable) return { kind: 'unavailable', reason: describe(error) };
      if (error instanceof Crashed) return { kind: 'unexecuted', reason: describe(error) };
      throw error instanceof MissingPreimage ? this.store.damaged(error.hash) : error;
    }
  }
}
