import { demand } from './errors.js';

/** Bytes as 0x and lower-case digits, so that equal bytes are equal strings. */
export type Hex = string;

export const noBytes: Uint8Array = new Uint8Array(0);
export const zeroHash: Hex = `0x${'00'.repeat(32)}`;
export const zeroAddress: Hex = `0x${'00'.repeat(20)}`;

/** It copies short arrays, because a view would move them off V8's heap, which takes longer. */
export function asBuffer(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes;
  return bytes.length <= 64 ? Buffer.from(bytes) : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** A copy with memory of its own. A short one from Buffer.from would hold a whole pool. */
export const copyOf = (bytes: Uint8Array): Buffer => Buffer.from(new Uint8Array(bytes).buffer);

export const toHex = (bytes: Uint8Array): Hex => `0x${asBuffer(bytes).toString('hex')}`;

export function fromHex(text: unknown): Buffer {
  demand(typeof text === 'string' && text.startsWith('0x'), 'bytes in hex are expected');
  const bytes = Buffer.from(text.slice(2), 'hex');
  demand(2 * bytes.length + 2 === text.length, 'bytes in hex are expected');
  return bytes;
}

export const toBigInt = (bytes: Uint8Array): bigint => bytes.length === 0 ? 0n : BigInt(toHex(bytes));

/** Big-endian, without leading zeros. */
export function shortest(value: bigint | number): Buffer {
  const digits = value > 0 ? value.toString(16) : '';
  return Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, 'hex');
}

/** Big-endian, in so many bytes. */
export function fixed(value: bigint | number, length: number): Buffer {
  const digits = value.toString(16);
  demand(value >= 0 && digits.length <= 2 * length, 'an integer is out of range');
  return Buffer.from(digits.padStart(2 * length, '0'), 'hex');
}

export const word = (value: bigint | number | Hex): Buffer => fixed(BigInt(value), 32);
export const quantity = (value: bigint | number): string => `0x${value.toString(16)}`;
export const equal = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;
export const isZero = (bytes: Uint8Array): boolean => equal(bytes, Buffer.alloc(bytes.length));
export const min = (a: bigint, b: bigint): bigint => a < b ? a : b;
export const max = (a: bigint, b: bigint): bigint => a > b ? a : b;

export function split(bytes: Uint8Array, size: number): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
}
