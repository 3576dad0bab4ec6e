import { keccak_256 } from '@noble/hashes/sha3.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { bytes, decode, fields, type Item } from './rlp.js';

const absent = new Uint8Array(0);
const emptyRoot = bytesToHex(keccak_256(Uint8Array.of(0x80)));

const nibblesOf = (key: Uint8Array): number[] => [...key].flatMap((byte) => [byte >> 4, byte & 15]);

/**
 * The value at a key of a Merkle-Patricia trie, by the nodes from the root down. It is empty if they show that the trie
 * lacks the key, and null if they show neither.
 */
export function follow(root: Uint8Array, key: Uint8Array, nodes: readonly Uint8Array[]): Uint8Array | null {
  if (bytesToHex(root) === emptyRoot) {
    return absent;
  }
  const nibbles = nibblesOf(key);
  let [depth, used] = [0, 0];
  const nodeWith = (hash: Uint8Array): Item | null => {
    const encoded = nodes[used++];
    return encoded !== undefined && bytesToHex(keccak_256(encoded)) === bytesToHex(hash) ? decode(encoded) : null;
  };
  const ending = (value: Uint8Array): Uint8Array | null => used === nodes.length ? value : null;

  for (let node = nodeWith(root); node !== null;) {
    const items = fields(node, 2, 17);
    let next: Item;
    if (items.length === 17) {
      if (depth === nibbles.length) {
        return ending(bytes(items[16]));
      }
      next = items[nibbles[depth++]!]!;
    } else {
      const [flag = 0xf, ...path] = nibblesOf(bytes(items[0]));
      const part = path.slice(flag & 1 ? 0 : 1);
      if (flag > 3) {
        return null;
      }
      if (part.some((nibble, index) => nibble !== nibbles[depth + index])) {
        return ending(absent);
      }
      depth += part.length;
      if (flag >= 2) {
        return ending(depth === nibbles.length ? bytes(items[1]) : absent);
      }
      next = items[1]!;
    }
    if (next.bytes?.length === 0) {
      return ending(absent);
    }
    // A node of less than 32 bytes stands in its parent.
    node = next.list === undefined ? nodeWith(next.bytes) : next;
  }
  return null;
}
