import type { Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import * as rlp from '../base/rlp.js';
import { emptyRoot } from './trie.js';

export interface Account {
  readonly nonce: bigint;
  readonly balance: bigint;
  readonly storageRoot: Hex;
  readonly codeHash: Hex;
}

export const noCode = hashOf();
export const emptyAccount: Account = { nonce: 0n, balance: 0n, storageRoot: emptyRoot, codeHash: noCode };

export function encodeAccount({ nonce, balance, storageRoot, codeHash }: Account): Uint8Array {
  return rlp.list([nonce, balance, storageRoot, codeHash].map(rlp.scalar));
}

export function decodeAccount(bytes: Uint8Array): Account {
  const [nonce, balance, storageRoot, codeHash] = rlp.readList(bytes, 4);
  return {
    nonce: rlp.readInteger(nonce, 8),
    balance: rlp.readInteger(balance, 32),
    storageRoot: rlp.readHex(storageRoot, 32),
    codeHash: rlp.readHex(codeHash, 32),
  };
}
