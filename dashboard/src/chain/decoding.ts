import {
  decodeEventLog, decodeFunctionData, getAbiItem, size, slice, type Abi, type AbiFunction, type Address, type Hex,
} from 'viem';
import { knownAbi } from './abi.js';

export interface RawLog {
  address: Address;
  topics: Hex[];
  data: Hex;
}

/** A call or an event whose signature is a known one. */
export interface Decoded {
  name: string;
  args: [name: string, value: unknown][];
}

/** A movement of tokens as a log reports it. `from` is null for minting, `to` for burning. */
export interface TokenTransfer {
  token: Address;
  from: Address | null;
  to: Address | null;
  /** Of ERC-721, the token's id. */
  amount: bigint;
  isNft: boolean;
}

const abi: Abi = knownAbi;
const transferTopic = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef';

/** Null where a decoder throws: data from a chain can be anything. */
export function attempt<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch {
    return null;
  }
}

export function decodeCall(data: Hex): Decoded | null {
  return attempt(() => {
    const { functionName, args = [] } = decodeFunctionData({ abi, data });
    const { inputs } = getAbiItem({ abi, name: slice(data, 0, 4) }) as AbiFunction;
    return { name: functionName, args: inputs.map((input, index) => [input.name ?? '', args[index]]) };
  });
}

/** The function's name, or else its selector; null for a plain transfer. */
export function functionOf(data: Hex): string | null {
  return data === '0x' ? null : decodeCall(data)?.name ?? data.slice(0, 10);
}

export function decodeLog({ topics, data }: RawLog): Decoded | null {
  return attempt(() => {
    const { eventName, args } = decodeEventLog({ abi, topics: topics as [Hex, ...Hex[]], data });
    return { name: String(eventName), args: Object.entries(args ?? {}) };
  });
}

/** The transfers of ERC-20, ERC-721 and WETH among logs. */
export function tokenTransfers(logs: readonly RawLog[]): TokenTransfer[] {
  return logs.flatMap((log): TokenTransfer[] => {
    const { address: token, topics: [topic, first, second, id], data } = log;
    if (topic === transferTopic && second !== undefined && size(data) === (id === undefined ? 32 : 0)) {
      return [{ token, from: party(first!), to: party(second), amount: BigInt(id ?? data), isNft: id !== undefined }];
    }
    const name = log.topics.length === 2 && size(data) === 32 ? decodeLog(log)?.name : undefined;
    if (name !== 'Deposit' && name !== 'Withdrawal') {
      return [];
    }
    const [from, to] = name === 'Deposit' ? [null, party(first!)] : [party(first!), null];
    return [{ token, from, to, amount: BigInt(data), isNft: false }];
  });
}

function party(topic: Hex): Address | null {
  return BigInt(topic) === 0n ? null : `0x${topic.slice(-40)}`;
}
