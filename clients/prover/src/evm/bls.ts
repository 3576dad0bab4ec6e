import { MCLBLS } from '@ethereumjs/evm';
import mcl from 'mcl-wasm';

/** mcl puts all points of a sum on WebAssembly's stack, which one call's gas could overflow. */
const mostPoints = 64;

function mulVec(points: mcl.G1[], factors: mcl.Fr[]): mcl.G1 {
  const sums: mcl.G1[] = [];
  for (let at = 0; at < points.length; at += mostPoints) {
    sums.push(mcl.mulVec(points.slice(at, at + mostPoints), factors.slice(at, at + mostPoints)));
  }
  return sums.reduce((a, b) => mcl.add(a, b));
}

/** Its `init` does nothing, since the EVM calls that before the curve is loaded. */
export const bls = Object.assign(new MCLBLS({ ...mcl, mulVec }), { init: () => undefined });

export async function loadBls(): Promise<void> {
  await mcl.init(mcl.BLS12_381);
  new MCLBLS(mcl).init();
}
