// The rollup contract behind an endpoint, as far as the watcher reads it.
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { toHex, word, zeroAddress, zeroHash, type Hex } from '../dist/base/bytes.js';
import { abi } from '../dist/l1/contracts.js';
import { Endpoints, type Log } from '../dist/l1/endpoints.js';
import { Watcher } from '../dist/l1/watcher.js';
import { blockZero } from '../dist/rules/block-zero.js';
import { inHashAfter, type Message } from '../dist/rules/deposits.js';
import { entryOf, type Posted } from '../dist/rules/statements.js';
import { checkpointZero, establish } from '../dist/start/identity.js';
import { parseOptions } from '../dist/start/options.js';
import { Store } from '../dist/state/store.js';
import { committee, genesis, temporaryFolder } from './fixtures.js';
import { root, serve } from './processes.js';

export interface Request {
  method: string;
  params: [string & { data: string; blockHash?: string } & Record<string, string>];
}

/** An L1 without blobs, on which each checkpoint comes with its proof. */
export class Model {
  number = 1;
  private readonly chain: Posted[] = [checkpointZero];
  private readonly logs: Log[] = [];
  readonly messages: Message[] = [];
  version = 4;
  hasRevocations = true;
  private readonly revocations: number[][] = [];

  constructor() {
    this.emit('CommitteeDrawn', 0, zeroHash, zeroHash, committee);
  }

  /** In the current block. */
  deposit(data: Hex): void {
    const [index, before] = [this.messages.length + 1, this.messages.at(-1)?.inHash ?? zeroHash];
    const message = { index, sender: zeroAddress, to: zeroAddress, value: 0n, gasLimit: 1n, data, inHash: zeroHash };
    this.messages.push({ ...message, inHash: inHashAfter(before, message) });
    this.emit('DepositQueued', index, zeroAddress, zeroAddress, 0, 1, data, this.messages.at(-1)!.inHash);
  }

  prove(depositCount = 0): void {
    const [number, hash] = [this.chain.length, toHex(word(BigInt(++this.number) << 200n))];
    this.chain.push({ number, payloadHash: hash, blobsHash: hash, slot: 1, depositCount });
    this.emit('CheckpointProposed', number, hash, hash, 1, depositCount);
    this.emit('EpochProven', number, number, hash);
  }

  /** In the current block. */
  mend(number: number, ahead: Hex): void {
    this.emit('CheckpointMended', number, zeroHash, ahead);
  }

  revoke(kept: number): void {
    this.revocations.push([kept, ++this.number, 0]);
    this.emit('ChainPruned', kept, this.chain.length - 1);
    this.chain.splice(kept + 1);
  }

  answer({ method, params: [first] }: Request): object {
    if (method === 'eth_call') return this.read(first.data);
    const answers: Record<string, () => unknown> = {
      eth_chainId: () => '0x1',
      eth_getCode: () => '0x01',
      eth_getTransactionByHash: () => null,
      eth_getBlockByHash: () => null,
      eth_getBlockByNumber: () => {
        const number = first.startsWith('0x') ? Number(first) : this.number;
        return { number, hash: toHex(word(number)), parentHash: toHex(word(number - 1)), timestamp: 12 * number };
      },
      eth_getLogs: () => this.logs.filter(({ blockNumber, blockHash }) => blockHash === first.blockHash
        || (Number(blockNumber) >= Number(first.fromBlock) && Number(blockNumber) <= Number(first.toBlock))),
    };
    return { result: answers[method]!() };
  }

  private emit(name: string, ...args: unknown[]): void {
    const block = { blockNumber: String(this.number), blockHash: toHex(word(this.number)), transactionHash: zeroHash };
    this.logs.push({ ...abi.encodeEventLog(name, args), ...block, logIndex: String(this.logs.length) });
  }

  private read(data: string): object {
    const { name, args } = abi.parseTransaction({ data })!;
    const [tip, asked] = [this.chain.length - 1, this.chain[Number(args.toArray()[0])]];
    const answers: Record<string, unknown[] | undefined> = {
      genesisFile: [zeroHash, 0, 1], genesisHash: [blockZero(genesis).header.hash], forks: [[]],
      exitTime: [3600], term: [3600], verifier: [zeroAddress], standby: [zeroAddress, false, false],
      tips: [tip, 0, 0, tip, false], depositCount: [this.messages.length],
      checkpointHash: [asked ? entryOf(asked) : zeroHash],
      proofOf: asked && [asked.number, [asked.number, 0, entryOf(asked), zeroHash], false],
      VERSION: [this.version], revocations: this.hasRevocations ? [this.revocations] : undefined,
    };
    const answer = answers[name];
    return answer ? { result: abi.encodeFunctionResult(name, answer) } : { error: { message: 'execution reverted' } };
  }
}

/** A new data folder, and two final proofs from L1's blocks 2 and 3. */
export async function open(t: TestContext) {
  const model = new Model();
  model.prove();
  model.prove();
  model.number = 100;
  const url = await serve(t, (body) => model.answer(JSON.parse(body) as Request));
  const [l1, store] = [new Endpoints([url]), new Store(temporaryFolder(t)).claim()];
  const args = ['--l1', url, '--rollup', genesis.rollup, '--data', store.folder];
  await establish(parseOptions([...args, '--genesis', join(root, 'tests/vectors/derivation/genesis.json')]), l1, store);
  const restart = () => new Watcher(l1, store, 1);
  return { model, store, args, restart, watcher: restart() };
}
