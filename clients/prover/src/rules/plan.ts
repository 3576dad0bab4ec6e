// The rules of a block that need no execution.
import { fromHex } from '../base/bytes.js';
import { Malformed } from '../base/errors.js';
import { listRoot } from '../state/trie.js';
import { decodeDeposit, isDeposit, mostDeposits, type Deposit } from './deposits.js';
import { baseFeeAfter, isFeeTarget } from './fees.js';
import type { Resources } from './genesis.js';
import { constantFields, firstDifference, type Block, type Difference, type Fields, type Header } from './header.js';
import { packedLength } from './packed-length.js';
import { isOsaka, limitsOf, prevRandaoAt, timestampAt, type Place, type Rules } from './schedule.js';

/** The end of a chain: all that the next block depends on, apart from the state. Block 0 is in slot -1. */
export interface Tip extends Place {
  header: Header;
  /** The hashes of up to 256 blocks, this one first. */
  hashes: Uint8Array;
  /** The messages that the chain has consumed. */
  depositCount: number;
  /** By the blocks of this slot. */
  used: Resources;
}

/** A block whose execution remains to be checked, and the tip if it passes. */
export interface Plan {
  block: Block;
  parent: Tip;
  tip: Tip;
  isOsaka: boolean;
  /** What the slot has left for signed transactions. */
  gasLeft: number;
}

const unused: Resources = { gas: 0, dataBytes: 0, transactions: 0 };
const lengthOf = (transactions: Uint8Array[]): number => transactions.reduce((sum, { length }) => sum + length, 0);

/** The tip at block 0 or at the end of a checkpoint, from its newest headers, oldest first. */
export function tipAt(headers: Header[], place: Place = { slot: -1, index: 0 }, depositCount = 0): Tip {
  const hashes = Buffer.concat(headers.map(({ hash }) => fromHex(hash)).reverse());
  return { ...place, header: headers.at(-1)!, hashes, depositCount, used: unused };
}

export function excess(field: string, amount: number, most: number): Difference | undefined {
  return amount > most ? { field, chain: `${amount}`, prover: `at most ${most}` } : undefined;
}

/** The fields that a proposer cannot choose, and that no transaction changes. */
export function derivedFields(rules: Rules, parent: Header, place: Place) {
  return {
    parentHash: parent.hash,
    number: parent.number + 1n,
    gasLimit: BigInt(limitsOf(rules, place.slot).gasLimit),
    timestamp: BigInt(timestampAt(rules.genesis, place)),
    prevRandao: prevRandaoAt(parent.hash, place),
    baseFeePerGas: baseFeeAfter(rules.genesis, parent),
    ...constantFields,
  };
}

function checkDeposit(raw: Uint8Array, due: Deposit | undefined): Difference | undefined {
  const kind = (isOne: boolean): string => isOne ? 'a deposit' : 'a signed transaction';
  if (isDeposit(raw) !== (due !== undefined)) return { field: 'type', chain: kind(!due), prover: kind(!!due) };
  try {
    const difference = due && firstDifference(decodeDeposit(raw), due);
    return difference && { ...difference, field: `deposit.${difference.field}` };
  } catch (error) {
    if (error instanceof Malformed) return { field: 'deposit', chain: error.message, prover: 'well-formed' };
    throw error;
  }
}

function checkDeposits(transactions: Uint8Array[], due: Deposit[]): Difference | undefined {
  for (const [transaction, raw] of transactions.entries()) {
    const difference = checkDeposit(raw, due[transaction]);
    if (difference) return { ...difference, transaction };
  }
  return firstDifference({ deposits: Math.min(transactions.length, due.length) }, { deposits: due.length })
    ?? excess('deposits', due.length, mostDeposits)
    ?? excess('gas of the deposits', due.reduce((sum, { gasLimit }) => sum + Number(gasLimit), 0), 8_000_000);
}

/** @param due The deposits that the block must begin with. */
export function plan(rules: Rules, parent: Tip, block: Block, place: Place, due: Deposit[]): Plan | Difference {
  const { genesis } = rules;
  const { header, transactions } = block;
  const { slotLimits } = limitsOf(rules, place.slot);
  const before = place.index === 0 ? unused : parent.used;
  const left = (resource: keyof Resources): number => Math.max(slotLimits[resource] - before[resource], 0);
  const signed = transactions.slice(due.length);
  const data = genesis.isDataPacked ? packedLength(signed) : lengthOf(signed);
  // The root comes first: only with it does the block's hash commit to what the other checks see.
  const difference = firstDifference<Fields>(header, {
    transactionsRoot: listRoot(transactions),
    ...derivedFields(rules, parent.header, place),
    extraData: genesis.fees.hasTarget && isFeeTarget(header.extraData) ? header.extraData : '0x',
  })
    ?? excess('chunks of the slot', place.index + 1, genesis.maxChunksPerSlot)
    ?? excess('gasUsed', Number(header.gasUsed), Number(header.gasLimit))
    ?? checkDeposits(transactions, due)
    ?? excess('transactions', signed.length, Math.min(genesis.maxTransactionsPerChunk, left('transactions')))
    ?? excess('data', data, Math.min(genesis.isDataPacked ? 2_097_152 : Infinity, left('dataBytes')));
  if (difference) return difference;
  const tip: Tip = {
    ...place,
    header,
    hashes: Buffer.concat([fromHex(header.hash), parent.hashes.subarray(0, 255 * 32)]),
    depositCount: parent.depositCount + due.length,
    used: {
      gas: before.gas + Number(header.gasUsed),
      dataBytes: before.dataBytes + data + lengthOf(transactions.slice(0, due.length)),
      transactions: before.transactions + transactions.length,
    },
  };
  return { block, parent, tip, isOsaka: isOsaka(rules, Number(header.timestamp)), gasLeft: left('gas') };
}
