// A block header, and the rules that give each field which the proposer does not choose.
import { createHash } from 'node:crypto';
import { RLP } from '@ethereumjs/rlp';
import {
  bigIntToUnpaddedBytes, bytesToBigInt, bytesToHex, concatBytes, hexToBytes, KECCAK256_RLP, KECCAK256_RLP_ARRAY,
  type PrefixedHexString as Hex, setLengthLeft,
} from '@ethereumjs/util';
import { keccak_256 } from '@noble/hashes/sha3.js';

export interface Genesis {
  chainId: number;
  rollup: Hex;
  gasLimit: number;
  timing: { profile: string; genesis: number; slot: number; chunk: number; lead: number; maxChunksPerSlot: number };
  committee: { randao: Hex };
  fees: {
    initialBaseFee: string; minBaseFee: string; denominator: number; elasticity: number; target?: boolean; vault?: Hex;
  };
  slotLimits: { gas: number; dataBytes: number; transactions: number; blobs?: number };
  maxTransactionsPerChunk: number;
  alloc: Record<Hex, { nonce?: number; balance?: string; code?: Hex; storage?: Record<Hex, Hex> }>;
}

/** Where a block stands in the timetable. */
export interface Place { slot: number; index: number }

export const keccak = (...parts: Uint8Array[]): Uint8Array => keccak_256(concatBytes(...parts));
export const word = (value: bigint | number | string, length = 32): Uint8Array =>
  setLengthLeft(bigIntToUnpaddedBytes(BigInt(value)), length);

// In the order of their encoding.
const BLANK = {
  parentHash: word(0), ommersHash: KECCAK256_RLP_ARRAY, coinbase: word(0, 20), stateRoot: word(0),
  transactionsRoot: KECCAK256_RLP, receiptsRoot: KECCAK256_RLP, logsBloom: word(0, 256), difficulty: 0n, number: 0n,
  gasLimit: 0n, gasUsed: 0n, timestamp: 0n, extraData: word(0, 0), prevRandao: word(0), nonce: word(0, 8),
  baseFee: 0n, withdrawalsRoot: KECCAK256_RLP, blobGasUsed: 0n, excessBlobGas: 0n, parentBeaconRoot: word(0),
  requestsHash: createHash('sha256').digest() as Uint8Array,
};

export type Header = { [Field in keyof typeof BLANK]: typeof BLANK[Field] extends bigint ? bigint : Uint8Array };

const FIELDS = Object.keys(BLANK) as (keyof Header)[];

export const listOf = (header: Header): Uint8Array[] =>
  FIELDS.map((field) => header[field]).map((value) => typeof value === 'bigint' ? bigIntToUnpaddedBytes(value) : value);

export const hashOf = (header: Header): Uint8Array => keccak(RLP.encode(listOf(header)));

export const headerOf = (list: Uint8Array[]): Header => Object.fromEntries(FIELDS.map((field, i) =>
  [field, typeof BLANK[field] === 'bigint' ? bytesToBigInt(list[i]!) : list[i]])) as Header;

export function differences(own: Header, claimed: Header): string[] {
  const [mine, theirs] = [listOf(own), listOf(claimed)];
  return FIELDS.filter((_, i) => bytesToHex(mine[i]!) !== bytesToHex(theirs[i]!));
}

export function timestampOf({ timing }: Genesis, { slot, index }: Place): bigint {
  const ms = (seconds: number): number => Math.round(seconds * 1000);
  const ahead = timing.profile.toLowerCase() === 'sequential' ? 0 : ms(timing.slot) + ms(timing.lead);
  const time = ms(timing.genesis) + slot * ms(timing.slot) + index * ms(timing.chunk) - ahead;
  return BigInt(Math.max(0, time)) / 1000n;
}

export const randaoOf = (parentHash: Uint8Array, { slot, index }: Place): Uint8Array =>
  keccak(parentHash, word(slot, 8), word(index, 4));

const min = (a: bigint, b: bigint): bigint => a < b ? a : b;
const max = (a: bigint, b: bigint): bigint => a > b ? a : b;

export const isFeeTarget = (extraData: Uint8Array): boolean => extraData.length === 9 && extraData[0] === 1;

export function baseFeeAfter({ fees }: Genesis, parent: Header): bigint {
  const { baseFee: fee, gasUsed: used } = parent;
  const denominator = BigInt(fees.denominator), target = parent.gasLimit / BigInt(fees.elasticity);
  const byGas = used > target
    ? fee + max(fee * (used - target) / target / denominator, 1n)
    : fee - fee * (target - used) / target / denominator;
  if (!fees.target) return max(byGas, BigInt(fees.minBaseFee));
  const declared = isFeeTarget(parent.extraData) ? bytesToBigInt(parent.extraData.slice(1)) : 0n;
  const ceiling = min(fee + max(fee / denominator, 1n), 2n ** 64n - 1n);
  return min(max(max(byGas, declared), BigInt(fees.minBaseFee)), ceiling);
}

export const firstHeader = (genesis: Genesis, stateRoot: Uint8Array): Header => ({
  ...BLANK, stateRoot, gasLimit: BigInt(genesis.gasLimit),
  timestamp: max(timestampOf(genesis, { slot: 0, index: 0 }) - 1n, 0n),
  extraData: hexToBytes(genesis.rollup), prevRandao: hexToBytes(genesis.committee.randao),
  baseFee: BigInt(genesis.fees.initialBaseFee),
});

/** The header after a parent, before execution. It takes only the proposer's choices from the claimed one. */
export function nextHeader(genesis: Genesis, parent: Header, claimed: Header, place: Place): Header {
  const parentHash = hashOf(parent);
  return {
    ...BLANK, parentHash, coinbase: claimed.coinbase, extraData: claimed.extraData, number: parent.number + 1n,
    gasLimit: BigInt(genesis.gasLimit), timestamp: timestampOf(genesis, place), prevRandao: randaoOf(parentHash, place),
    baseFee: baseFeeAfter(genesis, parent),
  };
}

/** A header does not name its slot and index, but only one place near its timestamp gives its prevRandao. */
export function placeOf(genesis: Genesis, parentHash: Uint8Array, claimed: Header): Place {
  const { slot: slotLength, chunk } = genesis.timing;
  const near = Math.floor(Number(claimed.timestamp - timestampOf(genesis, { slot: 0, index: 0 })) / slotLength);
  for (let slot = Math.max(0, near - 1); slot <= near + 1; slot++) {
    for (let index = 0; index <= slotLength / chunk; index++) {
      if (bytesToHex(randaoOf(parentHash, { slot, index })) === bytesToHex(claimed.prevRandao)) return { slot, index };
    }
  }
  throw new Error(`block ${claimed.number} has a prevRandao that no slot and index give`);
}
