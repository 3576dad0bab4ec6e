// The table of verdicts. Waiting is an exception.
import type { Hex } from '../base/bytes.js';
import { describe, Malformed, Unavailable } from '../base/errors.js';
import type { Verifier } from '../chain/verifier.js';
import type { BlobReader } from '../l1/blobs.js';
import { idOf, type Origin } from '../l1/contracts.js';
import {
  committeeOf, entryAt, inHashAt, mendAt, mendCount, messagesOf, postingOf, type Entry, type Ledger,
} from '../l1/ledger.js';
import { faultOfAttestations } from '../rules/attestations.js';
import { blockOf, readBody, requireConsistent, type Checkpoint } from '../rules/body.js';
import { depositOf } from '../rules/deposits.js';
import { readFrame } from '../rules/frame.js';
import { explain } from '../rules/header.js';
import { plan, type Tip } from '../rules/plan.js';
import { requireKnownRules, type Rules } from '../rules/schedule.js';
import { isInsideBatch } from '../rules/statements.js';

export type Verdict =
  | { kind: 'followed'; tip: Tip; mend: Origin | undefined }
  | { kind: 'invalid' | 'unreadable' | 'diverged'; reason: string };

/** It pauses between two mends, of which anybody can post any number, and says what it waits for. */
export type Steps<Result> = AsyncGenerator<{ kind: 'unmended' | 'unavailable'; reason: string }, Result, void>;

/** A string says why the blobs do not decode. */
type Body = { isBatch: boolean; checkpoints: Checkpoint[] } | string;
type Result = 'fit' | 'unfit' | 'unavailable' | undefined;

interface Tried {
  /** By the mend's index, so that each takes a few bytes. */
  results: Result[];
  /** The results up to a count are valid for as long as L1 has that event as the last of them. */
  marks: { count: number; event: string }[];
}

/** After so many first tries one missing mend is requested again, since a flood need not end. */
const triesPerRetry = 16;

/** Drops the results of the mends that a reorganisation may have replaced. */
function resultsOf(tried: Tried, ledger: Ledger, entry: Entry): Result[] {
  const eventOf = (count: number): string => idOf(mendAt(ledger, entry, count - 1).origin);
  const all = mendCount(entry);
  tried.results.length = tried.marks.find(({ count, event }) => count <= all && eventOf(count) === event)?.count ?? 0;
  tried.results.length = all;
  tried.marks = [all, entry.shelved?.count ?? 0].filter(Boolean).map((count) => ({ count, event: eventOf(count) }));
  return tried.results;
}

const indexesOf = (results: Result[], sought: Result): number[] =>
  [...results.keys()].filter((index) => results[index] === sought);

/** One pass over the mends that may fit. The caller notes each result before it takes the next index. */
function* queueOf(results: Result[]): Generator<number> {
  const isMissing = (index: number): boolean => results[index] === 'unavailable';
  const missed = indexesOf(results, 'unavailable');
  const retries = [...missed];
  for (const [tries, index] of [...indexesOf(results, 'fit'), ...indexesOf(results, undefined)].entries()) {
    const turn = (tries + 1) % triesPerRetry === 0 ? [index, ...retries.splice(0, 1)] : [index];
    yield* turn;
    retries.push(...turn.filter(isMissing));
  }
  yield* missed.filter(isMissing);
}

function reasonOf(error: unknown): string {
  if (error instanceof Malformed) return `its blobs do not decode: ${describe(error)}`;
  throw error;
}

function decode(blobs: Uint8Array[]): Body {
  try {
    const frame = readFrame(blobs);
    return { isBatch: frame.format === 3, checkpoints: readBody(frame) };
  } catch (error) {
    return reasonOf(error);
  }
}

/** The chunks of the other checkpoints stay unread, because nothing bounds their transactions. */
async function find(checkpoints: Checkpoint[], { payloadHash, slot }: Entry): Promise<Checkpoint | string> {
  const found = checkpoints.find(({ header }) => header.payloadHash === payloadHash && header.slot === BigInt(slot));
  return found ? requireConsistent(found).then(() => found, reasonOf) : 'its blobs lack its header';
}

async function select(body: Body, entry: Entry, isOfBatch: boolean): Promise<Checkpoint | string> {
  if (typeof body === 'string') return body;
  if (body.isBatch && !isOfBatch) return 'its blobs hold a batch';
  return find(body.checkpoints.slice(isInsideBatch(entry) ? 0 : -1), entry);
}

export class Judge {
  /** The newest posting, since a batch or a retry reads it again. */
  private posting: { blobsHash: Hex; blobs: Uint8Array[]; body?: Body; tried: Tried } | undefined;

  constructor(private readonly blobs: BlobReader, private readonly verifier: Pick<Verifier, 'verify'>) {}

  /** @param parent The end of the checkpoint before it, which is followed. */
  async *judge(rules: Rules, ledger: Ledger, entry: Entry, parent: Tip): Steps<Verdict> {
    const together = postingOf(ledger, entry.number);
    const last = together.at(-1)!;
    // A fork inside a batch may have changed the format of the blobs that all its checkpoints share.
    requireKnownRules(rules, last.slot);
    if (this.posting?.blobsHash !== last.blobsHash) {
      const blobs = await this.blobs.ofPosting(last);
      this.posting = { blobsHash: last.blobsHash, blobs, tried: { results: [], marks: [] } };
    }
    const { blobs, tried } = this.posting;
    if (!isInsideBatch(entry)) {
      const reason = faultOfAttestations(rules.genesis, entry, committeeOf(ledger, entry.slot)!, blobs[0]!);
      if (reason !== undefined) return { kind: 'invalid', reason };
    }
    const own = await select(this.posting.body ??= decode(blobs), entry, together.length > 1);
    const { checkpoint = own, mend } = typeof own === 'string' ? yield* this.findMend(ledger, entry, tried) : {};
    if (typeof checkpoint === 'string') return { kind: 'unreadable', reason: checkpoint };
    const tip = await this.execute(rules, ledger, entry, checkpoint, parent);
    return typeof tip === 'string' ? { kind: 'diverged', reason: tip } : { kind: 'followed', tip, mend };
  }

  /** All mends that fit hold the same blocks, so one without blobs hides no later one. */
  private async *findMend(
    ledger: Ledger, entry: Entry, tried: Tried,
  ): Steps<{ checkpoint?: Checkpoint; mend?: Origin }> {
    const results = resultsOf(tried, ledger, entry);
    const lacking = new Set(indexesOf(results, 'unavailable'));
    let missing = new Unavailable('the blobs of a mend cannot be had');
    let tries = 0;
    for (const index of queueOf(results)) {
      if (tries++ > 0) {
        // A missing mend is this prover's own trouble. A stranger's further mends must not turn it into a veto.
        yield lacking.size === 0
          ? { kind: 'unmended', reason: 'its own blobs are unreadable, and its mends are being tried' }
          : { kind: 'unavailable', reason: describe(missing) };
      }
      lacking.delete(index);
      const mend = mendAt(ledger, entry, index);
      try {
        const body = decode(await this.blobs.ofMend(mend));
        const checkpoint = typeof body === 'string' ? body : await find(body.checkpoints, entry);
        results[index] = typeof checkpoint === 'string' ? 'unfit' : 'fit';
        if (typeof checkpoint !== 'string') return { checkpoint, mend: mend.origin };
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        results[index] = 'unavailable';
        lacking.add(index);
        missing = error;
      }
    }
    if (lacking.size > 0) throw missing;
    return {};
  }

  private async execute(
    rules: Rules, ledger: Ledger, entry: Entry, { header, chunks }: Checkpoint, tip: Tip,
  ): Promise<Tip | string> {
    if (header.parent !== entryAt(ledger, entry.number - 1)!.payloadHash) return 'its header names another parent';
    if (entry.depositCount < tip.depositCount || header.inHash !== inHashAt(ledger, entry.depositCount)) {
      return `its inHash is not that of message ${entry.depositCount}`;
    }
    const deposits = messagesOf(ledger, tip.depositCount, entry.depositCount - tip.depositCount).map(depositOf);
    for (const [index, chunk] of chunks.entries()) {
      const block = blockOf(chunk);
      const planned = plan(rules, tip, block, { slot: entry.slot, index }, index === 0 ? deposits : []);
      if ('field' in planned) return explain(block, planned);
      const mismatch = await this.verifier.verify(planned);
      if (mismatch) return explain(block, mismatch.difference);
      tip = planned.tip;
    }
    return tip;
  }
}
