import { fixed, fromHex, shortest, toHex, word, type Hex } from '../base/bytes.js';
import { demand } from '../base/errors.js';

export interface Resources {
  gas: number;
  dataBytes: number;
  transactions: number;
}

export interface Allocation {
  nonce: bigint;
  balance: bigint;
  code: Uint8Array;
  storage: [Hex, Hex][];
}

/** What derivation reads of the genesis file. */
export interface Genesis {
  chainId: bigint;
  rollup: Hex;
  /** In seconds; Infinity for never. */
  osakaTime: number;
  /** In milliseconds. */
  timing: { genesis: number; slot: number; chunk: number; l1Slot: number; ahead: number };
  maxChunksPerSlot: number;
  slotsPerEpoch: number;
  randao: Hex;
  gasLimit: number;
  fees: { initial: bigint; least: bigint; elasticity: bigint; denominator: bigint; hasTarget: boolean };
  vault: Hex | undefined;
  slotLimits: Resources;
  isDataPacked: boolean;
  maxTransactionsPerChunk: number;
  alloc: Map<Hex, Allocation>;
}

type Json = Record<string, unknown>;

function section(parent: Json, key: string): Json {
  const value = parent[key] ?? {};
  demand(typeof value === 'object' && !Array.isArray(value), `${key} is no object`);
  return value as Json;
}

function integer(parent: Json, key: string, absent?: number): bigint {
  const value = parent[key] ?? absent?.toString();
  demand(typeof value === 'string' && /^(\d+|0x[\da-f]*)$/i.test(value), `${key} is missing or no integer`);
  return /^0x$/i.test(value) ? 0n : BigInt(value);
}

function milliseconds(parent: Json, key: string, absent?: number): number {
  const value = typeof parent[key] === 'string' ? Math.round(Number(parent[key]) * 1000) : absent;
  demand(value !== undefined && value >= 0, `${key} is missing or no duration`);
  return value;
}

const count = (parent: Json, key: string, absent?: number): number => Number(integer(parent, key, absent));
const address = (parent: Json, key: string): Hex => toHex(fixed(integer(parent, key), 20));
const within = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most);
const prefixed = (digits: string): string => `0x${digits.replace(/^0x/i, '')}`;

export function parseAlloc(alloc: Json): Map<Hex, Allocation> {
  return new Map(Object.keys(alloc).map((key) => {
    const account = section(alloc, key);
    const storage = section(account, 'storage');
    return [toHex(fixed(BigInt(prefixed(key)), 20)), {
      nonce: integer(account, 'nonce', 0),
      balance: integer(account, 'balance', 0),
      code: fromHex(account.code ?? '0x'),
      storage: Object.keys(storage).map((at) => [toHex(word(at)), toHex(shortest(integer(storage, at)))]),
    }];
  }));
}

export function parseGenesis(text: string): Genesis {
  // Numbers become strings first, because JSON.parse would round a balance.
  const quoted = text.trim()
    .replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi, (token) => token.startsWith('"') ? token : `"${token}"`);
  const file = section({ file: JSON.parse(quoted) }, 'file');
  const [timing, committee] = [section(file, 'timing'), section(file, 'committee')];
  const [fees, limits] = [section(file, 'fees'), section(file, 'slotLimits')];
  const profile = String(timing.profile).toLowerCase();
  demand(['sequential', 'pipelined', 'continuous'].includes(profile), 'timing.profile is unknown');
  const [slot, chunk] = [milliseconds(timing, 'slot'), milliseconds(timing, 'chunk')];
  demand(slot > 0 && chunk > 0, 'a slot or a chunk has no duration');
  const l1Slot = milliseconds(timing, 'l1Slot');
  const lead = milliseconds(timing, 'lead', within(Math.floor(l1Slot / 2), 1000, 6000));
  const ahead = profile === 'sequential' ? 0 : slot + lead;
  return {
    chainId: integer(file, 'chainId'),
    rollup: address(file, 'rollup'),
    osakaTime: file.osakaTime === null ? Infinity : count(file, 'osakaTime', 0),
    timing: { genesis: milliseconds(timing, 'genesis'), slot, chunk, l1Slot, ahead },
    maxChunksPerSlot: count(timing, 'maxChunksPerSlot', within(Math.floor(slot / chunk), 1, 1024)),
    slotsPerEpoch: count(committee, 'slotsPerEpoch', 32),
    randao: toHex(word(integer(committee, 'randao', 0))),
    gasLimit: count(file, 'gasLimit', 60_000_000),
    fees: {
      initial: integer(fees, 'initialBaseFee', 1e9),
      least: integer(fees, 'minBaseFee', 1000),
      elasticity: integer(fees, 'elasticity', 2),
      denominator: integer(fees, 'denominator', 50),
      hasTarget: fees.target === true,
    },
    vault: typeof fees.vault === 'string' ? address(fees, 'vault') : undefined,
    slotLimits: {
      gas: count(limits, 'gas', 1e9),
      dataBytes: count(limits, 'dataBytes', 720_000),
      transactions: count(limits, 'transactions', 65_536),
    },
    isDataPacked: typeof limits.blobs === 'string',
    maxTransactionsPerChunk: count(file, 'maxTransactionsPerChunk', 16_384),
    alloc: parseAlloc(section(file, 'alloc')),
  };
}
