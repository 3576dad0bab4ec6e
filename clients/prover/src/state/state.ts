import { fromHex, noBytes, toHex, type Hex } from '../base/bytes.js';
import { hashOf, keccak } from '../base/crypto.js';
import * as rlp from '../base/rlp.js';
import { decodeAccount, emptyAccount, encodeAccount, noCode, type Account } from './account.js';
import { Trie, type Changes, type Preimages } from './trie.js';

/** The index of the one transaction that has changed a value: null for several or a system call, undefined for none. */
export type Writer = number | null | undefined;

/** What a block has left in an account that it has read or written. */
export interface Touched {
  address: Hex;
  account: Account | undefined;
  writer: Writer;
  slots: { position: Hex; value: Hex; writer: Writer }[];
}

/** A value that is replaced only by a different one. */
class Cell<T> {
  value: T;
  beforeTransaction: T;
  writer: Writer;

  constructor(readonly key: Uint8Array, readonly beforeBlock: T) {
    this.value = this.beforeTransaction = beforeBlock;
  }
}

/** Its `storageRoot` is that from before the block. */
interface OpenAccount extends Account {
  readonly storage: Trie;
  readonly slots: Map<Hex, Cell<Hex>>;
}

/** More contracts than one transaction can reach with Osaka's most gas. */
const mostCachedCodes = 8192;

/** The state during one block. A slot's value has no leading zeros, so zero is `0x`. */
export class State {
  readonly changes: Changes = { added: [], removed: [] };
  private readonly trie: Trie;
  private readonly accounts = new Map<Hex, Cell<OpenAccount | undefined>>();
  private readonly newCodes = new Map<Hex, Uint8Array>([[noCode, noBytes]]);
  private readonly cachedCodes = new Map<Hex, Uint8Array>();
  private readonly undo: [Cell<unknown>, unknown][] = [];
  private readonly marks: number[] = [];

  constructor(root: Hex, private readonly preimages: Preimages) {
    this.trie = new Trie(root, preimages, this.changes);
  }

  account(address: Hex): Account | undefined {
    return this.cellOf(address).value;
  }

  /** Creates the account if there is none. */
  update(address: Hex, fields: Partial<Omit<Account, 'storageRoot'>>): void {
    const cell = this.cellOf(address);
    const old = cell.value ?? this.open(emptyAccount);
    const { nonce = old.nonce, balance = old.balance, codeHash = old.codeHash } = fields;
    if (cell.value && nonce === old.nonce && balance === old.balance && codeHash === old.codeHash) return;
    const { storageRoot, storage, slots } = old;
    this.write(cell, { nonce, balance, storageRoot, codeHash, storage, slots });
  }

  credit(address: Hex, amount: bigint): void {
    if (amount > 0n) this.update(address, { balance: (this.account(address)?.balance ?? 0n) + amount });
  }

  delete(address: Hex): void {
    this.write(this.cellOf(address), undefined);
  }

  code(address: Hex): Uint8Array {
    const hash = this.account(address)?.codeHash ?? noCode;
    let code = this.newCodes.get(hash) ?? this.cachedCodes.get(hash);
    if (!code) {
      if (this.cachedCodes.size === mostCachedCodes) this.cachedCodes.clear();
      this.cachedCodes.set(hash, code = new Uint8Array(this.preimages(hash)));
    }
    return code;
  }

  setCode(address: Hex, code: Uint8Array): void {
    const codeHash = hashOf(code);
    this.newCodes.set(codeHash, new Uint8Array(code));
    this.update(address, { codeHash });
  }

  slot(address: Hex, position: Hex): Readonly<Pick<Cell<Hex>, 'value' | 'beforeTransaction'>> {
    return this.slotOf(address, position);
  }

  setSlot(address: Hex, position: Hex, value: Hex): void {
    this.write(this.slotOf(address, position), value);
  }

  mark(): void {
    this.marks.push(this.undo.length);
  }

  keep(): void {
    this.marks.pop();
  }

  revert(): void {
    for (const [cell, value] of this.undo.splice(this.marks.pop()!).reverse()) cell.value = value;
  }

  endTransaction(index: number | null): void {
    for (const [cell] of this.undo.splice(0)) {
      if (cell.value === cell.beforeTransaction) continue;
      cell.beforeTransaction = cell.value;
      cell.writer = cell.writer === undefined ? index : null;
    }
  }

  /** Ends the block: fills `changes`, and gives the state root. */
  commit(): Hex {
    for (const cell of this.accounts.values()) {
      if (cell.value) cell.value = commitStorage(cell.value);
      if (cell.value === cell.beforeBlock) continue;
      this.trie.set(cell.key, cell.value && encodeAccount(cell.value));
      const [before, after] = [cell.beforeBlock?.codeHash ?? noCode, cell.value?.codeHash ?? noCode];
      if (before !== after && before !== noCode) this.changes.removed.push(before);
      if (before !== after && after !== noCode) this.changes.added.push([after, this.newCodes.get(after)!]);
    }
    return this.trie.commit();
  }

  /** After `commit`, in the order of first use. */
  touched(): Touched[] {
    return [...this.accounts].map(([address, { value, writer }]) => ({
      address,
      account: value && decodeAccount(encodeAccount(value)),
      writer,
      slots: [...value?.slots ?? []].map(([position, slot]) => ({ position, value: slot.value, writer: slot.writer })),
    }));
  }

  private write<T>(cell: Cell<T>, value: T): void {
    this.undo.push([cell, cell.value]);
    cell.value = value;
  }

  private open({ nonce, balance, storageRoot, codeHash }: Account): OpenAccount {
    const storage = new Trie(storageRoot, this.preimages, this.changes);
    return { nonce, balance, storageRoot, codeHash, storage, slots: new Map() };
  }

  private cellOf(address: Hex): Cell<OpenAccount | undefined> {
    let cell = this.accounts.get(address);
    if (!cell) {
      const key = keccak(fromHex(address));
      const stored = this.trie.get(key);
      this.accounts.set(address, cell = new Cell(key, stored && this.open(decodeAccount(stored))));
    }
    return cell;
  }

  private slotOf(address: Hex, position: Hex): Cell<Hex> {
    const account = this.cellOf(address).value;
    if (!account) throw new Error(`the storage of ${address} is used, and it has no account`);
    let cell = account.slots.get(position);
    if (!cell) {
      const key = keccak(fromHex(position));
      const stored = account.storage.get(key);
      account.slots.set(position, cell = new Cell(key, stored ? toHex(rlp.readBytes(stored)) : '0x'));
    }
    return cell;
  }
}

function commitStorage(account: OpenAccount): OpenAccount {
  const changed = [...account.slots.values()].filter((slot) => slot.value !== slot.beforeBlock);
  for (const { key, value } of changed) account.storage.set(key, value === '0x' ? undefined : rlp.scalar(value));
  return changed.length === 0 ? account : { ...account, storageRoot: account.storage.commit() };
}
