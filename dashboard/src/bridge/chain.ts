import {
  BaseError, createPublicClient, custom, TransactionNotFoundError, TransactionReceiptNotFoundError, type Address,
  type Hex, type PublicClient,
} from 'viem';
import { isEvmFailure, revertData, revertReason } from '../chain/failure.js';
import { Refusal, wordsOf } from '../text.js';
import { askWallet, chainOf, type Provider } from '../wallet.js';

export interface Call {
  to: Address;
  data?: Hex;
  value: bigint;
}

/** The gas that a call needs, or why it fails. */
export type Simulation = { gas: bigint } | { failure: string };

// EIP-7702: such code belongs to an account with a key, which is the same on every chain.
const delegation = '0xef0100';

/** Reads one of the two chains. Every failure names it. */
export class Chain {
  constructor(readonly name: 'L1' | 'L2', private readonly client: PublicClient) {}

  /** A chain behind the wallet. The user can switch networks at any time, so each request checks the network. */
  static behind(wallet: Provider, name: 'L1' | 'L2', id: number): Chain {
    const request = async (call: { method: string; params?: unknown }) => {
      const result = await askWallet(wallet, call).then((value) => ({ value }), (error: unknown) => ({ error }));
      const actual = await chainOf(wallet);
      if (actual !== id) {
        throw new Error(`the wallet is on chain ${actual}, not on chain ${id}`);
      }
      if ('error' in result) {
        throw result.error;
      }
      return result.value;
    };
    return new Chain(name, createPublicClient({ ccipRead: false, transport: custom({ request }, { retryCount: 0 }) }));
  }

  async ask<T>(question: (client: PublicClient) => Promise<T>): Promise<T> {
    try {
      return await question(this.client);
    } catch (error) {
      throw new Refusal(`${this.name} did not answer: ${wordsOf(error)}.`, { cause: error });
    }
  }

  balance(address: Address): Promise<bigint> {
    return this.ask((client) => client.getBalance({ address }));
  }

  /** Whether the address has code, and no key. */
  async isContract(address: Address): Promise<boolean> {
    return !((await this.code(address)) ?? delegation).startsWith(delegation);
  }

  code(address: Address): Promise<Hex | undefined> {
    return this.ask((client) => client.getCode({ address }));
  }

  /** Null where the transaction is in no block. */
  receipt(hash: Hex) {
    return this.ask((client) => orNull(client.getTransactionReceipt({ hash }), TransactionReceiptNotFoundError));
  }

  /** Null where the node does not know the transaction. */
  transaction(hash: Hex) {
    return this.ask((client) => orNull(client.getTransaction({ hash }), TransactionNotFoundError));
  }

  /** `balance` replaces the sender's. Not every node supports that, so it is given only where needed. */
  simulate(from: Address, call: Call, balance?: bigint): Promise<Simulation> {
    const override = balance === undefined ? {} : { stateOverride: [{ address: from, balance }] };
    return this.ask((client) => client.estimateGas({ ...call, ...override, account: from, prepare: false }).then(
      (gas) => ({ gas }),
      (error: unknown) => {
        if (!isEvmFailure(error)) {
          throw error;
        }
        return { failure: revertReason(revertData(error), wordsOf(error)) };
      },
    ));
  }
}

function orNull<T>(answer: Promise<T>, absent: new (...args: never[]) => BaseError): Promise<T | null> {
  return answer.catch((error: unknown) => {
    if (error instanceof absent) {
      return null;
    }
    throw error;
  });
}
