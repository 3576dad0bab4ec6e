// The checkpoints in a frame.
import { setImmediate } from 'node:timers/promises';
import { brotliDecompressSync } from 'node:zlib';
import type { Hex } from '../base/bytes.js';
import { hashOf, keccak } from '../base/crypto.js';
import { demand, Malformed } from '../base/errors.js';
import * as rlp from '../base/rlp.js';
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

export function blockOf(chunk: rlp.Item): Block {
  // A copy, since a thread would get the whole body with a view of it.
  const [, , header, list] = rlp.readList(Buffer.from(chunk), 4);
  return { header: decodeHeader(header), transactions: rlp.readList(list, mostTransactions).map(rlp.readBytes) };
}

async function consistent(headerItem: rlp.Item | undefined, chunks: rlp.Item[]): Promise<Checkpoint> {
  const header = decodeCheckpointHeader(headerItem);
  demand(chunks.length === header.chunks, 'the header states another number of chunks');
  const hashes: Uint8Array[] = [];
  let last: Header | undefined;
  for (const [index, chunk] of chunks.entries()) {
    const block = blockOf(chunk);
    const [producer, flag, blockHeader] = rlp.readList(chunk, 4);
    const isLast = rlp.readInteger(flag, 1);
    demand(isLast <= 1n, 'isLast is no boolean');
    demand(block.header.number === header.firstBlock + BigInt(index), 'a block has another number');
    demand(!last || block.header.parentHash === last.hash, 'a block does not follow the one before it');
    hashes.push(keccak(rlp.list([
      ...[header.slot, rlp.readHex(producer, 20), index, isLast, header.inHash].map(rlp.scalar),
      blockHeader!,
      rlp.list(block.transactions.map((transaction) => rlp.scalar(keccak(transaction)))),
    ])));
    last = block.header;
    await setImmediate();
  }
  demand(hashOf(...hashes) === header.chunksHash, 'the chunks do not give chunksHash');
  demand(last?.hash === header.blockHash && last.stateRoot === header.stateRoot, 'the header names another last block');
  return { header, chunks };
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

export async function readBody(frame: Frame): Promise<Checkpoint[]> {
  const body = frame.format === 0 ? frame.stored : decompress(frame);
  demand(body.length === frame.bodyLength, 'the body has another length than the head states');
  if (frame.format === 2) {
    const items = rlp.readSequence(body, mostChunks + 1);
    return [await consistent(items.at(-1), items.slice(0, -1))];
  }
  const checkpoints: Checkpoint[] = [];
  for (const item of rlp.readSequence(body, frame.format === 3 ? 256 : 1)) {
    const [version, header, chunks] = rlp.readList(item, 3);
    demand(rlp.readInteger(version, 1) === 1n, 'a checkpoint has an unknown version');
    const [before, next] = [checkpoints.at(-1), await consistent(header, rlp.readList(chunks, mostChunks))];
    demand(!before || next.header.parent === before.header.payloadHash, 'the batch is no chain');
    checkpoints.push(next);
  }
  return checkpoints;
}
