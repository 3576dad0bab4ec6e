// The prover's side of tests/Differential.Tests. It reads one request of JSON from each line, and answers with a line.
import { createInterface } from 'node:readline';
import { fromHex, type Hex } from '../dist/base/bytes.js';
import { Executor, type Mismatch } from '../dist/evm/executor.js';
import { fieldsOfReceipt } from '../dist/evm/receipts.js';
import { allocate } from '../dist/rules/block-zero.js';
import { parseAlloc } from '../dist/rules/genesis.js';
import { decodeHeader, explain, firstDifference, type Block } from '../dist/rules/header.js';
import { tipAt } from '../dist/rules/plan.js';
import { emptyRoot, noPreimages, type Changes } from '../dist/state/trie.js';

interface Start {
  chainId: number;
  isOsaka: boolean;
  alloc: Record<string, unknown>;
}

/** A block as the node has executed it. */
interface Candidate {
  header: Hex;
  transactions: Hex[];
  receipts: Hex[];
  vault: Hex | null;
  /** Whether the next block builds on it. */
  isKept: boolean;
}

/** It counts the uses of trie nodes and codes as the store does, so that a wrong count shows as a missing node. */
class Chain {
  private readonly known = new Map<Hex, { bytes: Uint8Array; uses: number }>();
  private readonly executors = new Map<Hex | null, Executor>();
  private stateRoot = emptyRoot;
  private hashes: Uint8Array = new Uint8Array(0);

  constructor(private readonly start: Start) {
    const { stateRoot, changes } = allocate(parseAlloc(start.alloc));
    this.keep(stateRoot, changes);
  }

  /** Gives the first difference in words, or null. */
  async judge({ header: raw, transactions, receipts, vault, isKept }: Candidate): Promise<string | null> {
    const header = decodeHeader(fromHex(raw));
    const block = { header, transactions: transactions.map(fromHex) };
    const hashes = Buffer.concat([fromHex(header.parentHash), this.hashes.subarray(0, 255 * 32)]);
    const parent = { ...tipAt([{ ...header, stateRoot: this.stateRoot }]), hashes };
    const { chainId, isOsaka } = this.start;
    const executor = this.executors.get(vault) ?? new Executor({ chainId: BigInt(chainId), vault: vault ?? undefined });
    this.executors.set(vault, executor);
    const result = await executor.verify({ block, parent, isOsaka, gasLeft: Infinity },
      (hash) => this.known.get(hash)?.bytes ?? noPreimages(hash));
    if ('difference' in result) return describe(block, result, receipts.map(fromHex));
    if (isKept) {
      this.keep(header.stateRoot, result);
      this.hashes = hashes;
    }
    return null;
  }

  private keep(stateRoot: Hex, { added, removed }: Changes): void {
    for (const [hash, bytes] of added) this.known.set(hash, { bytes, uses: (this.known.get(hash)?.uses ?? 0) + 1 });
    for (const hash of removed) if (--this.known.get(hash)!.uses === 0) this.known.delete(hash);
    this.stateRoot = stateRoot;
  }
}

function describe(block: Block, { difference, receipts }: Mismatch, expected: Uint8Array[]): string {
  for (const [transaction, receipt] of receipts.slice(0, expected.length).entries()) {
    const found = firstDifference(fieldsOfReceipt(expected[transaction]!), fieldsOfReceipt(receipt));
    if (found) return explain(block, { ...found, transaction });
  }
  return explain(block, difference);
}

let chain: Chain | undefined;
for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line) as Start | Candidate;
  if ('alloc' in request) chain = new Chain(request);
  console.log(JSON.stringify('alloc' in request ? null : await chain!.judge(request)));
}
