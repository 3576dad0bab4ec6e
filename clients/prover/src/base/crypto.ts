import { createHash } from 'node:crypto';
import { createKeccak } from 'hash-wasm';
import secp256k1 from 'secp256k1';
import { toHex, type Hex } from './bytes.js';

const hasher = await createKeccak(256);

export const keccak = (bytes: Uint8Array): Uint8Array => hasher.init().update(bytes).digest('binary');

/** The Keccak-256 of the concatenated parts. */
export function hashOf(...parts: Uint8Array[]): Hex {
  hasher.init();
  for (const part of parts) hasher.update(part);
  return toHex(hasher.digest('binary'));
}

/** The Keccak-256 of the first part, of the first two, and so on, in linear time. */
export function hashesOfPrefixes(parts: Uint8Array[]): Uint8Array[] {
  let state = hasher.init().save();
  return parts.map((part) => {
    state = hasher.load(state).update(part).save();
    return hasher.digest('binary');
  });
}

export const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

/** The signer's public key in 64 bytes, if there is one. */
export function recover(digest: Uint8Array, r: Uint8Array, s: Uint8Array, parity: number): Uint8Array | undefined {
  if (parity !== 0 && parity !== 1) return undefined;
  const signature = Buffer.alloc(64);
  signature.set(r, 32 - r.length);
  signature.set(s, 64 - s.length);
  try {
    return secp256k1.ecdsaRecover(signature, parity, digest, false).subarray(1);
  } catch (error) {
    if (error instanceof Error && /could not be (parsed|recover)/.test(error.message)) return undefined;
    throw error;
  }
}
