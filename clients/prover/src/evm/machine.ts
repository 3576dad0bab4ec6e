import './hex-builtins.js';
import type { Block as LibraryBlock } from '@ethereumjs/block';
import type { EVMMockBlockchainInterface, ExecResult } from '@ethereumjs/evm';
import { createTxFromRLP, type TypedTransaction } from '@ethereumjs/tx';
import { Address } from '@ethereumjs/util';
import { runTx, VM } from '@ethereumjs/vm';
import { equal, fromHex, max, min, shortest, toHex, word, zeroHash, type Hex } from '../base/bytes.js';
import { hashOf, keccak } from '../base/crypto.js';
import { demand, describe } from '../base/errors.js';
import { beaconRoots, blockHashes } from '../rules/block-zero.js';
import { depositType, type Deposit } from '../rules/deposits.js';
import type { Fields } from '../rules/header.js';
import { emptyAccount, noCode } from '../state/account.js';
import { State } from '../state/state.js';
import { emptyRoot, noPreimages } from '../state/trie.js';
import { cheatAddress } from './cheats.js';
import { fixedCommon } from './common.js';
import { customCrypto, precompileOptions, throwIfCrashed } from './precompiles.js';
import { bloomOf, type Effect } from './receipts.js';
import { isDelegation, stateManagerOf } from './state-manager.js';
import { TunedEvm } from './tuned-evm.js';

type Environment = Pick<Fields, 'number' | 'timestamp' | 'coinbase' | 'gasLimit' | 'baseFeePerGas' | 'prevRandao'>;

const systemAddress = '0xfffffffffffffffffffffffffffffffffffffffe';
const lastNonce = 2n ** 64n - 1n;
/** Of the ring buffers of both system contracts. */
const ringSize = 8191n;

/** The tokens of EIP-7623. */
const tokensOf = (data: Uint8Array): bigint => BigInt(data.reduce((sum, byte) => sum + (byte === 0 ? 1 : 4), 0));
const floorOf = (data: Uint8Array): bigint => 21_000n + 10n * tokensOf(data);

/** Executes transactions by the rules of one fork, in one block at a time. */
export class Machine {
  readonly vm: VM;
  private state = new State(emptyRoot, noPreimages);
  private block!: LibraryBlock;
  private hashes!: Uint8Array;

  constructor(chainId: bigint, isOsaka: boolean) {
    const common = fixedCommon(chainId, isOsaka, customCrypto);
    const blockchain = {
      getBlock: (number: number) => Promise.resolve({ hash: () => this.hashOfBlock(number) }),
    } as EVMMockBlockchainInterface;
    const parts = { common, blockchain, stateManager: stateManagerOf(() => this.state) };
    this.vm = new VM({ ...parts, evm: new TunedEvm({ ...parts, ...precompileOptions(common) }) });
  }

  /** @param hashes Those of the blocks before it, the parent's first. */
  begin(state: State, environment: Environment, hashes: Uint8Array): void {
    const header = {
      ...environment,
      coinbase: new Address(fromHex(environment.coinbase)),
      prevRandao: fromHex(environment.prevRandao),
      getBlobGasPrice: () => 1n,
    };
    // The library's own header would apply Ethereum's rules to the fields.
    [this.state, this.block, this.hashes] = [state, { header } as unknown as LibraryBlock, hashes];
  }

  async runSystemCalls(): Promise<void> {
    const { number, timestamp } = this.block.header;
    const parentHash = toHex(this.hashOfBlock(Number(number) - 1));
    const place = timestamp % ringSize;
    await this.runSystemCall(beaconRoots, zeroHash, [[place, timestamp], [place + ringSize, 0n]]);
    await this.runSystemCall(blockHashes, parentHash, [[(number - 1n) % ringSize, BigInt(parentHash)]]);
  }

  /** Gives the reason for a transaction that Ethereum would not include. An exception is never such a reason. */
  async runSigned(raw: Uint8Array, gasLeft: bigint): Promise<Effect | string> {
    let tx: TypedTransaction;
    let sender: Address;
    try {
      demand(raw.length <= 131_072 && raw[0] !== 3, 'it is too long, or has blobs');
      tx = createTxFromRLP(raw, { common: this.vm.common, freeze: false });
      demand(equal(tx.serialize(), raw), 'its encoding is not canonical');
      sender = new Address(keccak(tx.getSenderPublicKey()).slice(12));
    } catch (error) {
      throwIfCrashed();
      return describe(error);
    }
    const obstacle = this.obstacleTo(tx, toHex(sender.bytes), gasLeft);
    if (obstacle !== undefined) return obstacle;
    // The library would recover it again.
    tx.getSenderAddress = () => sender;
    const result = await runTx(this.vm, { tx, block: this.block, skipHardForkValidation: true });
    const { exceptionError, logs = [] } = result.execResult;
    const bloom = result.bloom.bitvector;
    const effect = { type: tx.type, isSuccess: !exceptionError, gasUsed: result.totalGasSpent, logs, bloom };
    return tx.to && toHex(tx.to.bytes) === cheatAddress ? { ...effect, cheat: tx } : effect;
  }

  async runDeposit({ sender, to, mint, sent, gasLimit, data }: Deposit, gasLeft: bigint): Promise<Effect> {
    this.state.credit(sender, mint);
    const { nonce, balance } = this.state.account(sender) ?? emptyAccount;
    this.state.update(sender, { nonce: min(nonce + 1n, lastNonce) });
    const effect = (isSuccess: boolean, gasUsed: bigint, logs: Effect['logs'] = []): Effect =>
      ({ type: depositType, isSuccess, gasUsed, logs, bloom: bloomOf(logs), depositNonce: nonce });
    const [intrinsic, floor] = [21_000n + 4n * tokensOf(fromHex(data)), floorOf(fromHex(data))];
    if (gasLimit > gasLeft || gasLimit < floor || balance < sent || nonce === lastNonce) {
      return effect(false, min(gasLimit, gasLeft));
    }
    const result = await this.call(sender, to, sent, data, gasLimit - intrinsic);
    const spent = intrinsic + result.executionGasUsed;
    return effect(!result.exceptionError, max(spent - min(result.gasRefund ?? 0n, spent / 5n), floor), result.logs);
  }

  private hashOfBlock(number: number): Uint8Array {
    const at = 32 * (Number(this.block.header.number) - 1 - number);
    if (at >= this.hashes.length) throw new Error(`the hash of block ${number} is not known`);
    return this.hashes.subarray(at, at + 32);
  }

  private obstacleTo(tx: TypedTransaction, sender: Hex, gasLeft: bigint): string | undefined {
    const { nonce, balance } = this.state.account(sender) ?? emptyAccount;
    const feeCap = 'maxFeePerGas' in tx ? tx.maxFeePerGas : tx.gasPrice;
    const code = this.state.code(sender);
    if (tx.nonce !== nonce) return `its nonce is ${tx.nonce}, and the sender's is ${nonce}`;
    if (tx.gasLimit > gasLeft) return `the block has only ${gasLeft} gas left`;
    if (tx.gasLimit < max(tx.getIntrinsicGas(), floorOf(tx.data))) return 'its gas limit is below the intrinsic gas';
    if (feeCap < this.block.header.baseFeePerGas!) return 'its fee cap is below the base fee';
    if (balance < tx.gasLimit * feeCap + tx.value) return `the sender has only ${balance} wei`;
    return code.length > 0 && !isDelegation(code) ? 'the sender has code' : undefined;
  }

  /** Both EIPs allow the standard code's writes in place of a call. A witness then need not have the caller. */
  private async runSystemCall(contract: typeof beaconRoots, data: Hex, writes: [bigint, bigint][]): Promise<void> {
    const { codeHash } = this.state.account(contract.address) ?? emptyAccount;
    if (codeHash === hashOf(contract.code)) {
      for (const [at, value] of writes) this.state.setSlot(contract.address, toHex(word(at)), toHex(shortest(value)));
    } else if (codeHash !== noCode) {
      await this.call(systemAddress, contract.address, 0n, data, 30_000_000n);
    }
    this.state.endTransaction(null);
  }

  /** A transaction's call, without nonce and fee. */
  private async call(from: Hex, to: Hex, value: bigint, data: Hex, gasLimit: bigint): Promise<ExecResult> {
    const { evm } = this.vm;
    for (const address of [...evm.precompiles.keys(), from, to, this.block.header.coinbase.toString()]) {
      evm.journal.addAlwaysWarmAddress(address);
    }
    const { execResult } = await evm.runCall({
      block: this.block,
      caller: new Address(fromHex(from)),
      to: new Address(fromHex(to)),
      value,
      data: fromHex(data),
      gasLimit,
      skipNonceIncrement: true,
    });
    for (const address of execResult.selfdestruct?.keys() ?? []) {
      if (execResult.createdAddresses?.has(address)) this.state.delete(address);
    }
    await evm.journal.cleanup();
    return execResult;
  }
}
