// The checkpoints in a frame.
import { setImmediate } from 'node:timers/promises';
import { brotliDecompressSync } from 'node:zlib';
import { copyOf, type Hex } from '../base/bytes.js';
import { hashOf, keccak } from '../base/crypto.js';
import { demand, Malformed } from '../base/errors.js';
import * as rlp from '../base/rlp.js';
import { mostDeposits } from './deposits.js';
import type { Frame } from './frame.js';
import { decodeHeader, mostTransactions, type Block, type Header } from './header.js';

export interface CheckpointHeader {
  payloadHash: Hex;
  slot: bigint;
  parent: Hex;
  firstBlock: bigint;
  chunks: number;
  chunksHash: Hex;
  blockHash: Hex;
  stateRoot: Hex;
  inHash: Hex;
}

export interface Checkpoint {
  header: CheckpointHeader;
  /** They stay encoded, because a body can have millions of transactions. */
  chunks: rlp.Item[];
}

const mostChunks = 2457;

export function decodeCheckpointHeader(item: rlp.Item | undefined): CheckpointHeader {
  const [slot, parent, firstBlock, chunks, chunksHash, blockHash, stateRoot, inHash, ...rest] = rlp.readList(item, 12);
  const [outHash, timestamp, feeRecipient, gasUsed] = rest;
  rlp.readHex(outHash, 32);
  rlp.readInteger(timestamp, 8);
  rlp.readHex(feeRecipient, 20);
  rlp.readInteger(gasUsed, 8);
  return {
    payloadHash: hashOf(item!),
    slot: rlp.readInteger(slot, 8),
    parent: rlp.readHex(parent, 32),
    firstBlock: rlp.readInteger(firstBlock, 8),
    chunks: Number(rlp.readInteger(chunks, 4)),
    chunksHash: rlp.readHex(chunksHash, 32),
    blockHash: rlp.readHex(blockHash, 32),
    stateRoot: rlp.readHex(stateRoot, 32),
    inHash: rlp.readHex(inHash, 32),
  };
}

/** A signed transaction uses 21,000 gas also after its refund (EIP-7623). A deposit that fails can use none. */
const capacityOf = ({ gasUsed }: Header): number =>
  Math.min(mostDeposits + Number(gasUsed / 21_000n), mostTransactions);

export function blockOf(chunk: rlp.Item): Block {
  // A copy, since a thread would get the whole body with a view of it.
  const [, , item, list] = rlp.readList(copyOf(chunk), 4);
  const header = decodeHeader(item);
  return { header, transactions: rlp.readList(list, capacityOf(header)).map(rlp.readBytes) };
}

function requireChain({ header, chunks }: Checkpoint): void {
  demand(chunks.length === header.chunks, 'the header states another number of chunks');
  let last: Header | undefined;
  for (const [index, chunk] of chunks.entries()) {
    const next = decodeHeader(rlp.readList(chunk, 4)[2]);
    demand(next.number === header.firstBlock + BigInt(index), 'a block has another number');
    demand(!last || next.parentHash === last.hash, 'a block does not follow the one before it');
    last = next;
  }
  demand(last?.hash === header.blockHash && last.stateRoot === header.stateRoot, 'the header names another last block');
}

/** For a header that a quorum has signed. It vouches for the blocks' headers, whose gas then bounds the work. */
export async function requireConsistent(checkpoint: Checkpoint): Promise<void> {
  requireChain(checkpoint);
  const { header, chunks } = checkpoint;
  const hashes: Uint8Array[] = [];
  for (const [index, chunk] of chunks.entries()) {
    const [producer, flag, blockHeader] = rlp.readList(chunk, 4);
    const isLast = rlp.readInteger(flag, 1);
    demand(isLast <= 1n, 'isLast is no boolean');
    hashes.push(keccak(rlp.list([
      ...[header.slot, rlp.readHex(producer, 20), index, isLast, header.inHash].map(rlp.scalar),
      blockHeader!,
      rlp.list(blockOf(chunk).transactions.map((transaction) => rlp.scalar(keccak(transaction)))),
    ])));
    await setImmediate();
  }
  demand(hashOf(...hashes) === header.chunksHash, 'the chunks do not give chunksHash');
}

function decompress({ stored, bodyLength }: Frame): Uint8Array {
  try {
    return brotliDecompressSync(stored, { maxOutputLength: bodyLength + 1 });
  } catch (cause) {
    // A lack of memory is no fault of the stream.
    if (!/FORMAT|Z_BUF_ERROR|BUFFER_TOO_LARGE/.test((cause as { code?: string }).code ?? '')) throw cause;
    throw new Malformed('the body is no complete Brotli stream of its length', { cause });
  }
}

/** It looks into no chunk, since anybody can have made the body. */
export function readBody(frame: Frame): Checkpoint[] {
  const body = frame.format === 0 ? frame.stored : decompress(frame);
  demand(body.length === frame.bodyLength, 'the body has another length than the head states');
  if (frame.format === 2) {
    const items = rlp.readSequence(body, mostChunks + 1);
    return [{ header: decodeCheckpointHeader(items.at(-1)), chunks: items.slice(0, -1) }];
  }
  const checkpoints: Checkpoint[] = [];
  for (const item of rlp.readSequence(body, frame.format === 3 ? 256 : 1)) {
    const [version, header, chunks] = rlp.readList(item, 3);
    demand(rlp.readInteger(version, 1) === 1n, 'a checkpoint has an unknown version');
    const before = checkpoints.at(-1);
    const next = { header: decodeCheckpointHeader(header), chunks: rlp.readList(chunks, mostChunks) };
    demand(!before || next.header.parent === before.header.payloadHash, 'the batch is no chain');
    checkpoints.push(next);
  }
  return checkpoints;
}
