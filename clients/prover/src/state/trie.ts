// Ethereum's trie, for keys of which none begins with another. Unlike @ethereumjs/mpt it hashes a node once for a
// whole block, and it says which nodes the block has replaced, which is what pruning needs.
import { asBuffer, noBytes, type Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import * as rlp from '../base/rlp.js';

/** Gives the trie node or the code with a hash, or throws. */
export type Preimages = (hash: Hex) => Uint8Array;

/** Trie nodes and code, once for each place of the state in which they have appeared or gone. */
export interface Changes {
  added: [Hex, Uint8Array][];
  removed: Hex[];
}

export class MissingPreimage extends Error {
  constructor(readonly hash: Hex) {
    super(`the trie node or code ${hash} is missing or false`);
  }
}

export const noPreimages: Preimages = (hash) => {
  throw new MissingPreimage(hash);
};

/** Indexes by the true hash, so a false node is just a missing one. */
export function preimagesOf(values: Uint8Array[], otherwise = noPreimages): Preimages {
  const known = new Map(values.map((value) => [hashOf(value), value]));
  return (hash) => known.get(hash) ?? otherwise(hash);
}

const nothing = rlp.scalar(noBytes);
export const emptyRoot = hashOf(nothing);

/** A path is a string of hex digits. `link` is how the parent names a node that has not changed. */
type Node = { link?: rlp.Item | undefined } & (
  | { kind: 'leaf'; path: string; value: Uint8Array }
  | { kind: 'extension'; path: string; child: Child }
  | { kind: 'branch'; children: Child[] });

/** An item is a link that is not loaded yet. */
type Child = Node | rlp.Item | undefined;

const pathOf = (key: Uint8Array): string => asBuffer(key).toString('hex');
const digit = (path: string, at = 0): number => parseInt(path[at]!, 16);
const below = (path: string, child: Child): Child => path === '' ? child : { kind: 'extension', path, child };

export class Trie {
  private root: Child;

  constructor(root = emptyRoot, private readonly preimages = noPreimages, private readonly changes?: Changes) {
    this.root = root === emptyRoot ? undefined : rlp.scalar(root);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    let path = pathOf(key);
    let node = this.root = this.load(this.root);
    while (node) {
      if (node.kind === 'leaf') return node.path === path ? node.value : undefined;
      if (node.kind === 'branch') {
        node = node.children[digit(path)] = this.load(node.children[digit(path)]);
        path = path.slice(1);
      } else {
        if (!path.startsWith(node.path)) return undefined;
        path = path.slice(node.path.length);
        node = node.child = this.load(node.child);
      }
    }
    return undefined;
  }

  /** Without a value it deletes the key. */
  set(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value) this.root = this.insert(this.root, pathOf(key), value);
    else if (this.get(key)) this.root = this.remove(this.root, pathOf(key));
  }

  /** Gives the root's hash, and drops the loaded nodes. */
  commit(): Hex {
    if (!this.root) return emptyRoot;
    this.root = this.linkTo(this.root, true);
    return rlp.readHex(this.root, 32);
  }

  private load(link: Child): Node | undefined {
    if (!(link instanceof Uint8Array)) return link;
    const items = rlp.readList(rlp.isList(link) ? link : this.preimages(rlp.readHex(link, 32)), 17);
    if (items.length === 17) {
      return { kind: 'branch', children: items.slice(0, 16).map((item) => item.length > 1 ? item : undefined), link };
    }
    const packed = pathOf(rlp.readBytes(items[0]));
    const path = packed.slice(2 - digit(packed) % 2);
    return digit(packed) < 2
      ? { kind: 'extension', path, child: items[1], link }
      : { kind: 'leaf', path, value: rlp.readBytes(items[1]), link };
  }

  private loadToChange(child: Child): Node | undefined {
    const node = this.load(child);
    if (node?.link) {
      if (!rlp.isList(node.link)) this.changes?.removed.push(rlp.readHex(node.link, 32));
      node.link = undefined;
    }
    return node;
  }

  private insert(child: Child, path: string, value: Uint8Array): Child {
    const node = this.loadToChange(child);
    if (!node || (node.kind === 'leaf' && node.path === path)) return { kind: 'leaf', path, value };
    if (node.kind === 'branch') {
      node.children[digit(path)] = this.insert(node.children[digit(path)], path.slice(1), value);
      return node;
    }
    if (node.kind === 'extension' && path.startsWith(node.path)) {
      node.child = this.insert(node.child, path.slice(node.path.length), value);
      return node;
    }
    let shared = 0;
    while (path[shared] === node.path[shared]) shared++;
    const rest = node.path.slice(shared + 1);
    const children = new Array<Child>(16).fill(undefined);
    children[digit(node.path, shared)] = node.kind === 'leaf' ? { ...node, path: rest } : below(rest, node.child);
    children[digit(path, shared)] = { kind: 'leaf', path: path.slice(shared + 1), value };
    return below(path.slice(0, shared), { kind: 'branch', children });
  }

  private remove(child: Child, path: string): Child {
    const node = this.loadToChange(child);
    if (!node || node.kind === 'leaf') return undefined;
    if (node.kind === 'extension') return this.merge(node.path, this.remove(node.child, path.slice(node.path.length)));
    node.children[digit(path)] = this.remove(node.children[digit(path)], path.slice(1));
    const first = node.children.findIndex(Boolean);
    return first < node.children.findLastIndex(Boolean) ? node : this.merge(first.toString(16), node.children[first]);
  }

  private merge(path: string, child: Child): Child {
    const node = this.load(child)!;
    if (node.kind === 'branch') return below(path, node);
    this.loadToChange(node);
    node.path = path + node.path;
    return node;
  }

  private linkTo(node: Child, isRoot = false): rlp.Item {
    if (!node || node instanceof Uint8Array) return node ?? nothing;
    if (node.link) return node.link;
    const encoded = this.encode(node);
    if (encoded.length < 32 && !isRoot) return encoded;
    const hash = hashOf(encoded);
    this.changes?.added.push([hash, encoded]);
    return rlp.scalar(hash);
  }

  private encode(node: Node): rlp.Item {
    if (node.kind === 'branch') return rlp.list([...node.children.map((child) => this.linkTo(child)), nothing]);
    const flag = node.kind === 'leaf' ? 2 : 0;
    const path = rlp.scalar(node.path.length % 2 === 0 ? `0x${flag}0${node.path}` : `0x${flag + 1}${node.path}`);
    return rlp.list([path, node.kind === 'leaf' ? rlp.scalar(node.value) : this.linkTo(node.child)]);
  }
}

/** The root of a block's transactions or receipts. */
export function listRoot(values: readonly Uint8Array[]): Hex {
  const trie = new Trie();
  values.forEach((value, index) => trie.set(rlp.scalar(index), value));
  return trie.commit();
}
