// RLP, one level at a time. A decoder that builds the whole tree lets one compressed blob allocate gigabytes.
import { fromHex, shortest, toBigInt, toHex, type Hex } from './bytes.js';
import { demand } from './errors.js';

/** One encoded item. */
export type Item = Uint8Array;

function bounds(bytes: Uint8Array, at: number): { start: number; end: number } {
  const first = bytes[at];
  demand(first !== undefined, 'RLP ends early');
  if (first < 0x80) return { start: at, end: at + 1 };
  let start = at + 1;
  let length = first & 0x3f;
  if (length > 55) {
    const digits = bytes.subarray(start, start + length - 55);
    start += length - 55;
    length = digits.reduce((sum, digit) => sum * 256 + digit, 0);
    demand(digits[0] !== 0 && length > 55, 'an RLP length is not canonical');
  }
  demand(start + length <= bytes.length, 'RLP ends early');
  demand(first !== 0x81 || bytes[start]! >= 0x80, 'an RLP byte is not canonical');
  return { start, end: start + length };
}

export const isList = (item: Item): boolean => item[0]! >= 0xc0;

function payload(item: Item | undefined, ofList: boolean): Uint8Array {
  demand(item !== undefined, 'an RLP list has too few items');
  const { start, end } = bounds(item, 0);
  demand(isList(item) === ofList, ofList ? 'an RLP list is expected' : 'an RLP string is expected');
  demand(end === item.length, 'bytes follow the last RLP item');
  return item.subarray(start);
}

/** Items that are concatenated without an outer list. */
export function readSequence(bytes: Uint8Array, most: number): Item[] {
  const items: Item[] = [];
  for (let at = 0; at < bytes.length;) {
    demand(items.length < most, 'an RLP list has too many items');
    const { end } = bounds(bytes, at);
    items.push(bytes.subarray(at, end));
    at = end;
  }
  return items;
}

export const readList = (item: Item | undefined, most: number): Item[] => readSequence(payload(item, true), most);
export const readBytes = (item: Item | undefined): Uint8Array => payload(item, false);

export function readHex(item: Item | undefined, length: number): Hex {
  const bytes = readBytes(item);
  demand(bytes.length === length, 'a hash or an address has another length');
  return toHex(bytes);
}

export function readInteger(item: Item | undefined, mostBytes: number): bigint {
  const bytes = readBytes(item);
  demand(bytes[0] !== 0 && bytes.length <= mostBytes, 'an integer has a leading zero or is too large');
  return toBigInt(bytes);
}

function wrap(kind: number, parts: readonly Uint8Array[]): Item {
  let length = 0;
  for (const part of parts) length += part.length;
  const digits = length > 55 ? 4 - (Math.clz32(length) >> 3) : 0;
  const item = Buffer.allocUnsafe(1 + digits + length);
  item[0] = kind + (digits > 0 ? 55 + digits : length);
  if (digits > 0) item.writeUIntBE(length, 1, digits);
  let at = 1 + digits;
  for (const part of parts) {
    item.set(part, at);
    at += part.length;
  }
  return item;
}

export function scalar(value: Uint8Array | Hex | bigint | number): Item {
  const bytes = typeof value === 'object' ? value : typeof value === 'string' ? fromHex(value) : shortest(value);
  return bytes.length === 1 && bytes[0]! < 0x80 ? bytes : wrap(0x80, [bytes]);
}

export const list = (items: readonly Item[]): Item => wrap(0xc0, items);
