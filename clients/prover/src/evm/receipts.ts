import type { Log } from '@ethereumjs/evm';
import { noBytes, toBigInt, toHex } from '../base/bytes.js';
import { keccak } from '../base/crypto.js';
import * as rlp from '../base/rlp.js';

/** What a transaction has done. */
export interface Effect {
  type: number;
  isSuccess: boolean;
  gasUsed: bigint;
  logs: Log[];
  bloom: Uint8Array;
  depositNonce?: bigint;
  /** Of a signed transaction to the address of cheats. */
  cheat?: { data: Uint8Array; gasLimit: bigint };
}

export function bloomOf(logs: Log[]): Uint8Array {
  const bloom = new Uint8Array(256);
  for (const hash of logs.flatMap(([address, topics]) => [address, ...topics]).map(keccak)) {
    for (let at = 0; at < 6; at += 2) {
      const bit = (hash[at]! << 8 | hash[at + 1]!) & 2047;
      bloom[255 - (bit >> 3)]! |= 1 << (bit & 7);
    }
  }
  return bloom;
}

export function encodeLogs(logs: Log[]): rlp.Item {
  return rlp.list(logs.map(([address, topics, data]) =>
    rlp.list([rlp.scalar(address), rlp.list(topics.map(rlp.scalar)), rlp.scalar(data)])));
}

export function encodeReceipt({ type, isSuccess, logs, bloom, depositNonce }: Effect, gasSoFar: bigint): Uint8Array {
  const items = [...[Number(isSuccess), gasSoFar, bloom].map(rlp.scalar), encodeLogs(logs)];
  if (depositNonce !== undefined) items.push(rlp.scalar(depositNonce), rlp.scalar(1));
  return Buffer.concat([type === 0 ? noBytes : Buffer.of(type), rlp.list(items)]);
}

/** A receipt's values by name, causes before their consequences. */
export function fieldsOfReceipt(receipt: Uint8Array): Record<string, string> {
  const hex = (item?: rlp.Item): string => toHex(rlp.readBytes(item));
  const decimal = (item?: rlp.Item): string => item ? `${toBigInt(rlp.readBytes(item))}` : 'absent';
  const type = rlp.isList(receipt) ? 0 : receipt[0];
  const [status, gas, bloom, list, nonce, version] = rlp.readList(receipt.subarray(type === 0 ? 0 : 1), 6);
  const logs = rlp.readList(list, 2 ** 20);
  const fields: Record<string, string> = {
    type: `${type}`, status: decimal(status), cumulativeGasUsed: decimal(gas), 'logs.length': `${logs.length}`,
  };
  for (const [i, log] of logs.entries()) {
    const [address, topicList, data] = rlp.readList(log, 3);
    const topics = rlp.readList(topicList, 4);
    fields[`logs[${i}].address`] = hex(address);
    fields[`logs[${i}].topics.length`] = `${topics.length}`;
    topics.forEach((topic, j) => fields[`logs[${i}].topics[${j}]`] = hex(topic));
    fields[`logs[${i}].data`] = hex(data);
  }
  return { ...fields, logsBloom: hex(bloom), depositNonce: decimal(nonce), depositReceiptVersion: decimal(version) };
}
