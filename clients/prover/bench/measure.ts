// One measurement in a process of its own: measure.ts SUBJECT FOLDER. It prints its result as JSON.
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { zeroHash } from '../dist/base/bytes.js';
import { BlockStore } from '../dist/chain/block-store.js';
import { Verifier } from '../dist/chain/verifier.js';
import { Executor } from '../dist/evm/executor.js';
import { Machine } from '../dist/evm/machine.js';
import { Follower } from '../dist/gateway/follower.js';
import { beaconRoots, blockHashes, blockZero } from '../dist/rules/block-zero.js';
import { decodeDeposit, depositOf, encodeDeposit, inHashAfter, isDeposit } from '../dist/rules/deposits.js';
import { parseAlloc, type Genesis } from '../dist/rules/genesis.js';
import { plan, tipAt, type Tip } from '../dist/rules/plan.js';
import { Store } from '../dist/state/store.js';
import { build, gatewayOf } from '../tests/builder.js';
import { genesis as vectorGenesis, messages, viewOf } from '../tests/fixtures.js';
import { run } from '../tests/programs.js';
import { costsOfBlocks } from './blocks.js';
import { rateOf } from './rate.js';
import { readRecording } from './recording.js';
import { size } from './short.js';
import { workloads } from './workloads.js';

const [subject, folder] = process.argv.slice(2) as [keyof Subjects, string];
const store = new Store(folder).claim();

function reset(genesis: Genesis): Tip {
  const { header, changes } = blockZero(genesis);
  store.clear();
  store.write(() => store.retain(changes.added));
  return tipAt([header]);
}

/** All that the prover does with a gateway's blocks, apart from HTTP. Earlier passes warm each thread up. */
async function prover() {
  const { genesis, chain, measured, count } = readRecording();
  const view = viewOf([]);
  let inHash = zeroHash;
  view.terms.forkNotice = Infinity;
  view.ledger.inbox = chain.flatMap(({ block }) => block.transactions.filter(isDeposit)).map((raw, i) => {
    const message = { ...decodeDeposit(raw), value: decodeDeposit(raw).mint, index: i + 1, block: 0, inHash };
    return { ...message, inHash: inHash = inHashAfter(inHash, message) };
  });
  const verifier = new Verifier(genesis, new BlockStore(store), availableParallelism());
  const pass = async () => {
    const [tip, served] = [reset(genesis), chain.slice(0, measured)];
    const derivation = { tipOf: () => tip, progress: () => ({ followed: 0, endorsable: 0, stop: undefined }) };
    const follower = new Follower(gatewayOf(served), genesis, verifier, derivation, () => undefined);
    await follower.step(view);
    served.push(...chain.slice(measured));
    const rate = await rateOf(count, () => follower.step(view));
    assert.equal(follower.tip?.header.hash, chain.at(-1)!.block.header.hash);
    return rate;
  };
  for (let i = 0; i < size(2 * verifier.pool.size, 0); i++) await pass();
  return pass();
}

/** Mgas/s by CPU time, the slowest first, with the gas of one step. */
async function gas() {
  const machine = new Machine(1n, true);
  const rates: [string, number, number][] = [];
  for (const [name, program] of Object.entries(workloads).slice(0, size(Infinity, 1))) {
    await run(machine, program, 1_000_000n);
    const { megagas = 1, setup, step, data = '' } = program;
    // Calldata's own gas takes no time, and its floor would hide the gas of a step.
    const gasOf = async (steps: number) => Number((await run(
      machine, { ...program, code: `${setup} ${step.repeat(steps)} 5f 620a0000 52` }, 100_000_000n)).gasUsed);
    const limit = BigInt(megagas * 1e6 + 21_000 + 8 * data.length);
    const rate = async () => (await rateOf(megagas, () => run(machine, program, limit))).cpu;
    rates.push([name, Math.max(await rate(), await rate()), await gasOf(2) - await gasOf(1)]);
  }
  return rates.sort(([, a], [, b]) => a - b);
}

/** Each block changes the same slots, and the system contracts have no code, so the state keeps its size. */
async function age() {
  const system = parseAlloc({ [beaconRoots.address]: {}, [blockHashes.address]: {} });
  const genesis = { ...vectorGenesis, alloc: new Map([...vectorGenesis.alloc, ...system]) };
  const [verifier, executor] = [new Verifier(genesis, new BlockStore(store), 1), new Executor(genesis)];
  const deposits = [depositOf(messages[1]!)];
  const samples = [];
  let tip = reset(genesis);
  // Resident memory rises for thousands of blocks before it levels off.
  for (let blocks = 1; blocks <= size(20_000, 100); blocks++) {
    const { block, place } = await build(genesis, executor, tip, deposits.map(encodeDeposit), store.preimages);
    const planned = plan({ genesis, forks: [] }, tip, block, place, deposits);
    assert.ok('tip' in planned && !await verifier.verify(planned));
    tip = planned.tip;
    if (blocks % 100 === 0) store.write(() => verifier.blocks.finalise(block.header));
    while (verifier.blocks.prune());
    if (blocks % size(2000, 100) !== 0) continue;
    gc!();
    const { rss, heapUsed } = process.memoryUsage();
    samples.push({ blocks, rss, heapUsed, entries: store.entries, disk: statSync(join(folder, 'prover.mdb')).size });
  }
  return samples;
}

const subjects = { prover, gas, age, blocks: () => costsOfBlocks(store) };
export type Subjects = typeof subjects;

process.stdout.write(JSON.stringify(await subjects[subject]()), () => process.exit(0));
