// The rollup's state transition on @ethereumjs/vm. Everything that is not Ethereum's is here or in header.ts.
import { type Block, createBlock, createBlockHeaderFromBytesArray } from '@ethereumjs/block';
import { type Common, createCustomCommon, Hardfork, Mainnet } from '@ethereumjs/common';
import { MerklePatriciaTrie } from '@ethereumjs/mpt';
import { RLP } from '@ethereumjs/rlp';
import { Caches, MerkleStateManager } from '@ethereumjs/statemanager';
import { createLegacyTx, createTxFromRLP } from '@ethereumjs/tx';
import {
  Account, Address, bytesToBigInt, concatBytes, createAccountFromRLP, createAddressFromString, hexToBytes,
} from '@ethereumjs/util';
import { Bloom, createVM, encodeReceipt, runTx, type RunTxResult, type VM } from '@ethereumjs/vm';
import { type Fork, limitsIn } from './forks.js';
import {
  firstHeader, type Genesis, hashOf, type Header, listOf, nextHeader, type Place, placeOf, word,
} from './header.js';

export const DEPOSIT_TYPE = 0x7e;

const BEACON_ROOTS = '0x000f3df6d732807ef1319fb7b8bb8522d0beac02';
const BLOCK_HASHES = '0x0000f90827f1c53a10cb7a02335b175320002935';
const RING = 8191n;

// The runtime code that EIP-4788 and EIP-2935 publish. genesis.json does not list these two accounts.
const SYSTEM: Genesis['alloc'] = {
  [BEACON_ROOTS]: {
    nonce: 1,
    code: `0x3373fffffffffffffffffffffffffffffffffffffffe14604d57602036146024575f5ffd5b5f35801560495762001fff8106${
      '90815414603c575f5ffd5b62001fff01545f5260205ff35b5f5ffd5b62001fff42064281555f359062001fff015500'}`,
  },
  [BLOCK_HASHES]: {
    nonce: 1,
    code: `0x3373fffffffffffffffffffffffffffffffffffffffe14604657602036036042575f35600143038111604257611fff814303${
      '11604257611fff9006545f5260205ff35b5f5ffd5b5f35611fff60014303065500'}`,
  },
};

type Log = RunTxResult['receipt']['logs'][number];

interface Outcome { gas: bigint; logs: Log[]; bloom: Bloom; receipt: (gasSoFar: bigint) => Uint8Array }

async function rootOf(items: Uint8Array[]): Promise<Uint8Array> {
  const trie = new MerklePatriciaTrie();
  for (const [i, item] of items.entries()) await trie.put(RLP.encode(i), item);
  return trie.root();
}

export class Chain {
  /** Those of all blocks so far. */
  readonly logs: Log[] = [];
  readonly #headers: Header[] = [];
  readonly #common: Common;
  readonly #trie: MerklePatriciaTrie;
  readonly #state: MerkleStateManager;
  #vm!: VM;

  private constructor(readonly genesis: Genesis, readonly forks: Fork[]) {
    const common = createCustomCommon({ chainId: genesis.chainId }, Mainnet, { hardfork: Hardfork.Osaka });
    this.#common = common;
    this.#trie = new MerklePatriciaTrie({ useKeyHashing: true, common });
    this.#state = new MerkleStateManager({ common, caches: new Caches(), trie: this.#trie });
  }

  get head(): Header { return this.#headers.at(-1)!; }

  static async open(genesis: Genesis, forks: Fork[]): Promise<Chain> {
    const chain = new Chain(genesis, forks), state = chain.#state;
    const blockchain = {
      getBlock: (number: number | bigint) => Promise.resolve({ hash: () => hashOf(chain.#headers[Number(number)]!) }),
      putBlock: () => Promise.resolve(),
      shallowCopy: () => blockchain,
    };
    chain.#vm = await createVM({ common: chain.#common, stateManager: state, blockchain });
    for (const [name, account] of Object.entries({ ...SYSTEM, ...genesis.alloc })) {
      const address = createAddressFromString(name);
      await state.putAccount(address, new Account(BigInt(account.nonce ?? 0), BigInt(account.balance ?? 0)));
      if (account.code) await state.putCode(address, hexToBytes(account.code));
      for (const [key, value] of Object.entries(account.storage ?? {})) {
        await state.putStorage(address, word(key), word(value));
      }
    }
    chain.#headers.push(firstHeader(genesis, await state.getStateRoot()));
    return chain;
  }

  /** The genesis file with the limits that hold in a slot. */
  rulesIn(slot: number): Genesis { return limitsIn(this.genesis, slot, this.forks); }

  /** Executes the next block, and makes it the head. Returns the gas that each transaction used. */
  async execute(claimed: Header, transactions: Uint8Array[], known?: Place): Promise<bigint[]> {
    const state = this.#state, place = known ?? placeOf(this.genesis, hashOf(this.head), claimed);
    const header = nextHeader(this.rulesIn(place.slot), this.head, claimed, place), gas: bigint[] = [];
    const block = this.#blockOf(header), receipts: Uint8Array[] = [], bloom = new Bloom();
    await state.checkpoint();
    const roots = createAddressFromString(BEACON_ROOTS), hashes = createAddressFromString(BLOCK_HASHES);
    await state.putStorage(roots, word(header.timestamp % RING), word(header.timestamp));
    await state.putStorage(roots, word(header.timestamp % RING + RING), header.parentBeaconRoot);
    await state.putStorage(hashes, word(this.head.number % RING), header.parentHash);
    for (const raw of transactions) {
      const left = header.gasLimit - header.gasUsed;
      const outcome = await (raw[0] === DEPOSIT_TYPE
        ? this.#deposit(raw, header, left)
        : this.#transaction(raw, block, left));
      gas.push(outcome.gas);
      header.gasUsed += outcome.gas;
      receipts.push(outcome.receipt(header.gasUsed));
      bloom.or(outcome.bloom);
      this.logs.push(...outcome.logs);
    }
    await state.commit();
    this.#headers.push({
      ...header, stateRoot: await state.getStateRoot(), transactionsRoot: await rootOf(transactions),
      receiptsRoot: await rootOf(receipts), logsBloom: bloom.bitvector,
    });
    return gas;
  }

  /** The sum of all balances, in wei. */
  async supply(): Promise<bigint> {
    const leaves = Object.values((await this.#trie.getValueMap()).values) as `0x${string}`[];
    return leaves.reduce((sum, leaf) => sum + createAccountFromRLP(hexToBytes(leaf)).balance, 0n);
  }

  #blockOf(header: Header): Block {
    const common = this.#common;
    return createBlock({ header: createBlockHeaderFromBytesArray(listOf(header), { common }) }, { common });
  }

  async #change(address: Address, change: (account: Account) => void): Promise<Account> {
    const account = await this.#state.getAccount(address) ?? new Account();
    change(account);
    if (!account.isEmpty()) await this.#state.putAccount(address, account);
    return account;
  }

  // The base fee goes to the vault, if the rollup has one.
  async #transaction(raw: Uint8Array, block: Block, left: bigint): Promise<Outcome> {
    const tx = createTxFromRLP(raw, { common: this.#common });
    if (tx.gasLimit > left) throw new Error(`a gas limit of ${tx.gasLimit} exceeds the ${left} that are left`);
    const { totalGasSpent: gas, receipt, bloom } = await runTx(this.#vm, { tx, block });
    const { vault } = this.genesis.fees, fee = gas * block.header.baseFeePerGas!;
    if (vault) await this.#change(createAddressFromString(vault), (account) => { account.balance += fee; });
    return {
      gas, bloom, logs: receipt.logs,
      receipt: (cumulativeBlockGasUsed) => encodeReceipt({ ...receipt, cumulativeBlockGasUsed }, tx.type),
    };
  }

  // A deposit runs as a transaction without a price. One that cannot start keeps its mint, and uses gas and a nonce.
  async #deposit(raw: Uint8Array, header: Header, left: bigint): Promise<Outcome> {
    const [, from, to, mint, value, gasLimit, , data] = RLP.decode(raw.slice(1)) as Uint8Array[];
    const sender = new Address(from!);
    const { nonce, balance } = await this.#change(sender, (account) => { account.balance += bytesToBigInt(mint!); });
    const fields = { nonce, gasPrice: 0, gasLimit: gasLimit!, to: to!, value: value!, data: data! };
    const tx = createLegacyTx(fields, { common: this.#common, freeze: false });
    tx.getSenderAddress = () => sender;
    let status = 0, gas = tx.gasLimit < left ? tx.gasLimit : left, logs: Log[] = [], bloom = new Bloom();
    if (tx.gasLimit > left || balance < tx.value || tx.gasLimit < tx.getMinimumGasLimit()) {
      await this.#change(sender, (account) => { account.nonce++; });
    } else {
      // The fee check needs a block without a base fee, but the code must see the true one.
      const { evm } = this.#vm, runCall = evm.runCall.bind(evm), block = this.#blockOf(header);
      evm.runCall = (options) => runCall({ ...options, block });
      const result = await runTx(this.#vm, { tx, block: this.#blockOf({ ...header, baseFee: 0n }) });
      evm.runCall = runCall;
      status = result.execResult.exceptionError ? 0 : 1;
      ({ totalGasSpent: gas, bloom, receipt: { logs } } = result);
    }
    const receipt = (used: bigint) =>
      concatBytes(raw.slice(0, 1), RLP.encode([status, used, bloom.bitvector, logs, nonce, 1]));
    return { gas, logs, bloom, receipt };
  }
}
