import mcl from 'mcl-wasm';

/** mcl puts all points of a sum on WebAssembly's stack, which a long sum would overflow. */
const mostPoints = 128;

function mulVec(points: mcl.G1[], factors: mcl.Fr[]): mcl.G1 {
  const sums: mcl.G1[] = [];
  for (let at = 0; at < points.length; at += mostPoints) {
    sums.push(mcl.mulVec(points.slice(at, at + mostPoints), factors.slice(at, at + mostPoints)));
  }
  return sums.reduce((a, b) => mcl.add(a, b));
}

/** mcl for BLS12-381, once `loadBls` has ended. */
export const bls = { ...mcl, mulVec };

let loaded: Promise<void> | undefined;

export function loadBls(): Promise<void> {
  return loaded ??= mcl.init(mcl.BLS12_381).then(() => {
    mcl.setMapToMode(mcl.IRTF);
    mcl.setETHserialization(true);
  });
}
