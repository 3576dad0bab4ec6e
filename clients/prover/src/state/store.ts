import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import { open, type RootDatabase } from 'lmdb';
import { fixed, type Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import { Fatal } from '../base/errors.js';
import { MissingPreimage, type Changes, type Preimages } from './trie.js';

/** Records have names in ASCII, which sort below this prefix. */
const preimageKey = (hash: Hex): Buffer => Buffer.from(`ff${hash.slice(2)}`, 'hex');

/** A number in a record's name, so that names sort by it. */
export const sortable = (number: number): string => number.toString().padStart(16, '0');

/**
 * The data folder: named records behind a checksum, and trie nodes and code by hash. Each of the latter follows a
 * count of its uses, and goes with the last one.
 */
export class Store {
  private readonly database: RootDatabase<Buffer, Buffer>;
  private readonly owner = randomUUID();

  constructor(readonly folder: string) {
    const path = join(folder, 'prover.mdb');
    this.database = open({ path, encoding: 'binary', keyEncoding: 'binary', overlappingSync: false });
  }

  /** Makes this the only writer. Unlike a lock file, that needs no care after a crash. */
  claim(): this {
    this.database.transactionSync(() => this.put('owner', this.owner));
    return this;
  }

  /** Makes all writes of `work` durable together. */
  write(work: () => void): void {
    this.database.transactionSync(() => {
      if (this.get('owner') !== this.owner) {
        throw new Fatal(`Another prover has opened ${this.folder}. Give each one its own --data.`);
      }
      work();
    });
  }

  /** Lets this thread see what another has just written. */
  refresh(): void {
    this.database.resetReadTxn();
  }

  get<T>(name: string): T | undefined {
    const record = this.database.getBinary(Buffer.from(name));
    if (!record) return undefined;
    if (record.length < 4 || record.readUInt32BE() !== crc32(record.subarray(4))) throw this.damaged(name);
    return deserialize(record.subarray(4)) as T;
  }

  put<T>(name: string, value: T): void {
    const bytes = serialize(value);
    this.database.putSync(Buffer.from(name), Buffer.concat([fixed(crc32(bytes), 4), bytes]));
  }

  remove(name: string): void {
    this.database.removeSync(Buffer.from(name));
  }

  names(prefix: string): string[] {
    const keys = this.database.getKeys({ start: Buffer.from(prefix), end: Buffer.from(`${prefix}\x7f`) });
    return [...keys.map((key) => Buffer.from(key).toString())];
  }

  readonly preimages: Preimages = (hash) => {
    const bytes = this.database.getBinary(preimageKey(hash))?.subarray(4);
    if (!bytes || hashOf(bytes) !== hash) throw new MissingPreimage(hash);
    return bytes;
  };

  retain(added: Changes['added']): void {
    for (const [hash, bytes] of added) {
      const key = preimageKey(hash);
      const uses = this.database.getBinaryFast(key)?.readUInt32BE() ?? 0;
      this.database.putSync(key, Buffer.concat([fixed(uses + 1, 4), bytes]));
    }
  }

  release(hashes: readonly Hex[]): void {
    for (const hash of hashes) {
      const key = preimageKey(hash);
      const record = this.database.getBinary(key);
      if (!record) throw this.damaged(hash);
      const uses = record.readUInt32BE() - 1;
      if (uses === 0) this.database.removeSync(key);
      else this.database.putSync(key, Buffer.concat([fixed(uses, 4), record.subarray(4)]));
    }
  }

  /** Records, trie nodes and codes together. */
  get entries(): number {
    return (this.database.getStats() as { entryCount: number }).entryCount;
  }

  /** Removes the chain's state. What L1 cannot give again stays. */
  clear(): void {
    this.write(() => {
      const kept = ['owner', 'identity', 'hold'].map((name) => [name, this.get(name)] as const);
      this.database.clearSync();
      for (const [name, value] of kept) if (value !== undefined) this.put(name, value);
    });
  }

  close(): Promise<void> {
    return this.database.close();
  }

  damaged(what: string): Fatal {
    return new Fatal(`${this.folder} is damaged at ${what}. Start with an empty --data, and --snapshot to save time.`);
  }
}
