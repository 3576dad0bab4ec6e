import library from '@crate-crypto/node-eth-kzg';
import { toHex, type Hex } from './bytes.js';
import { sha256 } from './crypto.js';

let loaded: library.DasContextJs | undefined;

/** Gives nothing for bytes that are no point or field element. The setup takes seconds, so it loads on first use. */
function attempt<T>(work: (context: library.DasContextJs) => T): T | undefined {
  loaded ??= library.DasContextJs.create({ usePrecomp: false });
  try {
    return work(loaded);
  } catch (error) {
    if (error instanceof Error && error.message.includes('Serialization')) return undefined;
    throw error;
  }
}

export function versionedHashOf(blob: Uint8Array): Hex | undefined {
  return attempt((context) => toHex(sha256(context.blobToKzgCommitment(blob)).fill(1, 0, 1)));
}

export function isOpening(commitment: Uint8Array, z: Uint8Array, y: Uint8Array, proof: Uint8Array): boolean {
  return attempt((context) => context.verifyKzgProof(commitment, z, y, proof)) === true;
}
