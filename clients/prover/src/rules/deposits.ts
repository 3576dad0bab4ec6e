import { fromHex, toHex, word, type Hex } from '../base/bytes.js';
import { hashOf, keccak } from '../base/crypto.js';
import * as rlp from '../base/rlp.js';

export interface Message {
  index: number;
  sender: Hex;
  to: Hex;
  value: bigint;
  gasLimit: bigint;
  data: Hex;
  inHash: Hex;
}

export interface Deposit {
  sourceHash: Hex;
  sender: Hex;
  to: Hex;
  mint: bigint;
  sent: bigint;
  gasLimit: bigint;
  data: Hex;
}

export const depositType = 0x7e;
/** Of one checkpoint. */
export const mostDeposits = 64;
export const isDeposit = (transaction: Uint8Array): boolean => transaction[0] === depositType;

export function inHashAfter(previous: Hex, { index, sender, to, value, gasLimit, data }: Message): Hex {
  const message = hashOf(...[index, sender, to, value, gasLimit].map(word), keccak(fromHex(data)));
  return hashOf(fromHex(previous), fromHex(message));
}

export function depositOf({ sender, to, value, gasLimit, data, inHash }: Message): Deposit {
  const mint = BigInt.asUintN(128, value);
  const sent = value === mint ? mint : (value >> 128n) - 1n;
  return { sourceHash: hashOf(word(0), fromHex(inHash)), sender, to, mint, sent, gasLimit, data };
}

export function encodeDeposit({ sourceHash, sender, to, mint, sent, gasLimit, data }: Deposit): Uint8Array {
  const fields = [sourceHash, sender, to, mint, sent, gasLimit, 0, data];
  return Buffer.concat([Buffer.of(depositType), rlp.list(fields.map(rlp.scalar))]);
}

export function decodeDeposit(transaction: Uint8Array): Deposit {
  const [sourceHash, sender, to, mint, sent, gasLimit, isSystem, data] = rlp.readList(transaction.subarray(1), 8);
  rlp.readInteger(isSystem, 0);
  return {
    sourceHash: rlp.readHex(sourceHash, 32),
    sender: rlp.readHex(sender, 20),
    to: rlp.readHex(to, 20),
    mint: rlp.readInteger(mint, 32),
    sent: rlp.readInteger(sent, 32),
    gasLimit: rlp.readInteger(gasLimit, 8),
    data: toHex(rlp.readBytes(data)),
  };
}
