// Checkpoints, deposits, limits and proof statements, as docs/internals/derivation.md has them.
import { brotliDecompressSync } from 'node:zlib';
import { type NestedUint8Array, RLP } from '@ethereumjs/rlp';
import { bytesToBigInt, bytesToHex, concatBytes, hexToBytes, type PrefixedHexString as Hex } from '@ethereumjs/util';
import { type Frame, isAttested, must, type Posted, Rejection, same, unpack } from './blobs.js';
import { type Chain, DEPOSIT_TYPE } from './chain.js';
import { differences, hashOf, type Header, headerOf, isFeeTarget, keccak, word } from './header.js';

type Item = Uint8Array | NestedUint8Array;

export interface Message { index: number; sender: Hex; to: Hex; value: string; gasLimit: number; data: Hex }
export interface Queued { inHash: Uint8Array; gasLimit: number; transaction: Uint8Array }
export interface Proposed extends Posted { blobsHash: Hex; depositCount: number }
export interface Executed { header: Header; dataUsed: number }
export type Verdict = 'invalid' | 'unreadable' | 'diverged' | 'followed';

interface Chunk { block: Header; transactions: Uint8Array[]; hash: Uint8Array }
interface Checkpoint extends Posted { parent: Hex; inHash: Uint8Array; chunks: Chunk[] }

// The length of each field in bytes. A negative number stands for an integer of at most that many bytes.
const CHECKPOINT_FIELDS = [-8, 32, -8, -4, 32, 32, 32, 32, 32, -8, 20, -8];
const BLOCK_FIELDS = [32, 32, 20, 32, 32, 32, 256, 0, -8, -8, -8, -8, null, 32, 8, -32, 32, -8, -8, 32, 32];

const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0);

export function inboxOf(messages: Message[]): Queued[] {
  let inHash = word(0);
  return messages.map(({ index, sender, to, value, gasLimit, data }) => {
    const message = keccak(word(index), word(sender), word(to), word(value), word(gasLimit), keccak(hexToBytes(data)));
    inHash = keccak(inHash, message);
    const mint = BigInt(value) % 2n ** 128n, high = BigInt(value) >> 128n;
    const fields = [keccak(word(0), inHash), sender, to, mint, high === 0n ? mint : high - 1n, gasLimit, 0, data];
    return { inHash, gasLimit, transaction: concatBytes(word(DEPOSIT_TYPE, 1), RLP.encode(fields)) };
  });
}

/** Runs a library's function whose errors mean bad input. */
function parsed<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Rejection(String(error));
  }
}

function listIn(item: Item | undefined, length?: number): Item[] {
  must(Array.isArray(item) && item.length === (length ?? item.length), 'a list has its items');
  return item;
}

function bytesIn(item: Item | undefined, size: number | null = null): Uint8Array {
  must(item instanceof Uint8Array, 'a field is a string');
  must(size === null || (size < 0 ? item.length <= -size && item[0] !== 0 : item.length === size), 'a field fits');
  return item;
}

const fieldsIn = (item: Item | undefined, sizes: (number | null)[]): Uint8Array[] =>
  listIn(item, sizes.length).map((field, i) => bytesIn(field, sizes[i]));

function checkpointOf(headerItem: Item | undefined, chunkItems: Item[]): Checkpoint {
  const fields = fieldsIn(headerItem, CHECKPOINT_FIELDS), field = (i: number): Uint8Array => fields[i]!;
  const slot = field(0), inHash = field(7);
  must(chunkItems.length >= 1 && chunkItems.length <= 2457, 'a checkpoint has 1 to 2,457 chunks');
  const chunks = chunkItems.map((item, i): Chunk => {
    const [producer, isLast, blockItem, list] = listIn(item, 4), block = headerOf(fieldsIn(blockItem, BLOCK_FIELDS));
    const transactions = listIn(list).map((one) => bytesIn(one)), hashes = transactions.map((raw) => keccak(raw));
    must(bytesToBigInt(bytesIn(isLast, -1)) <= 1n && transactions.length <= 65_536, 'a chunk is well-formed');
    must(same(block.ommersHash, keccak(RLP.encode([]))) && same(block.nonce, word(0, 8)), 'the constants are right');
    must(block.extraData.length <= 32 && block.number === bytesToBigInt(field(2)) + BigInt(i), 'a block fits');
    const hash = keccak(RLP.encode([slot, bytesIn(producer, 20), i, isLast, inHash, blockItem, hashes]));
    return { block, transactions, hash };
  });
  const last = chunks.at(-1)!.block;
  must(chunks.slice(1).every(({ block }, i) => same(block.parentHash, hashOf(chunks[i]!.block))), 'blocks are linked');
  must(bytesToBigInt(field(3)) === BigInt(chunks.length), 'the header counts the chunks');
  must(same(field(4), keccak(...chunks.map(({ hash }) => hash))), 'the header names the chunks');
  must(same(field(5), hashOf(last)) && same(field(6), last.stateRoot), 'the header names the last block');
  const payloadHash = bytesToHex(keccak(RLP.encode(fields)));
  return { slot: Number(bytesToBigInt(slot)), payloadHash, parent: bytesToHex(field(1)), inHash, chunks };
}

function checkpointsIn({ format, stored, bodyLength }: Frame): Checkpoint[] {
  const body = format === 0
    ? stored
    : new Uint8Array(parsed(() => brotliDecompressSync(stored, { maxOutputLength: bodyLength })));
  must(body.length === bodyLength, 'the body has the stated length');
  const items: Item[] = [];
  for (let rest = body; rest.length > 0;) {
    const { data, remainder } = parsed(() => RLP.decode(rest, true));
    items.push(data);
    rest = remainder;
  }
  must(same(Buffer.concat(items.map((item) => RLP.encode(item))), body), 'the RLP is canonical');
  if (format === 2) return [checkpointOf(items.at(-1), items.slice(0, -1))];
  must(items.length >= 1 && items.length <= (format === 3 ? 256 : 1), 'the body has as many checkpoints as it may');
  const checkpoints = items.map((item) => {
    const [version, header, chunks] = listIn(item, 3);
    must(bytesIn(version, 1)[0] === 1, 'the version is 1');
    return checkpointOf(header, listIn(chunks));
  });
  must(checkpoints.slice(1).every(({ parent }, i) => parent === checkpoints[i]!.payloadHash), 'a batch is linked');
  return checkpoints;
}

/** The packed length of each signed transaction of a block. */
export function packedLengths(transactions: Uint8Array[]): number[] {
  const seen = Buffer.concat(transactions), table = new Map<number, number>();
  let end = 0;
  return transactions.map(({ length }) => {
    let at = end, literals = 0, matches = 0;
    for (end += length; at + 4 <= end;) {
      const key = Math.imul(seen.readUInt32LE(at), 2654435761) >>> 17, before = table.get(key);
      table.set(key, at);
      let n = 0;
      while (before !== undefined && at + n < end && seen[before + n] === seen[at + n]) n++;
      if (n >= 6) matches++; else literals++;
      at += n >= 6 ? n : 1;
    }
    literals += end - at;
    return Math.min(length, Math.max(literals + (literals >> 5) + 3 * matches, (length + 3) >> 2));
  });
}

export const isInsideBatch = ({ blobsHash }: Proposed): boolean =>
  BigInt(blobsHash) !== 0n && BigInt(blobsHash) < 2n ** 160n;

/** Judges the checkpoints of a version 3 rollup in order. It cannot go on after one that it does not follow. */
export class Derivation {
  readonly blocks: Executed[] = [];
  /** The rule that the last checkpoint broke. */
  reason = '';
  #parent = { payloadHash: bytesToHex(word(0)), consumed: 0, isInsideBatch: false };

  constructor(readonly chain: Chain, readonly committee: Hex[], readonly inbox: Queued[]) {}

  async judge(event: Proposed, blobs: Uint8Array[]): Promise<Verdict> {
    const inside = isInsideBatch(event);
    if (!inside && !isAttested(this.chain.genesis, this.committee, event, blobs[0]!)) return 'invalid';
    let verdict: Verdict = 'unreadable';
    try {
      const frame = unpack(blobs);
      must(frame.format !== 3 || inside || this.#parent.isInsideBatch, 'only a batch has format 3');
      const checkpoint = checkpointsIn(frame).slice(inside ? 0 : -1)
        .find(({ slot, payloadHash }) => slot === event.slot && payloadHash === event.payloadHash);
      must(checkpoint !== undefined, 'the body has the posted header');
      verdict = 'diverged';
      const consumed = await this.#execute(checkpoint);
      this.#parent = { payloadHash: event.payloadHash, consumed, isInsideBatch: inside };
      return 'followed';
    } catch (error) {
      if (!(error instanceof Rejection)) throw error;
      this.reason = error.message;
      return verdict;
    }
  }

  /** Returns how many messages are consumed after the checkpoint. */
  async #execute({ slot, parent, inHash, chunks }: Checkpoint): Promise<number> {
    const { chain } = this, { timing, fees, slotLimits, maxTransactionsPerChunk } = chain.rulesIn(slot);
    must(parent === this.#parent.payloadHash && chunks.length <= timing.maxChunksPerSlot, 'it extends its parent');
    const consumed = [word(0), ...this.inbox.map((one) => one.inHash)].findIndex((hash) => same(hash, inHash));
    must(consumed >= this.#parent.consumed, 'inHash is of the inbox, and does not go back');
    const messages = this.inbox.slice(this.#parent.consumed, consumed);
    must(messages.length <= 64 && sum(messages.map(({ gasLimit }) => gasLimit)) <= 8_000_000, 'the deposits fit');
    const left = { ...slotLimits }, isPacked = slotLimits.blobs !== undefined;
    for (const [index, { block, transactions }] of chunks.entries()) {
      const deposits = index === 0 ? messages.map(({ transaction }) => transaction) : [];
      const signed = transactions.slice(deposits.length);
      must(deposits.every((raw, i) => same(raw, transactions[i] ?? word(0, 0))), 'the deposits come first');
      must(signed.every((raw) => raw[0]! >= 0xc0 || [1, 2, 4].includes(raw[0]!)), 'the others are signed');
      must(signed.every((raw) => raw.length <= 131_072), 'no transaction is too long');
      must(block.extraData.length === 0 || (!!fees.target && isFeeTarget(block.extraData)), 'extraData is allowed');
      const gas = (await chain.execute(block, transactions, { slot, index }).catch((error: unknown) => {
        throw new Rejection(String(error));
      })).map(Number);
      const data = sum(isPacked ? packedLengths(signed) : signed.map(({ length }) => length));
      must(sum(gas.slice(deposits.length)) <= Math.max(0, left.gas), 'the gas fits');
      must(signed.length <= Math.min(Math.max(0, left.transactions), maxTransactionsPerChunk), 'the count fits');
      must(data <= Math.min(Math.max(0, left.dataBytes), isPacked ? 2 ** 21 : Infinity), 'the data fits');
      const differing = differences(chain.head, block);
      must(differing.length === 0, `the block differs in ${differing.join(', ')}`);
      const dataUsed = data + sum(deposits.map(({ length }) => length));
      left.gas -= sum(gas);
      left.transactions -= transactions.length;
      left.dataBytes -= dataUsed;
      this.blocks.push({ header: chain.head, dataUsed });
    }
    return consumed;
  }
}

/** `events` has every checkpoint under its number. */
export function statementOf(l1ChainId: number, rollup: Hex, events: Proposed[], proven: number, to: number): Hex {
  let list: Uint8Array[] = [];
  const entries = events.slice(proven, to + 1).map((event, i) => {
    const { payloadHash, blobsHash, slot, depositCount } = event;
    if (!isInsideBatch(event)) {
      list = [word(payloadHash)];
      return keccak(word(payloadHash), word(blobsHash), word(slot), word(depositCount));
    }
    list.push(word(slot, 5), word(depositCount, 5), word(payloadHash));
    return isInsideBatch(events[proven + i + 1]!) ? word(0) : keccak(...list);
  });
  return bytesToHex(keccak(word(l1ChainId), word(rollup), word(proven), word(to), keccak(...entries)));
}
