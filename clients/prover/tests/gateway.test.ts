import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { verifyMessage } from 'ethers/hash';
import { Wallet } from 'ethers/wallet';
import { fixed, fromHex, toHex, word } from '../dist/base/bytes.js';
import { hashOf } from '../dist/base/crypto.js';
import { describe } from '../dist/base/errors.js';
import { Executor } from '../dist/evm/executor.js';
import { Allowance } from '../dist/gateway/allowance.js';
import { Follower } from '../dist/gateway/follower.js';
import { disagreementOf, Reporter } from '../dist/gateway/reporter.js';
import { blockZero } from '../dist/rules/block-zero.js';
import { blockOf, readBody } from '../dist/rules/body.js';
import { depositOf, encodeDeposit } from '../dist/rules/deposits.js';
import { readFrame } from '../dist/rules/frame.js';
import { sealed, type Fields, type Header } from '../dist/rules/header.js';
import { tipAt } from '../dist/rules/plan.js';
import { State } from '../dist/state/state.js';
import { build, gatewayOf, type Served } from './builder.js';
import {
  accepted, checkpoints, deriveAll, genesis, messages, openChain, padded, proposed, viewOf,
} from './fixtures.js';

const executor = new Executor(genesis);
const view = viewOf([]);
const deposits = messages.slice(0, 2).map(({ transaction }) => fromHex(transaction));
const contract = messages[1]!.to;

/** The blocks of the vectors, with their witnesses. */
async function vectorBlocks(): Promise<Served[]> {
  const { header, changes } = blockZero(genesis);
  const nodes = new Map(changes.added);
  const headers: Header[] = [header];
  const served: Served[] = [];
  const bodies = accepted.map(({ blob }) => readBody(readFrame([padded(blob)])));
  for (const block of bodies.flat().flatMap(({ chunks }) => chunks.map(blockOf))) {
    const witness: string[] = [];
    const task = { block, parent: tipAt(headers), isOsaka: true, gasLeft: Infinity };
    const result = await executor.verify(task, (hash) => {
      witness.push(toHex(nodes.get(hash)!));
      return nodes.get(hash)!;
    });
    assert.ok('added' in result);
    for (const [hash, bytes] of result.added) nodes.set(hash, bytes);
    headers.push(block.header);
    served.push({ block, witness });
  }
  return served;
}

function follow(t: TestContext, blocks: Served[] = [], workers = 1) {
  const opened = openChain(t, workers);
  const { start, store, verifier, derivation } = opened;
  const chain = [{ block: { header: start.header, transactions: [] }, witness: [] }, ...blocks];
  const reports: string[][] = [];
  const newFollower = () => new Follower(gatewayOf(chain, reports), genesis, verifier, derivation, () => undefined);
  const firstBlock = async (fields: Partial<Fields> = {}, transactions: Uint8Array[] = deposits, Kind = State) => {
    const built = await build(genesis, executor, start, transactions, store.preimages, Kind);
    return { ...built, block: { transactions, header: sealed({ ...built.block.header, ...fields }) } };
  };
  return { ...opened, chain, reports, firstBlock, newFollower, follower: newFollower() };
}

test('blocks are verified from witnesses, and not executed again when L1 brings them', async (t) => {
  const blocks = await vectorBlocks();
  const { follower, verifier, derivation } = follow(t, blocks, 2);
  await follower.step(view);
  assert.equal(follower.tip?.header.hash, blocks.at(-1)!.block.header.hash);
  assert.equal(derivation.progress(view).endorsable, 0);
  await deriveAll(derivation, viewOf(checkpoints.map(proposed)));
  assert.deepEqual([verifier.totals.fromWitness, verifier.totals.fromState], [blocks.length, 0]);
});

test("with a missing or false node, or no witness, a block runs on the prover's state", async (t) => {
  const blocks = await vectorBlocks();
  blocks[0]!.witness.pop();
  blocks[1]!.witness[0] += '00';
  Object.assign(blocks[3]!, { witness: null });
  const warnings = t.mock.method(console, 'error', () => undefined);
  const { follower, verifier, derivation } = follow(t, blocks);
  await follower.step(view);
  assert.equal(follower.tip?.header.hash, blocks.at(-1)!.block.header.hash);
  assert.deepEqual([follower.badWitnesses, verifier.totals.fromState], [3, 3]);
  assert.match(String(warnings.mock.calls[0]!.arguments[0]), /no good witness of block 1.* is missing or false/);
  const posted = viewOf(checkpoints.map(proposed));
  assert.equal(derivation.progress(posted).endorsable, 0);
  await deriveAll(derivation, posted);
  assert.equal(derivation.progress(posted).endorsable, checkpoints.length);
});

test('a gateway is not blamed when derivation overtakes its follower, and prunes the state', async (t) => {
  const blocks = await vectorBlocks();
  const { follower, verifier, derivation, store } = follow(t, blocks);
  const posted = viewOf(checkpoints.map(proposed));
  await deriveAll(derivation, posted);
  const { header } = blocks.at(-1)!.block;
  t.mock.method(follower.gateway, 'block', (number: bigint) => {
    if (number === 2n) store.write(() => verifier.blocks.finalise(header));
    while (verifier.blocks.prune());
    return Promise.resolve(blocks[Number(number) - 1]!.block);
  });
  assert.equal(await follower.step(view), true);
  assert.equal(await follower.step(posted), false);
  assert.deepEqual([follower.tip?.header.hash, follower.badWitnesses], [header.hash, 0]);
});

test('a wrong block is named with its transaction and field, until the gateway replaces it', async (t) => {
  const { follower, chain, firstBlock, start, verifier, store } = follow(t);
  const position = toHex(word(0x10));
  class WrongSlot extends State {
    override setSlot(address: string, at: string, value: string): void {
      super.setSlot(address, at, address === contract && at === position ? '0x01' : value);
    }
  }
  class WrongBalance extends State {
    override update(address: string, fields: object): void {
      super.update(address, address === messages[0]!.to ? { balance: 1n } : fields);
    }
  }
  class WrongCode extends State {
    override code(address: string): Uint8Array {
      return address === contract ? Buffer.of(0xfe) : super.code(address);
    }
  }
  const cases: [Served, string, number?][] = [
    [await firstBlock({ timestamp: start.header.timestamp + 2n }), 'timestamp'],
    [await firstBlock({ prevRandao: position }), 'prevRandao'],
    [await firstBlock({ baseFeePerGas: 1n }), 'baseFeePerGas'],
    [await firstBlock({}, [encodeDeposit({ ...depositOf(messages[0]!), mint: 1n })]), 'deposit.mint', 0],
    [await firstBlock({}, deposits, WrongCode), 'status', 1],
    [await firstBlock({}, deposits, WrongSlot), `slot ${position} of ${contract}`, 1],
    [await firstBlock({}, deposits, WrongBalance), `balance of ${messages[0]!.to}`, 0],
    // Receipts and proofs that the block's roots do not vouch for name nothing.
    [await firstBlock({ receiptsRoot: position }), 'receiptsRoot'],
    [await firstBlock({ stateRoot: position }), 'stateRoot'],
  ];
  for (const [served, field, index] of cases) {
    const { header, transactions } = (chain[1] = served).block;
    await assert.rejects(follower.step(view), /disagreement at block 1/);
    const found = disagreementOf(follower.dispute)!;
    const transaction = index === undefined ? null : hashOf(transactions[index]!);
    assert.deepEqual([found.hash, found.field, found.transaction], [header.hash, field, transaction]);
  }
  const [rival, final] = [await firstBlock({}, []), await firstBlock()];
  for (const served of [rival, final]) {
    chain[1] = served;
    await follower.step(view);
    assert.deepEqual([follower.dispute, follower.tip?.header], [undefined, served.block.header]);
  }
  store.write(() => verifier.blocks.finalise(final.block.header));
  while (verifier.blocks.prune());
  assert.throws(() => store.preimages(rival.block.header.stateRoot), /missing/);
  assert.ok(store.preimages(final.block.header.stateRoot));
});

test("what a block's hash and L1 do not prove is no disagreement", async (t) => {
  const { follower, chain, firstBlock } = follow(t);
  const good = await firstBlock();
  const cases: [Served, RegExp, typeof view?][] = [
    [{ ...good, block: { ...good.block, transactions: deposits.slice(1) } }, /transactions of another root/],
    [await firstBlock({}, deposits.slice(1)), /may be reorganising/],
    [await firstBlock({ parentHash: toHex(word(1)) }), /on another chain/],
    [good, /a deposit that L1 does not show/, viewOf([], 100, [])],
    [good, /unknown fork/, { ...view, terms: { ...view.terms, forks: [{ name: 'later', time: 1 }] } }],
    [good, /a new fork could apply/, { ...view, head: { ...view.head, time: 0 } }],
  ];
  for (const [served, reason, l1 = view] of cases) {
    chain[1] = served;
    await assert.rejects(follower.step(l1), (error) => reason.test(describe(error)));
    assert.deepEqual([follower.dispute, follower.tip?.header.number], [undefined, 0n]);
  }
});

test('a lying gateway gets nothing endorsed, and does not hold up what L1 has', async (t) => {
  const { follower, chain, firstBlock, derivation } = follow(t);
  const posted = viewOf([proposed(checkpoints[0]!)]);
  chain[1] = await firstBlock({}, []);
  await follower.step(posted);
  assert.deepEqual([follower.tip?.header.number, derivation.progress(posted).endorsable], [1n, 0]);
  chain[1] = await firstBlock({ stateRoot: toHex(word(1)) });
  await assert.rejects(follower.step(posted), /disagreement at block 1.*stateRoot/);
  assert.deepEqual(derivation.progress(posted), { followed: 0, endorsable: 0, stop: undefined });
  await deriveAll(derivation, posted);
  assert.equal(derivation.progress(posted).endorsable, 1);
  assert.equal(derivation.tipOf(1)!.header.hash, checkpoints[0]!.blocks.at(-1)!.hash);
  chain.splice(1, 1, ...await vectorBlocks());
  await follower.step(posted);
  assert.deepEqual([follower.dispute, follower.tip?.header.hash], [undefined, chain.at(-1)!.block.header.hash]);
});

test('a report is signed, and names a disagreement until the gateway drops the block', async (t) => {
  const { follower, chain, firstBlock, reports } = follow(t);
  const wallet = new Wallet(toHex(word(7)));
  const reporter = new Reporter(follower, genesis, wallet);
  chain[1] = await firstBlock({ baseFeePerGas: 1n });
  await assert.rejects(follower.step(view));
  await reporter.step(100);
  assert.equal(verifyMessage(reports[0]![0]!, reports[0]![1]!), wallet.address);
  assert.match(reports[0]![0]!, /"verified":0,"disagreement":{"block":1,.*"field":"baseFeePerGas","chain":"1"/);
  chain.pop();
  await follower.step(view);
  await reporter.step(100);
  assert.match(reports[1]![0]!, /"verified":0,"disagreement":null/);
});

test("a block of the future waits for the later of L1's clock and the machine's, also while L1 is away", async (t) => {
  let now = 0;
  t.mock.method(Date, 'now', () => now);
  const { follower, newFollower, chain, start, store } = follow(t);
  const serveSlot = async (slot: number) =>
    chain[1] = await build(genesis, executor, { ...start, slot: slot - 1 }, [], store.preimages);
  await serveSlot(130);
  await assert.rejects(follower.step(view), (error) => /ahead of the clock/.test(describe(error)));
  assert.deepEqual([follower.dispute, store.names('block/')], [undefined, []]);
  now += 3_600_000;
  await follower.step(view);
  now = 1000 * Number((await serveSlot(230)).block.header.timestamp);
  await newFollower().step(view);
  assert.equal(store.names('block/').length, 2);
});

test('a gateway stores four blocks of a height until L1 has one, also across restarts', async (t) => {
  const { newFollower, chain, firstBlock, store, derivation, verifier } = follow(t);
  const branch = async (seed: number) => {
    chain[1] = await firstBlock({ coinbase: toHex(fixed(seed, 20)) }, []);
    await newFollower().step(view);
  };
  for (const seed of [1, 2, 3, 4, 1]) await branch(seed);
  await assert.rejects(branch(5), (error) => /4 other blocks of that number/.test(describe(error)));
  assert.deepEqual([store.names('block/').length, verifier.blocks.broughtBy('another gateway', 1)], [4, 0]);
  await derivation.step(viewOf([proposed(checkpoints[0]!)]));
  await branch(5);
  store.write(() => verifier.blocks.finalise(derivation.tipOf(1)!.header));
  while (verifier.blocks.prune());
  assert.deepEqual([...store.names('block/'), ...store.names('brought/')], []);
});

test('a branch that has outgrown the proven chain is not stored', async (t) => {
  const { start, verifier, firstBlock } = follow(t);
  const { block, place } = await firstBlock();
  const plan = { block, parent: start, tip: tipAt([block.header], place), isOsaka: true, gasLeft: 0 };
  const allowance = new Allowance(genesis, verifier.blocks, 'one');
  allowance.observe(view.head, start);
  allowance.require(plan);
  allowance.observe(view.head, { ...start, slot: place.slot });
  assert.throws(() => allowance.require(plan), /cannot descend/);
});
