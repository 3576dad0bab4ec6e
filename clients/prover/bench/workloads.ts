// Loops that each spend their gas on one opcode or precompile, with the input that takes longest.
import { generateKeyPairSync } from 'node:crypto';
import { word } from '../dist/base/bytes.js';
import { keccak, sha256 } from '../dist/base/crypto.js';
import { helper, points, type Program } from '../tests/programs.js';

/** It runs for 1 Mgas, unless it gets slower with more. `step` is what it repeats, after `setup`. */
type Workload = Program & { setup: string; step: string; megagas?: number };

const words = (...values: number[]): string => values.map((value) => word(value).toString('hex')).join('');
const noise = (seed: number): string => `1${Buffer.from(keccak(word(seed))).toString('hex').slice(1, -1)}1`;
const ones = (bytes: number): string => 'ff'.repeat(bytes);

function loop(step: string, setup = ''): Workload {
  const start = (setup.replaceAll(' ', '').length / 2).toString(16).padStart(4, '0');
  return { code: `${setup} 5b ${step.repeat(16)} 61${start} 56`, setup, step };
}

const arithmetic = (body: string): Workload => loop(`${body} 50`, `7f${noise(1)} 7f${ones(32)} 7f${ones(31)}fd`);
const call = `5f5f5f5f 73${helper.slice(2)} 6020 fa 50`;
const calls = (helperCode: string): Workload => ({ ...loop(call), helperCode });

/** Repeats a step with a counter on the stack, from `count` down to 1, and then calls an account without code. */
function callsAfter(count: number, step: string): Workload {
  const setup = `61${count.toString(16).padStart(4, '0')} 5b ${step} 50 6001 90 03 80 6003 57`;
  return { ...loop(call, setup), megagas: 16 };
}

/** It stops at a failed call, which would burn its gas at no cost. */
function precompile(address: number, data: string): Workload {
  const [setup, step] = ['36 5f 5f 37', `5f 5f 36 5f 61${address.toString(16).padStart(4, '0')} 5a fa`];
  return { code: `${setup} 5b ${step} 6004 57`, data, setup, step };
}

const modexp = (length: number, exponent: number): Workload =>
  precompile(5, words(length, exponent, length) + 'a7'.repeat(length) + ones(exponent) + noise(1).repeat(length / 32));
const sum = (point: string, count: number): string =>
  Array.from({ length: count }, (_, i) => point + noise(i)).join('');

const { bn1, bn2, bls1, bls2 } = points;
const p256Key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'der' });
/** The generator commits to the polynomial 1, whose proof is the point at infinity. */
const commitment = `9${bls1.slice(33, 128)}`;
const versionedHash = sha256(Buffer.from(commitment, 'hex')).fill(1, 0, 1).toString('hex');

export const workloads: Record<string, Workload> = {
  JUMPDEST: loop('5b5b5b5b'),
  PUSH0: loop('5f 50'),
  PUSH4: loop(`63${ones(4)} 50`),
  PUSH32: loop(`7f${ones(32)} 50`),
  SWAP2: arithmetic('91 80'),
  JUMP: loop('58 6005 01 56 5b'),
  ADD: arithmetic('8181 01'),
  SLT: arithmetic('8181 12'),
  SIGNEXTEND: arithmetic('80 601e 0b'),
  SHL: arithmetic('80 60f0 1b'),
  MUL: arithmetic('8181 02'),
  SDIV: arithmetic('8282 05'),
  MULMOD: arithmetic('828282 09'),
  EXP: arithmetic('8183 0a'),
  SAR: arithmetic('80 6007 1d'),
  CLZ: arithmetic('80 1e'),
  ADDRESS: loop('30 50'),
  CALLER: loop('33 50'),
  COINBASE: loop('41 50'),
  PREVRANDAO: loop('44 50'),
  BLOCKHASH: loop('6103e0 40 50'),
  CALLDATALOAD: { ...loop('5f 35 50'), data: ones(32) },
  MLOAD: loop('5f 51 50', '5f 19 5f 52'),
  MSTORE: loop('80 5f 52', '5f 19'),
  MSTORE8: loop('80 5f 53', '5f 19'),
  MCOPY: loop('6001 5f 5f 5e'),
  CODECOPY: loop('6001 5f 5f 39'),
  'CODECOPY of 8 kB': loop('612000 5f 5f 39'),
  'MCOPY of 8 kB': loop('612000 5f 6001 5e'),
  RETURNDATACOPY: { ...loop('6001 5f 5f 3e', call), helperCode: '6020 5f f3' },
  KECCAK256: loop('6020 5f 20 50'),
  'KECCAK256 of 8 kB': loop('612000 5f 20 50'),
  TSTORE: loop('5a 5a 5d'),
  'SLOAD, warm': loop('5f 54 50'),
  'SSTORE, warm': loop('5a 5f 55'),
  'BALANCE, warm': loop('33 31 50'),
  'BALANCE, cold': loop('5a 31 50'),
  EXTCODEHASH: loop('30 3f 50'),
  EXTCODECOPY: loop('6001 5f 5f 30 3c'),
  LOG0: loop('5f5f a0'),
  LOG4: loop('5a5a5a5a 5f5f a4'),
  'CREATE2 of 48 kB': loop('5a 61c000 5f 5f f5 50'),
  'call without code': calls(''),
  'call that returns': calls('6020 5f f3'),
  'call that reverts': calls('5f5f fd'),
  'call that jumps in 24 kB': calls(`6003 56 5b 00 ${'6001'.repeat(12_000)}`),
  'call after 1,000 SELFDESTRUCT': {
    ...callsAfter(1000, '5f5f5f5f5f 85 611000 01 5a f1'), others: Array<string>(1000).fill('33ff'),
  },
  'call after 250 CREATE': callsAfter(250, '6001 5f 5f f0'),
  ecrecover: precompile(1, noise(1) + words(27, 1) + noise(2)),
  sha256: precompile(2, ''),
  ripemd160: precompile(3, ''),
  'sha256 of 8 kB': precompile(2, ones(8192)),
  'ripemd160 of 8 kB': precompile(3, ones(8192)),
  identity: precompile(4, ''),
  'modexp of 32 bytes': modexp(32, 32),
  'modexp of 32 bytes, short': modexp(32, 4),
  'modexp of 1 kB': modexp(1024, 1),
  'bn254 add': precompile(6, bn1 + bn1),
  'bn254 mul': precompile(7, sum(bn1, 1)),
  'bn254 pairing': precompile(8, (bn1 + bn2).repeat(2)),
  blake2f: precompile(9, `00004000${ones(208)}01`),
  'point evaluation': precompile(10, `${versionedHash}${noise(1)}${words(1)}${commitment}${'c'.padEnd(96, '0')}`),
  'BLS G1 add': precompile(11, bls1 + bls1),
  'BLS G1 product': precompile(12, sum(bls1, 1)),
  'BLS G1 sum': precompile(12, sum(bls1, 8)),
  'BLS G2 add': precompile(13, bls2 + bls2),
  'BLS G2 sum': precompile(14, sum(bls2, 4)),
  'BLS pairing': precompile(15, (bls1 + bls2).repeat(2)),
  'BLS map to G1': precompile(16, words(1) + noise(1)),
  'BLS map to G2': precompile(17, (words(1) + noise(1)).repeat(2)),
  P256VERIFY: precompile(256, noise(1) + noise(2) + noise(3) + p256Key.subarray(-64).toString('hex')),
};
