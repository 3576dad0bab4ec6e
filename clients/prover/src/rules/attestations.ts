import { toBigInt, toHex, word, type Hex } from '../base/bytes.js';
import { keccak, recover } from '../base/crypto.js';
import { joinElements, signaturesOf } from './frame.js';
import type { Genesis } from './genesis.js';
import type { Posted } from './statements.js';

const halfOrder = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;
const text = (value: string): Uint8Array => keccak(Buffer.from(value));
const hash = (...parts: Uint8Array[]): Uint8Array => keccak(Buffer.concat(parts));

function digestOf({ chainId, rollup }: Genesis, { slot, payloadHash }: Posted, kind: number): Uint8Array {
  const domain = hash(
    text('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract,bytes32 salt)'),
    text('Preconf Cloud'), text('1'), word(chainId), word(rollup), text('CheckpointAttestation'));
  const type = text('CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)');
  return hash(Buffer.of(0x19, 1), domain, hash(type, word(slot), word(kind), word(payloadHash)));
}

/** Why the attestations in a first blob are not good, if they are not. */
export function faultOfAttestations(
  genesis: Genesis, posted: Posted, committee: readonly Hex[], first: Uint8Array,
): string | undefined {
  const kind = first[2]!;
  if (first[0] !== 0 || first[1] !== 1 || (kind !== 2 && kind < 128)) return 'its head has an unknown version or kind';
  const { signers, elements } = signaturesOf(first);
  if (signers.length <= Math.floor(2 * committee.length / 3)) return 'no quorum has signed it';
  const signatures = joinElements(elements);
  if (!signatures) return 'an element of its signatures does not begin with zero';
  const digest = digestOf(genesis, posted, kind);
  const wrong = signers.find((member, i) => {
    const vs = toBigInt(signatures.subarray(64 * i + 32, 64 * i + 64));
    const [r, s] = [signatures.subarray(64 * i, 64 * i + 32), BigInt.asUintN(255, vs)];
    const key = s <= halfOrder && recover(digest, r, word(s), Number(vs >> 255n));
    return !key || toHex(keccak(key).subarray(12)) !== committee[member];
  });
  return wrong === undefined ? undefined : `the signature of member ${wrong} is wrong`;
}
