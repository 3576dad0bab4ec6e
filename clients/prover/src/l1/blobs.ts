import { isError } from 'ethers/utils';
import { fromHex, split, toHex, type Hex } from '../base/bytes.js';
import { hashesOfPrefixes, hashOf } from '../base/crypto.js';
import { describe, Unavailable } from '../base/errors.js';
import { Pool } from '../base/pool.js';
import { blobBytes, mostBlobs } from '../rules/frame.js';
import type { Genesis } from '../rules/genesis.js';
import type { BlobSource, KeptBlobs } from './blob-sources.js';
import { abi, eventsOf, topicOf, type Origin } from './contracts.js';
import type { Endpoints, L1Block } from './endpoints.js';
import type { Entry, Mend } from './ledger.js';

/** Gives blobs that have their versioned hashes, or throws. */
export interface BlobReader {
  ofPosting(last: Entry): Promise<Uint8Array[]>;
  ofMend(mend: Mend): Promise<Uint8Array[]>;
}

const partSlots = 1024;
const commitmentTimeoutMs = 300_000;
const hashesIn = (bytes: Hex): Hex[] => split(fromHex(bytes), 32).map(toHex);

/** The parts in the first 64 encodings of `proposeWith`, for postings from before version 4. */
function* partsInCalldata(input: Buffer): Generator<Hex[]> {
  const selector = fromHex(abi.getFunction('proposeWith')!.selector);
  for (let at = input.indexOf(selector), i = 0; at >= 0 && i < 64; at = input.indexOf(selector, at + 1), i++) {
    try {
      yield [...abi.decodeFunctionData('proposeWith', input.subarray(at))[4] as Hex[]].flatMap(hashesIn);
    } catch (error) {
      // Any calldata can hold those four bytes. ethers defers some errors until a value is read.
      const isOtherData = isError(error, 'BUFFER_OVERRUN') || isError(error, 'INVALID_ARGUMENT')
        || describe(error).includes('deferred error');
      if (!isOtherData) throw error;
    }
  }
}

export class Blobs implements BlobReader {
  readonly hasher = new Pool<Uint8Array, Hex | undefined>(new URL('blob-worker.js', import.meta.url), 1);
  /** Checked blobs, the last used one last, so that a retry or another mend fetches only what it lacks. */
  private readonly recent = new Map<Hex, Uint8Array>();

  constructor(
    private readonly l1: Endpoints, private readonly genesis: Genesis, private readonly sources: BlobSource[],
    private readonly kept: KeptBlobs,
  ) {}

  async ofPosting({ origin, blobsHash }: Entry): Promise<Uint8Array[]> {
    const transaction = await this.l1.transaction(origin.transaction, origin.blockHash);
    if (!transaction) throw new Unavailable(`L1 lacks the transaction ${origin.transaction}`);
    const own = transaction.blobVersionedHashes ?? [];
    const fits = (ahead: Hex[]): boolean => hashOf(Buffer.concat([...own, ...ahead].map(fromHex))) === blobsHash;
    if (fits([])) return this.read(origin, own, []);
    const filter = { address: this.genesis.rollup, topics: [topicOf('BlobsNamed'), blobsHash] };
    const named = eventsOf(await this.l1.logsOf(filter, origin.blockHash))
      .flatMap((event) => event.name === 'BlobsNamed' ? [hashesIn(event.args[1]).slice(own.length)] : []);
    const ahead = named.find(fits) ?? [...partsInCalldata(fromHex(transaction.input))].find(fits);
    if (!ahead) throw new Unavailable(`the transaction ${origin.transaction} does not name its blobs`);
    if (ahead.length < mostBlobs) return this.read(origin, own, ahead);
    // Their number alone breaks the format.
    return [...await this.read(origin, own, []), ...ahead.map(() => new Uint8Array(0))];
  }

  ofMend({ origin, own, ahead }: Mend): Promise<Uint8Array[]> {
    const [first, rest] = [hashesIn(own), hashesIn(ahead)];
    // Too many blobs break the format, as none do.
    return first.length + rest.length > mostBlobs ? Promise.resolve([]) : this.read(origin, first, rest);
  }

  private async read(origin: Origin, own: Hex[], ahead: Hex[]): Promise<Uint8Array[]> {
    const posting = await this.l1.blockWithHash(origin.blockHash);
    const blocks = ahead.some((hash) => !this.recent.has(hash)) ? await this.locate(ahead, posting) : undefined;
    for (const hash of this.recent.keys()) {
      if (this.recent.size > mostBlobs && !ahead.includes(hash)) this.recent.delete(hash);
    }
    const blobs: Uint8Array[] = [];
    for (const hash of [...own, ...ahead]) {
      const blob = this.recent.get(hash) ?? await this.fetch(hash, blocks?.get(hash) ?? posting);
      this.recent.delete(hash);
      this.recent.set(hash, blob);
      blobs.push(blob);
    }
    return blobs;
  }

  /** The blocks of blobs that were posted ahead. The list does not show its parts, so each run of it may be one. */
  private async locate(ahead: Hex[], posting: L1Block): Promise<Map<Hex, L1Block>> {
    const runs = new Map(ahead.flatMap((_, start) => hashesOfPrefixes(ahead.slice(start).map(fromHex))
      .map((hash, i) => [toHex(hash), ahead.slice(start, start + i + 1)] as const)));
    const earliest = posting.time - (partSlots + 1) * this.genesis.timing.slot / 1000;
    const filter = { address: this.genesis.rollup, topics: [topicOf('BlobsPosted')] };
    const blocks = new Map<Hex, L1Block>();
    for await (const { from, logs } of this.l1.logsBefore(filter, posting.number)) {
      for (const { topics, blockHash } of logs.reverse()) {
        const hashes = runs.get(topics[1]!)?.filter((hash) => !blocks.has(hash)) ?? [];
        if (hashes.length === 0) continue;
        const block = await this.l1.blockWithHash(blockHash);
        for (const hash of hashes) blocks.set(hash, block);
      }
      if (ahead.every((hash) => blocks.has(hash)) || (await this.l1.block(from)).time < earliest) break;
    }
    return blocks;
  }

  private async fetch(hash: Hex, block: L1Block): Promise<Uint8Array> {
    const reasons: string[] = [];
    for (const source of [...this.sources, this.kept]) {
      let candidates: Uint8Array[];
      try {
        candidates = await source.candidates(hash, block);
      } catch (error) {
        reasons.push(describe(error));
        continue;
      }
      for (const blob of candidates) {
        if (blob.length !== blobBytes || await this.hasher.run(blob, commitmentTimeoutMs) !== hash) continue;
        if (source !== this.kept) await this.kept.keep(hash, blob);
        return blob;
      }
      reasons.push(`${source.name} ${candidates.length > 0 ? 'gives other bytes' : 'lacks it'}`);
    }
    throw new Unavailable(`no source has the blob ${hash}; check --beacon and --blobs (${reasons.join('; ')})`);
  }
}
