// Plain ethereumjs with its caches, and with compiled hashing and recovery. It has the state in memory, and checks
// only the three roots.
// It is a program of its own, because loading the prover's EVM speeds the library up.
import assert from 'node:assert/strict';
import { createBlock, createBlockHeaderFromRLP } from '@ethereumjs/block';
import { createCustomCommon, Hardfork, Mainnet } from '@ethereumjs/common';
import { MerklePatriciaTrie } from '@ethereumjs/mpt';
import { Caches, MerkleStateManager } from '@ethereumjs/statemanager';
import { createTxFromRLP } from '@ethereumjs/tx';
import { createAddressFromString as address } from '@ethereumjs/util';
import { createVM, encodeReceipt, runTx } from '@ethereumjs/vm';
import { fromHex, shortest, toHex, word } from '../dist/base/bytes.js';
import { keccak, recover } from '../dist/base/crypto.js';
import { scalar } from '../dist/base/rlp.js';
import { beaconRoots, blockHashes } from '../dist/rules/block-zero.js';
import type { Genesis } from '../dist/rules/genesis.js';
import { encodeHeader, type Block } from '../dist/rules/header.js';
import { rateOf } from './rate.js';
import { readRecording } from './recording.js';

async function rootOf(values: Uint8Array[]): Promise<string> {
  const trie = new MerklePatriciaTrie({ useKeyHashingFunction: keccak });
  for (const [index, value] of values.entries()) await trie.put(scalar(index), value);
  return toHex(trie.root());
}

function ecrecover(digest: Uint8Array, v: bigint, r: Uint8Array, s: Uint8Array): Uint8Array {
  // From 27 on, an odd v has the parity 0, with a chain id or without.
  return recover(digest, r, s, Number(v < 2n ? v : (v + 1n) % 2n))!;
}

/** Gives a function that executes the next block. */
async function openBaseline(genesis: Genesis, stateRoot: string, preimages: Set<string>) {
  const common = createCustomCommon({ chainId: Number(genesis.chainId) }, Mainnet, {
    hardfork: Hardfork.Osaka, customCrypto: { keccak256: keccak, ecrecover },
  });
  const trie = new MerklePatriciaTrie({ useKeyHashing: true, common, root: fromHex(stateRoot) });
  for (const bytes of [...preimages].map(fromHex)) await trie.database().put(keccak(bytes), new Uint8Array(bytes));
  const state = new MerkleStateManager({ common, trie, caches: new Caches(), prefixCodeHashes: false });
  const vm = await createVM({ common, stateManager: state });
  const vault = address(genesis.vault!);
  return async ({ header, transactions }: Block): Promise<void> => {
    const block = createBlock({ header: createBlockHeaderFromRLP(encodeHeader(header), { common }) }, { common });
    await state.checkpoint();
    await state.putStorage(address(beaconRoots.address), word(header.timestamp % 8191n), shortest(header.timestamp));
    await state.putStorage(address(blockHashes.address), word((header.number - 1n) % 8191n), word(header.parentHash));
    const receipts: Uint8Array[] = [];
    let blockGasUsed = 0n;
    for (const raw of transactions) {
      const tx = createTxFromRLP(raw, { common });
      const { totalGasSpent, receipt } = await runTx(vm, { tx, block, blockGasUsed });
      const balance = (await state.getAccount(vault))!.balance + totalGasSpent * header.baseFeePerGas;
      await state.modifyAccountFields(vault, { balance });
      blockGasUsed += totalGasSpent;
      receipts.push(encodeReceipt(receipt, tx.type));
    }
    await state.commit();
    assert.deepEqual(
      [toHex(await state.getStateRoot()), await rootOf(transactions), await rootOf(receipts)],
      [header.stateRoot, header.transactionsRoot, header.receiptsRoot]);
  };
}

const { genesis, chain, start, measured, count } = readRecording();
const preimages = new Set(chain.flatMap(({ witness }) => witness));
const execute = await openBaseline(genesis, chain[start - 1]!.block.header.stateRoot, preimages);
for (const { block } of chain.slice(start, measured)) await execute(block);
console.log(JSON.stringify(await rateOf(count, async () => {
  for (const { block } of chain.slice(measured)) await execute(block);
})));
