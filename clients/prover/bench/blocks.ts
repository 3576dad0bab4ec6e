// What transactions and changed keys cost in a large state, from a block's witness to the pruning of the old state.
import assert from 'node:assert/strict';
import type { TransactionLike } from 'ethers/transaction';
import { Wallet } from 'ethers/wallet';
import { fixed, fromHex, toHex, word, type Hex } from '../dist/base/bytes.js';
import { BlockStore } from '../dist/chain/block-store.js';
import { Verifier } from '../dist/chain/verifier.js';
import { Executor } from '../dist/evm/executor.js';
import { blockZero } from '../dist/rules/block-zero.js';
import type { Allocation } from '../dist/rules/genesis.js';
import { plan, tipAt } from '../dist/rules/plan.js';
import type { Store } from '../dist/state/store.js';
import { build } from '../tests/builder.js';
import { genesis as vectorGenesis } from '../tests/fixtures.js';
import { rateOf } from './rate.js';
import { size } from './short.js';

/** So many accounts, and as many slots of one contract. */
const keys = size(100_000, 100);
const perBlock = size(200, 4);
const addressOf = (number: number): Hex => toHex(fixed(0x10000 + number, 20));
const [reader, writer, payer] = [addressOf(-1), addressOf(-2), addressOf(-3)];
const account = (code = '', storage: Allocation['storage'] = []): Allocation =>
  ({ nonce: 0n, balance: 10n ** 24n, code: fromHex(`0x${code.replaceAll(' ', '')}`), storage });

/** Runs a step for each of `perBlock` numbers, from the one in its calldata on. The step finds it on the stack. */
const each = (step: string): string => `5f35 ${`${step} 6001 01`.repeat(perBlock)}`;

export async function costsOfBlocks(store: Store) {
  const wallets = Array.from({ length: perBlock }, (_, i) => new Wallet(toHex(word(i + 1))));
  const slots = Array.from({ length: keys }, (_, i): [Hex, Hex] => [toHex(word(i)), '0x01']);
  const alloc = new Map<Hex, Allocation>([
    ...slots.map((_, i): [Hex, Allocation] => [addressOf(i), account()]),
    ...wallets.map(({ address }): [Hex, Allocation] => [address.toLowerCase(), account()]),
    [reader, account(each('80 54 50'), slots)],
    [writer, account(each('5a 81 55'), slots)],
    [payer, account(each('5f5f5f5f 6001 85 62010000 01 5f f1 50'))],
  ]);
  const slotLimits = { gas: 30e6, dataBytes: 1e6, transactions: perBlock };
  const genesis = { ...vectorGenesis, alloc, slotLimits, gasLimit: slotLimits.gas, maxTransactionsPerChunk: perBlock };
  const { header, changes } = blockZero(genesis);
  store.write(() => store.retain(changes.added));
  const [verifier, executor] = [new Verifier(genesis, new BlockStore(store), 1), new Executor(genesis)];
  const nonces = wallets.map(() => 0);
  let [tip, next] = [tipAt([header]), 0];

  const sign = async (from: number, fields: TransactionLike): Promise<Uint8Array> => fromHex(
    await wallets[from]!.signTransaction({
      chainId: genesis.chainId, nonce: nonces[from]!++, maxFeePerGas: 10n ** 12n, maxPriorityFeePerGas: 1, ...fields,
    }));
  const call = async (to: Hex) =>
    [await sign(0, { to, gasLimit: 3_000_000, data: toHex(word(next += perBlock)) })];
  const kinds: Record<string, () => Promise<Uint8Array[]>> = {
    'transfer to a new address': () =>
      Promise.all(wallets.map((_, i) => sign(i, { to: addressOf(keys + next++), value: 1, gasLimit: 21_000 }))),
    'slot that is read': () => call(reader),
    'slot that changes': () => call(writer),
    'account that a call pays': () => call(payer),
  };

  async function verify(transactions: Uint8Array[]) {
    const { block, place, witness } = await build(genesis, executor, tip, transactions, store.preimages);
    const planned = plan({ genesis, forks: [] }, tip, block, place, []);
    if (!('tip' in planned)) assert.fail(JSON.stringify(planned));
    const answer = JSON.stringify(witness);
    const { cpu } = await rateOf(perBlock, async () => {
      await verifier.prepare(planned, JSON.parse(answer) as string[]);
      assert.equal(await verifier.verify(planned), undefined);
      store.write(() => verifier.blocks.finalise(block.header));
      while (verifier.blocks.prune());
    });
    tip = planned.tip;
    return { microseconds: 1e6 / cpu, gas: Number(block.header.gasUsed) / perBlock };
  }

  const costs = [];
  for (const [name, transactions] of Object.entries(kinds)) {
    const samples = [];
    for (let i = 0; i < size(15, 1); i++) samples.push(await verify(await transactions()));
    costs.push({ name, ...samples.sort((a, b) => a.microseconds - b.microseconds)[samples.length >> 1]! });
  }
  return costs;
}
