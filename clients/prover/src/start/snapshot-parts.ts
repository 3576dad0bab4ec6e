// The parts of a node's snapshot.
import { toBigInt, toHex, type Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import { demand } from '../base/errors.js';
import * as rlp from '../base/rlp.js';
import { decodeBlock, decodeHeader, type Header } from '../rules/header.js';
import { encodeAccount, noCode, type Account } from '../state/account.js';
import type { Store } from '../state/store.js';
import { emptyRoot, Trie, type Changes } from '../state/trie.js';

class Cursor {
  constructor(public rest: Buffer) {}

  take(length: number): Buffer {
    demand(length <= this.rest.length, 'a part ends early');
    const taken = this.rest.subarray(0, length);
    this.rest = this.rest.subarray(length);
    return taken;
  }

  byte(): number {
    return this.take(1).readUInt8();
  }

  leb128(): number {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.byte();
      value += (byte & 127) * weight;
      if (byte < 128) return value;
    }
  }
}

/** The headers of part 0, oldest first: all that BLOCKHASH can ask for in the block after `blockHash`. */
export function readHeaders(part: Buffer, blockHash: Hex): Header[] {
  const cursor = new Cursor(part);
  const count = cursor.leb128();
  demand(count <= 255, 'it has too many headers');
  const headers = Array.from({ length: count }, () => decodeHeader(cursor.take(cursor.leb128())));
  headers.push(decodeBlock(cursor.take(cursor.leb128())).header);
  const isChain = headers.every(({ hash }, i) => hash === (headers[i + 1]?.parentHash ?? blockHash));
  demand(isChain, "its blocks do not lead to the checkpoint's");
  demand(count === 255 || headers[0]!.number === 0n, 'it has too few headers');
  return headers;
}

function readAccount(value: Buffer): Account {
  const cursor = new Cursor(value);
  const [flags, nonceLength, balanceLength] = [cursor.byte(), cursor.byte(), cursor.byte()];
  return {
    nonce: toBigInt(cursor.take(nonceLength)),
    balance: toBigInt(cursor.take(balanceLength)),
    codeHash: flags & 1 ? toHex(cursor.take(32)) : noCode,
    storageRoot: flags & 2 ? toHex(cursor.take(32)) : emptyRoot,
  };
}

/** Builds the tries in the store, with one part in memory at a time. */
export class StateImport {
  private readonly changes: Changes = { added: [], removed: [] };
  private readonly accounts: Trie;
  private open: { storageRoot: Hex; storage: Trie } | undefined;

  constructor(private readonly store: Store) {
    this.accounts = new Trie(emptyRoot, store.preimages, this.changes);
  }

  add(part: Buffer): void {
    this.store.write(() => {
      for (const cursor = new Cursor(part); cursor.rest.length > 0;) {
        this.addRecord(cursor.byte(), cursor.take(32), cursor.take(cursor.take(4).readUInt32LE()));
      }
      this.open?.storage.commit();
      this.accounts.commit();
      this.store.retain(this.changes.added.splice(0));
      this.store.release(this.changes.removed.splice(0));
    });
  }

  /** Gives the state root. */
  finish(): Hex {
    this.closeAccount();
    return this.accounts.commit();
  }

  private addRecord(kind: number, key: Buffer, value: Buffer): void {
    if (kind === 1) {
      this.closeAccount();
      const account = readAccount(value);
      const { codeHash, storageRoot } = account;
      if (codeHash !== noCode) this.store.retain([[codeHash, this.store.preimages(codeHash)]]);
      this.accounts.set(key, encodeAccount(account));
      this.open = { storageRoot, storage: new Trie(emptyRoot, this.store.preimages, this.changes) };
    } else if (kind === 2) {
      demand(this.open !== undefined, 'a slot has no account');
      this.open.storage.set(key, rlp.scalar(value));
    } else {
      demand(kind === 3, 'a record has an unknown kind');
      this.store.retain([[hashOf(value), value]]);
    }
  }

  private closeAccount(): void {
    demand(this.open?.storage.commit() === this.open?.storageRoot, "an account's slots do not give its storage root");
  }
}
