import { copyOf, noBytes, toHex, zeroHash, type Hex } from '../base/bytes.js';
import { hashOf, sha256 } from '../base/crypto.js';
import { demand } from '../base/errors.js';
import * as rlp from '../base/rlp.js';
import { emptyRoot } from '../state/trie.js';

const bytes = (length: number) => (item?: rlp.Item): Hex => rlp.readHex(item, length);
const integer = (length: number) => (item?: rlp.Item): bigint => rlp.readInteger(item, length);

/** In the order of the encoding. */
const readers = {
  parentHash: bytes(32),
  ommersHash: bytes(32),
  coinbase: bytes(20),
  stateRoot: bytes(32),
  transactionsRoot: bytes(32),
  receiptsRoot: bytes(32),
  logsBloom: bytes(256),
  difficulty: integer(32),
  number: integer(8),
  gasLimit: integer(8),
  gasUsed: integer(8),
  timestamp: integer(8),
  extraData: (item?: rlp.Item): Hex => toHex(rlp.readBytes(item)),
  prevRandao: bytes(32),
  nonce: bytes(8),
  baseFeePerGas: integer(32),
  withdrawalsRoot: bytes(32),
  blobGasUsed: integer(8),
  excessBlobGas: integer(8),
  parentBeaconBlockRoot: bytes(32),
  requestsHash: (item?: rlp.Item): Hex => item ? rlp.readHex(item, 32) : '0x',
};

export type Fields = { readonly [Name in keyof typeof readers]: ReturnType<typeof readers[Name]> };
export type Header = Fields & { readonly hash: Hex };

export interface Block {
  header: Header;
  /** In the encoding of EIP-2718. */
  transactions: Uint8Array[];
}

/** The first thing in which a block is not what the prover computes. */
export interface Difference {
  field: string;
  chain: string;
  prover: string;
  /** The index of the transaction, where one can be named. */
  transaction?: number | undefined;
}

export const constantFields = {
  ommersHash: hashOf(rlp.list([])),
  difficulty: 0n,
  nonce: '0x0000000000000000',
  withdrawalsRoot: emptyRoot,
  blobGasUsed: 0n,
  excessBlobGas: 0n,
  parentBeaconBlockRoot: zeroHash,
  requestsHash: toHex(sha256(noBytes)),
};

const names = Object.keys(readers) as (keyof Fields)[];

export const encodeHeader = (fields: Fields): rlp.Item => rlp.list(names.map((name) => rlp.scalar(fields[name])));
export const sealed = (fields: Fields): Header => ({ ...fields, hash: hashOf(encodeHeader(fields)) });

export function decodeHeader(item: rlp.Item | undefined): Header {
  const items = rlp.readList(item, names.length);
  const fields = Object.fromEntries(names.map((name, i) => [name, readers[name](items[i])])) as Fields;
  for (const name of ['ommersHash', 'difficulty', 'nonce'] as const) {
    demand(fields[name] === constantFields[name], `a block has another ${name}`);
  }
  demand(fields.extraData.length <= 2 + 2 * 32, 'a block has more than 32 bytes of extraData');
  return { ...fields, hash: hashOf(item!) };
}

export const mostTransactions = 65_536;

/** A block as Ethereum encodes it. */
export function decodeBlock(item: rlp.Item): Block {
  const [header, list] = rlp.readList(item, 4);
  // A copy, since a view would hold all that a gateway has sent with it.
  const transactions = list && copyOf(list);
  return {
    header: decodeHeader(header),
    transactions: rlp.readList(transactions, mostTransactions).map((tx) => rlp.isList(tx) ? tx : rlp.readBytes(tx)),
  };
}

/** Compares in the order of the keys of `computed`. */
export function firstDifference<T extends object>(chain: T, computed: Partial<T>): Difference | undefined {
  const field = (Object.keys(computed) as (keyof T & string)[]).find((name) => chain[name] !== computed[name]);
  return field === undefined ? undefined : { field, chain: String(chain[field]), prover: String(computed[field]) };
}

export function explain({ header, transactions }: Block, { field, chain, prover, transaction }: Difference): string {
  const raw = transactions[transaction ?? -1];
  return `block ${header.number} (${header.hash})${raw ? `, transaction ${hashOf(raw)}` : ''}: `
    + `${field} is ${chain.slice(0, 200)} on the chain, and ${prover.slice(0, 200)} for this prover`;
}
