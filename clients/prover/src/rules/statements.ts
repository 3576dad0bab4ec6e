// What a prover signs. It takes no statement from an endpoint, which could name any.
import { fixed, word, zeroHash, type Hex } from '../base/bytes.js';
import { hashesOfPrefixes, hashOf } from '../base/crypto.js';

/** A checkpoint as its event has it. */
export interface Posted {
  number: number;
  payloadHash: Hex;
  blobsHash: Hex;
  slot: number;
  depositCount: number;
}

export interface Domain {
  l1ChainId: bigint;
  rollup: Hex;
}

export function isInsideBatch({ number, blobsHash }: Posted): boolean {
  return number > 0 && blobsHash.startsWith(zeroHash.slice(0, 2 + 2 * 12));
}

export function entryOf({ payloadHash, blobsHash, slot, depositCount }: Posted): Hex {
  return hashOf(...[payloadHash, blobsHash, slot, depositCount].map(word));
}

/** The statements of all proofs that begin after the first of these checkpoints, by the number that they end with. */
export function proofStatements({ l1ChainId, rollup }: Domain, chain: readonly Posted[]): Map<number, Hex> {
  let list: Uint8Array[] = [];
  const hashes = hashesOfPrefixes(chain.map((posted, i) => {
    if (!isInsideBatch(posted)) {
      list = [word(posted.payloadHash)];
      return word(entryOf(posted));
    }
    list.push(fixed(posted.slot, 5), fixed(posted.depositCount, 5), word(posted.payloadHash));
    return word(isInsideBatch(chain[i + 1] ?? posted) ? 0 : hashOf(Buffer.concat(list)));
  }));
  return new Map(chain.flatMap((last, i) => i === 0 || isInsideBatch(last) ? [] : [
    [last.number, hashOf(...[l1ChainId, rollup, chain[0]!.number, last.number].map(word), hashes[i]!)],
  ]));
}

/** What provers approve to say something about a checkpoint. `last` is that one, or the last one of its batch. */
export function statementOn(
  { l1ChainId, rollup }: Domain, kind: 'drop' | 'uphold' | 'refute', number: number, last: Posted,
): Hex {
  return hashOf(...[hashOf(Buffer.from(kind)), l1ChainId, rollup, number, entryOf(last)].map(word));
}

/** @param posting One checkpoint, or those of a batch. */
export function dropStatement(domain: Domain, posting: readonly Posted[]): Hex {
  return statementOn(domain, 'drop', posting[0]!.number, posting.at(-1)!);
}
