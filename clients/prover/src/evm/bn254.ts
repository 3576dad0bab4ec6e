// The encoding of EIP-196 and EIP-197 around mcl. An instance of mcl has one curve, so it is installed twice.
import { EVMError, type EVMBN254Interface } from '@ethereumjs/evm';
import mcl from 'mcl-bn254';
import { isZero, split, toBigInt, word } from '../base/bytes.js';

const modulus = 21888242871839275222246405745257275088696311157297823662689037894645226208583n;

export async function loadBn254(): Promise<void> {
  await mcl.init(mcl.BN_SNARK1);
  // Each point of the curve is in G1.
  mcl.verifyOrderG1(false);
  mcl.verifyOrderG2(true);
}

function reject(): never {
  // eslint-disable-next-line @typescript-eslint/only-throw-error -- the library's own way to fail a call
  throw new EVMError(EVMError.errorMessages.INVALID_INPUTS);
}

function fp(bytes: Uint8Array): mcl.Fp {
  if (toBigInt(bytes) >= modulus) reject();
  const element = new mcl.Fp();
  element.setBigEndianMod(bytes);
  return element;
}

function fp2(bytes: Uint8Array): mcl.Fp2 {
  const element = new mcl.Fp2();
  element.set_b(fp(bytes.subarray(0, 32)));
  element.set_a(fp(bytes.subarray(32)));
  return element;
}

function g1(bytes: Uint8Array): mcl.G1 {
  const point = new mcl.G1();
  if (isZero(bytes)) return point;
  point.setX(fp(bytes.subarray(0, 32)));
  point.setY(fp(bytes.subarray(32)));
  point.setZ(fp(word(1)));
  return point.isValid() ? point : reject();
}

function g2(bytes: Uint8Array): mcl.G2 {
  const point = new mcl.G2();
  if (isZero(bytes)) return point;
  point.setX(fp2(bytes.subarray(0, 64)));
  point.setY(fp2(bytes.subarray(64)));
  point.setZ(fp2(Buffer.concat([word(0), word(1)])));
  return point.isValid() ? point : reject();
}

function encode(point: mcl.G1): Uint8Array {
  const [, x = '0', y = '0'] = point.getStr(16).split(' ');
  return Buffer.concat([word(`0x${x}`), word(`0x${y}`)]);
}

export const bn254: EVMBN254Interface = {
  add: (input) => encode(mcl.add(g1(input.subarray(0, 64)), g1(input.subarray(64, 128)))),

  mul(input) {
    const factor = new mcl.Fr();
    factor.setBigEndianMod(input.subarray(64, 96));
    return encode(mcl.mul(g1(input.subarray(0, 64)), factor));
  },

  pairing(input) {
    const loops = split(input, 192)
      .map((pair) => [g1(pair.subarray(0, 64)), g2(pair.subarray(64))] as const)
      .filter(([p, q]) => !p.isZero() && !q.isZero())
      .map(([p, q]) => mcl.millerLoop(p, q));
    return word(loops.length === 0 || mcl.finalExp(loops.reduce((a, b) => mcl.mul(a, b))).isOne() ? 1 : 0);
  },
};
