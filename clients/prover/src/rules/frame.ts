// The blob format.
import { asBuffer, isZero, split, toBigInt } from '../base/bytes.js';
import { demand } from '../base/errors.js';

export const blobBytes = 131_072;
export const mostBlobs = 96;

export interface Frame {
  format: number;
  bodyLength: number;
  stored: Uint8Array;
}

/** The members that the head names, and the elements with their signatures. */
export function signaturesOf(first: Uint8Array): { signers: number[]; elements: Uint8Array[] } {
  const bits = toBigInt(first.subarray(16, 32));
  const signers = [...Array(128).keys()].filter((member) => (bits >> BigInt(member)) & 1n);
  return { signers, elements: split(first.subarray(32, 32 + 32 * Math.ceil(64 * signers.length / 31)), 32) };
}

/** The content of elements that each hold 31 bytes; nothing if one holds more. */
export function joinElements(elements: Uint8Array[]): Uint8Array | undefined {
  return elements.some(([top]) => top !== 0) ? undefined : Buffer.concat(elements.map((bytes) => bytes.subarray(1)));
}

function unpack(region: Uint8Array): Uint8Array {
  const groups = Math.floor(region.length / 128);
  const bytes = Buffer.alloc(127 * groups);
  for (let group = 0; group < groups; group++) {
    const spread = region[128 * group + 96]!;
    for (let i = 0; i < 4; i++) {
      const at = 128 * group + 32 * i;
      demand(region[at]! < 64, 'an element begins with a byte above 63');
      bytes.set(region.subarray(at + 1, at + 32), 127 * group + 31 * i);
      if (i < 3) bytes[127 * group + 124 + i] = region[at]! + 64 * ((spread >> 2 * i) & 3);
    }
  }
  const rest = joinElements(split(region.subarray(128 * groups), 32));
  demand(rest !== undefined, 'an element outside a group does not begin with zero');
  return Buffer.concat([bytes, rest]);
}

export function readFrame(blobs: Uint8Array[]): Frame {
  demand(blobs.length >= 1 && blobs.length <= mostBlobs, `there are ${blobs.length} blobs`);
  const first = asBuffer(blobs[0]!);
  const [storedLength, bodyLength, format] = [first.readUInt32BE(4), first.readUInt32BE(8), first.readUInt8(12)];
  demand(first.readUInt16BE(0) === 1 && format <= 3 && isZero(first.subarray(13, 16)), 'the format is unknown');
  demand(first[3] === blobs.length, 'the head states another number of blobs');
  demand(bodyLength <= 52 * 2 ** 20, 'the body is too long');
  demand(format !== 0 || bodyLength === storedLength, 'the body has another length than the head states');
  const { signers, elements } = signaturesOf(first);
  const signatures = joinElements(elements);
  demand(signatures !== undefined && isZero(signatures.subarray(64 * signers.length)), 'a spare bit is set');
  const [own, others] = [unpack(first.subarray(32 + 32 * elements.length)), blobs.slice(1).map(unpack)];
  const room = Buffer.concat(format === 2 ? [...others, own] : [own, ...others]);
  demand(storedLength <= room.length, 'the body does not fit into the blobs');
  demand(!others[0] || storedLength > room.length - others[0].length, 'the body fits into one blob less');
  demand(isZero(room.subarray(storedLength)), 'bytes follow the body');
  return { format, bodyLength, stored: room.subarray(0, storedLength) };
}
