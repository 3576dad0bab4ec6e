import { fromHex, split, toHex, type Hex } from '../base/bytes.js';
import type { Header } from '../rules/header.js';
import type { Plan } from '../rules/plan.js';
import { sortable, type Store } from '../state/store.js';
import type { Changes } from '../state/trie.js';

interface Link {
  number: number;
  hash: Hex;
}

/** The hashes of a block's changes, concatenated. */
interface Journal {
  parentHash: Hex;
  added: Uint8Array;
  removed: Uint8Array;
}

const heightsPerWrite = 16;
const linkTo = ({ number, hash }: Header): Link => ({ number: Number(number), hash });
const nameOf = ({ number, hash }: Link): string => `block/${sortable(number)}/${hash}`;
const broughtAt = (number: number): string => `brought/${sortable(number)}/`;

/** What an execution depends on that the block's hash does not commit to, since a fork can change it. */
export const termsOf = ({ isOsaka, gasLeft }: Plan): string => `${isOsaka}/${gasLeft}`;

/**
 * The verified blocks above the newest final one, on any number of branches. The states of all of them are in the
 * store at once, so a reorganisation or a prune has nothing to undo.
 */
export class BlockStore {
  constructor(readonly store: Store) {}

  has(plan: Plan): boolean {
    return this.store.get(nameOf(linkTo(plan.block.header))) === termsOf(plan);
  }

  /** The height of the final block. The states below it are gone, or about to go. */
  get final(): number {
    return this.store.get<number>('final') ?? 0;
  }

  /** Whether a block is at the final one's height or below it, where no branch can begin any more. */
  isPassed(header: Header): boolean {
    return header.number <= this.final;
  }

  /** How many blocks of a height a gateway has added since L1 last had a new one there. */
  broughtBy(gateway: string, number: number): number {
    return this.store.get<number>(broughtAt(number) + gateway) ?? 0;
  }

  /** Part of a write. Both heights are included. */
  resetBrought(from: number, to: number): void {
    for (let number = from; number <= to; number++) {
      for (const name of this.store.names(broughtAt(number))) this.store.remove(name);
    }
  }

  /** The parent must have been added. */
  add(plan: Plan, { added, removed }: Changes, gateway?: string): void {
    const { header } = plan.block;
    const name = nameOf(linkTo(header));
    if (this.isPassed(header)) return;
    this.store.write(() => {
      if (this.store.get(name) === undefined) {
        const number = Number(header.number);
        if (gateway !== undefined) this.store.put(broughtAt(number) + gateway, this.broughtBy(gateway, number) + 1);
        this.store.retain(added);
        this.store.put<Journal>(`journal/${name}`, {
          parentHash: header.parentHash,
          added: Buffer.concat(added.map(([hash]) => fromHex(hash))),
          removed: Buffer.concat(removed.map(fromHex)),
        });
      }
      this.store.put(name, termsOf(plan));
    });
  }

  /** Gives up all other states up to a block's height. It is part of a write, and `prune` must have no work left. */
  finalise(header: Header): void {
    this.store.put('final', Number(header.number));
    this.store.put<Link>('pruning', linkTo(header));
  }

  /** Deletes some of what `finalise` has given up, and says whether there was any work. */
  prune(): boolean {
    let next = this.store.get<Link>('pruning');
    if (!next) return false;
    this.store.write(() => {
      for (let i = 0; next && i < heightsPerWrite; i++) next = this.pruneHeight(next);
      if (next) this.store.put('pruning', next);
      else this.store.remove('pruning');
    });
    return true;
  }

  /** Frees what the final block of a height has replaced, and what its rivals have added. Gives its parent. */
  private pruneHeight(final: Link): Link | undefined {
    this.resetBrought(final.number, final.number);
    let parent: Link | undefined;
    for (const name of this.store.names(nameOf({ ...final, hash: '' }))) {
      const journal = this.store.get<Journal>(`journal/${name}`);
      if (!journal) throw this.store.damaged(name);
      const isFinal = name === nameOf(final);
      if (isFinal) parent = { number: final.number - 1, hash: journal.parentHash };
      this.store.release(split(isFinal ? journal.removed : journal.added, 32).map(toHex));
      this.store.remove(name);
      this.store.remove(`journal/${name}`);
    }
    return parent;
  }
}
