// Narrows a mismatch down to a transaction and a field, from what the block's own roots vouch for.
import { equal, fromHex, toHex, word } from '../base/bytes.js';
import { keccak } from '../base/crypto.js';
import { describe } from '../base/errors.js';
import { warn } from '../base/log.js';
import * as rlp from '../base/rlp.js';
import type { Mismatch } from '../evm/executor.js';
import { fieldsOfReceipt } from '../evm/receipts.js';
import { firstDifference, type Difference, type Header } from '../rules/header.js';
import { decodeAccount, emptyAccount } from '../state/account.js';
import type { Touched } from '../state/state.js';
import { Trie } from '../state/trie.js';
import type { Gateway } from './gateway.js';

/** The report waits for the search, so that ends after this time. */
const searchMs = 3000;
const slotsPerProof = 64;

async function inReceipts(gateway: Gateway, header: Header, own: Uint8Array[]): Promise<Difference | undefined> {
  const receipts = await gateway.receipts(header);
  const transaction = own.findIndex((receipt, i) => receipts[i] && !equal(receipt, receipts[i]));
  if (transaction < 0) return undefined;
  const difference = firstDifference(fieldsOfReceipt(receipts[transaction]!), fieldsOfReceipt(own[transaction]!));
  return difference && { ...difference, transaction };
}

/** Yields nothing after a request that has found no difference, so that the caller can end the search. */
async function* inAccount(gateway: Gateway, header: Header, touched: Touched): AsyncGenerator<Difference | undefined> {
  const { address, account } = touched;
  const leaf = new Trie(header.stateRoot, await gateway.proof(header, address, [])).get(keccak(fromHex(address)));
  const chain = { ...leaf ? decodeAccount(leaf) : emptyAccount, existence: !!leaf };
  const { storageRoot, ...own } = { ...account ?? emptyAccount, existence: !!account };
  const found = firstDifference(chain, own);
  yield found && { ...found, field: `${found.field} of ${address}`, transaction: touched.writer ?? undefined };
  if (chain.storageRoot === storageRoot) return;
  for (let at = 0; at < touched.slots.length; at += slotsPerProof) {
    const slots = touched.slots.slice(at, at + slotsPerProof);
    const proof = await gateway.proof(header, address, slots.map(({ position }) => position));
    const storage = new Trie(chain.storageRoot, proof);
    for (const { position, value, writer } of slots) {
      const stored = storage.get(keccak(fromHex(position)));
      const theirs = toHex(word(stored ? rlp.readInteger(stored, 32) : 0));
      const prover = toHex(word(value === '0x' ? 0 : value));
      const field = `slot ${position} of ${address}`;
      yield theirs === prover ? undefined : { field, chain: theirs, prover, transaction: writer ?? undefined };
    }
  }
  yield { field: `storageRoot of ${address}`, chain: chain.storageRoot, prover: storageRoot };
}

export async function diagnose(gateway: Gateway, header: Header, mismatch: Mismatch): Promise<Difference> {
  const { difference, receipts, touched } = mismatch;
  const deadline = Date.now() + searchMs;
  let best: Difference | undefined;
  try {
    if (difference.field !== 'stateRoot') best = await inReceipts(gateway, header, receipts);
    for (const account of touched) {
      for await (const found of inAccount(gateway, header, account)) {
        if (!best || (found?.transaction ?? Infinity) < (best.transaction ?? Infinity)) best = found;
        if (Date.now() > deadline) return best ?? difference;
      }
    }
  } catch (error) {
    warn(`the difference in block ${header.number} cannot be narrowed down further: ${describe(error)}`);
  }
  return best ?? difference;
}
