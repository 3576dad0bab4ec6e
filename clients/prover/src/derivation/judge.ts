// The table of verdicts. Waiting is an exception.
import type { Hex } from '../base/bytes.js';
import { describe, Malformed, Unavailable } from '../base/errors.js';
import type { Verifier } from '../chain/verifier.js';
import type { BlobReader } from '../l1/blobs.js';
import { idOf, type Origin } from '../l1/contracts.js';
import { committeeOf, entryAt, inHashAt, messagesOf, postingOf, type Entry, type Ledger } from '../l1/ledger.js';
import { faultOfAttestations } from '../rules/attestations.js';
import { blockOf, readBody, type Checkpoint } from '../rules/body.js';
import { depositOf } from '../rules/deposits.js';
import { readFrame } from '../rules/frame.js';
import { explain } from '../rules/header.js';
import { plan, type Tip } from '../rules/plan.js';
import { requireKnownRules, type Rules } from '../rules/schedule.js';
import { isInsideBatch } from '../rules/statements.js';

export type Verdict =
  | { kind: 'followed'; tip: Tip; mend: Origin | undefined }
  | { kind: 'invalid' | 'unreadable' | 'diverged'; reason: string };

/** A string says why the blobs do not decode. */
type Body = { isBatch: boolean; checkpoints: Checkpoint[] } | string;

async function decode(blobs: Uint8Array[]): Promise<Body> {
  try {
    const frame = readFrame(blobs);
    return { isBatch: frame.format === 3, checkpoints: await readBody(frame) };
  } catch (error) {
    if (error instanceof Malformed) return `its blobs do not decode: ${describe(error)}`;
    throw error;
  }
}

function find(checkpoints: Checkpoint[], { payloadHash, slot }: Entry): Checkpoint | undefined {
  return checkpoints.find(({ header }) => header.payloadHash === payloadHash && header.slot === BigInt(slot));
}

function select(body: Body, entry: Entry, isOfBatch: boolean): Checkpoint | string {
  if (typeof body === 'string') return body;
  if (body.isBatch && !isOfBatch) return 'its blobs hold a batch';
  return find(body.checkpoints.slice(isInsideBatch(entry) ? 0 : -1), entry) ?? 'its blobs lack its header';
}

export class Judge {
  /** The newest posting, since a batch or a retry reads it again, with the mends that do not fit. */
  private posting: { blobsHash: Hex; first: Uint8Array; body: Body; unfit: Set<string> } | undefined;

  constructor(private readonly blobs: BlobReader, private readonly verifier: Pick<Verifier, 'verify'>) {}

  /** @param parent The end of the checkpoint before it, which is followed. */
  async judge(rules: Rules, ledger: Ledger, entry: Entry, parent: Tip): Promise<Verdict> {
    const together = postingOf(ledger, entry.number);
    const last = together.at(-1)!;
    // A fork inside a batch may have changed the format of the blobs that all its checkpoints share.
    requireKnownRules(rules, last.slot);
    if (this.posting?.blobsHash !== last.blobsHash) {
      const blobs = await this.blobs.ofPosting(last);
      this.posting = { blobsHash: last.blobsHash, first: blobs[0]!, body: await decode(blobs), unfit: new Set() };
    }
    const { first, body, unfit } = this.posting;
    if (!isInsideBatch(entry)) {
      const reason = faultOfAttestations(rules.genesis, entry, committeeOf(ledger, entry.slot)!, first);
      if (reason !== undefined) return { kind: 'invalid', reason };
    }
    const own = select(body, entry, together.length > 1);
    const { checkpoint = own, mend } = typeof own === 'string' ? await this.findMend(entry, unfit) : {};
    if (typeof checkpoint === 'string') return { kind: 'unreadable', reason: checkpoint };
    const tip = await this.execute(rules, ledger, entry, checkpoint, parent);
    return typeof tip === 'string' ? { kind: 'diverged', reason: tip } : { kind: 'followed', tip, mend };
  }

  /** All mends that fit hold the same blocks, so one without blobs hides no later one. */
  private async findMend(entry: Entry, unfit: Set<string>): Promise<{ checkpoint?: Checkpoint; mend?: Origin }> {
    let unavailable: Unavailable | undefined;
    for (const mend of entry.mends.filter(({ origin }) => !unfit.has(idOf(origin)))) {
      try {
        const body = await decode(await this.blobs.ofMend(mend));
        const checkpoint = typeof body === 'string' ? undefined : find(body.checkpoints, entry);
        if (checkpoint) return { checkpoint, mend: mend.origin };
        unfit.add(idOf(mend.origin));
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        unavailable = error;
      }
    }
    if (unavailable) throw unavailable;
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
