// Native and WebAssembly libraries behind the precompiles of ethereumjs.
import type { Common, CustomCrypto } from '@ethereumjs/common';
import { EVMError, getActivePrecompiles, MCLBLS, type EVMOpts, type PrecompileInput } from '@ethereumjs/evm';
import { Address, calculateSigRecovery, type KZG } from '@ethereumjs/util';
import { bls, loadBls } from '../base/bls.js';
import { fromHex } from '../base/bytes.js';
import { keccak, recover, sha256 } from '../base/crypto.js';
import { demand, Malformed } from '../base/errors.js';
import { isOpening } from '../base/kzg.js';
import { bn254, loadBn254 } from './bn254.js';
import { modexp } from './modexp.js';

let crash: Error | undefined;

/** ethereumjs takes every exception of these libraries for bad input. A crash would then be a wrong result. */
export function throwIfCrashed(): void {
  if (crash) throw crash;
}

/** mcl's `setStr` fails for a coordinate outside the field. */
const isBadInput = (error: unknown): boolean => error instanceof EVMError || error instanceof Malformed
  || (error instanceof Error && /^err (wrapInput|callSetInput)/.test(error.message));

function watched<Library extends object>(library: Library): Library {
  return new Proxy(library, {
    get: (_, name) => (...args: unknown[]) => {
      try {
        return (library as Record<typeof name, (...args: unknown[]) => unknown>)[name]!(...args);
      } catch (cause) {
        if (!isBadInput(cause)) crash = new Error(`${String(name)} has crashed`, { cause });
        throw cause;
      }
    },
  });
}

const { ecrecover, verifyProof } = watched({
  ecrecover: (digest: Uint8Array, v: bigint, r: Uint8Array, s: Uint8Array, chainId?: bigint) => {
    const key = recover(digest, r, s, Number(calculateSigRecovery(v, chainId)));
    demand(key !== undefined, 'the signature has no signer');
    return key;
  },
  verifyProof: (commitment: string, z: string, y: string, proof: string) =>
    isOpening(fromHex(commitment), fromHex(z), fromHex(y), fromHex(proof)),
});

export const customCrypto: CustomCrypto = { keccak256: keccak, sha256, ecrecover, kzg: { verifyProof } as KZG };

let bn254Loaded: Promise<void> | undefined;

/** A curve loads on first use, so that a thread starts quickly. */
export function precompileOptions(common: Common): EVMOpts {
  const customPrecompiles = [...getActivePrecompiles(common)].map(([digits, run]) => {
    const number = parseInt(digits, 16);
    return {
      address: new Address(fromHex(`0x${digits}`)),
      function: async (input: PrecompileInput) => {
        if (number >= 0x06 && number <= 0x08) await (bn254Loaded ??= loadBn254());
        if (number >= 0x0b && number <= 0x11) await loadBls();
        const result = number === 0x05 ? modexp(input) : await run(input);
        throwIfCrashed();
        return result;
      },
    };
  });
  // The EVM calls `init` before the curve is loaded.
  const adapter = Object.assign(new MCLBLS(bls), { init: () => undefined });
  return { customPrecompiles, bls: watched(adapter), bn254: watched(bn254) };
}
