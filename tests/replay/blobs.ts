// The blob format and the attestations of docs/internals/derivation.md.
import {
  bytesToBigInt, bytesToHex, concatBytes, ecrecover, type PrefixedHexString as Hex, publicToAddress,
  SECP256K1_ORDER_DIV_2, utf8ToBytes,
} from '@ethereumjs/util';
import { type Genesis, keccak, word } from './header.js';

export const BLOB_LENGTH = 131_072;

const ELEMENTS = 4096;
const MAX_BLOBS = 96;
const MAX_BODY = 52 * 2 ** 20;

export interface Frame {
  kind: number;
  signers: bigint;
  /** 64 bytes for each signer. */
  signatures: Uint8Array;
  format: number;
  bodyLength: number;
  stored: Uint8Array;
}

/** What the event of a checkpoint says about its header. */
export interface Posted { slot: number; payloadHash: Hex }

/** An input breaks a rule. Any other error is a fault of this program. */
export class Rejection extends Error {}

export function must(holds: boolean, rule: string): asserts holds {
  if (!holds) throw new Rejection(rule);
}

export const same = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;

const placesOf = (signers: bigint): number[] => [...Array(128).keys()].filter((i) => (signers >> BigInt(i)) & 1n);
const regionStart = (signers: bigint): number => 1 + Math.ceil(64 * placesOf(signers).length / 31);
const capacityOf = (elements: number): number => 127 * (elements >> 2) + 31 * (elements & 3);
const tailOf = (blob: Uint8Array, element: number): Uint8Array => blob.subarray(32 * element + 1, 32 * element + 32);
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/** The blobs with the first element of their regions, in the order of the body. */
function regionsOf(blobs: Uint8Array[], format: number, signers: bigint): [Uint8Array, number][] {
  const regions = blobs.map((blob, i): [Uint8Array, number] => [blob, i === 0 ? regionStart(signers) : 0]);
  return format === 2 ? [...regions.slice(1), regions[0]!] : regions;
}

export function pack({ kind, signers, signatures, format, bodyLength, stored }: Frame): Uint8Array[] {
  const beyondFirst = Math.max(0, stored.length - capacityOf(ELEMENTS - regionStart(signers)));
  const blobs = range(0, 1 + Math.ceil(beyondFirst / capacityOf(ELEMENTS))).map(() => new Uint8Array(BLOB_LENGTH));
  const first = blobs[0]!;
  first.set([0, 1, kind, blobs.length, ...word(stored.length, 4), ...word(bodyLength, 4), format]);
  first.set(word(signers, 16), 16);
  for (const e of range(1, regionStart(signers))) tailOf(first, e).set(signatures.subarray(31 * (e - 1), 31 * e));
  let at = 0;
  for (const [blob, start] of regionsOf(blobs, format, signers)) {
    for (let e = start; e < ELEMENTS && at < stored.length; e++) {
      tailOf(blob, e).set(stored.subarray(at, at += 31));
      if ((e - start) % 4 !== 3) continue;
      for (const [i, byte] of stored.subarray(at, at += 3).entries()) {
        blob[32 * (e - 3 + i)] = byte & 63;
        blob[32 * e]! |= (byte >> 6) << (2 * i);
      }
    }
  }
  return blobs;
}

function attestationsIn(first: Uint8Array): Pick<Frame, 'kind' | 'signers' | 'signatures'> {
  const signers = bytesToBigInt(first.subarray(16, 32));
  const area = concatBytes(...range(1, regionStart(signers)).map((e) => tailOf(first, e)));
  return { kind: first[2]!, signers, signatures: area.subarray(0, 64 * placesOf(signers).length) };
}

export function unpack(blobs: Uint8Array[]): Frame {
  must(blobs.length >= 1 && blobs.length <= MAX_BLOBS, 'a checkpoint has 1 to 96 blobs');
  const first = blobs[0]!, head = Buffer.from(first.subarray(0, 32)), attestations = attestationsIn(first);
  const format = head[12]!, storedLength = head.readUInt32BE(4), bodyLength = head.readUInt32BE(8);
  must(format <= 3 && bodyLength <= MAX_BODY, 'the format is known, and the body is not too long');
  const pieces: Uint8Array[] = [];
  for (const [blob, start] of regionsOf(blobs, format, attestations.signers)) {
    for (let e = start; e < ELEMENTS; e++) {
      pieces.push(tailOf(blob, e));
      if ((e - start) % 4 !== 3) continue;
      pieces.push(Uint8Array.from([0, 1, 2], (i) => blob[32 * (e - 3 + i)]! + 64 * ((blob[32 * e]! >> (2 * i)) & 3)));
    }
  }
  const stored = new Uint8Array(Buffer.concat(pieces)).subarray(0, storedLength);
  const frame = { ...attestations, format, bodyLength, stored };

  // A frame has only one encoding, so this checks the version, the lengths and every bit that must be zero.
  must(same(Buffer.concat(pack(frame)), Buffer.concat(blobs)), 'the blobs are the encoding of their frame');
  return frame;
}

const hashOfText = (text: string): Uint8Array => keccak(utf8ToBytes(text));

export function digestOf({ chainId, rollup }: Genesis, { slot, payloadHash }: Posted, kind: number): Uint8Array {
  const domain = keccak(
    hashOfText('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract,bytes32 salt)'),
    hashOfText('Preconf Cloud'), hashOfText('1'), word(chainId), word(rollup), hashOfText('CheckpointAttestation'));
  const message = keccak(
    hashOfText('CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)'),
    word(slot), word(kind), word(payloadHash));
  return keccak(word(0x1901, 2), domain, message);
}

function signerOf(digest: Uint8Array, signature: Uint8Array): Hex | undefined {
  const vs = bytesToBigInt(signature.subarray(32)), s = vs % 2n ** 255n;
  if (s > SECP256K1_ORDER_DIV_2) return undefined;
  try {
    return bytesToHex(publicToAddress(ecrecover(digest, vs >> 255n, signature.subarray(0, 32), word(s))));
  } catch {
    return undefined;
  }
}

export function isAttested(genesis: Genesis, committee: Hex[], posted: Posted, first: Uint8Array): boolean {
  const { kind, signers, signatures } = attestationsIn(first), places = placesOf(signers);
  const digest = digestOf(genesis, posted, kind);
  return first[0] === 0 && first[1] === 1 && (kind === 2 || kind >= 128)
    && signers >> BigInt(committee.length) === 0n && places.length > Math.floor(2 * committee.length / 3)
    && range(1, regionStart(signers)).every((e) => first[32 * e] === 0)
    && places.every((member, i) => signerOf(digest, signatures.subarray(64 * i, 64 * i + 64)) === committee[member]);
}
