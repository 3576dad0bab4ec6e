import library from '@crate-crypto/node-eth-kzg';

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

export function commitmentOf(blob: Uint8Array): Uint8Array | undefined {
  return attempt((context) => context.blobToKzgCommitment(blob));
}

export function isOpening(commitment: Uint8Array, z: Uint8Array, y: Uint8Array, proof: Uint8Array): boolean {
  return attempt((context) => context.verifyKzgProof(commitment, z, y, proof)) === true;
}
