import {
  createTransport, hexToBytes, keccak256, numberToHex, pad, toHex, type EIP1193RequestFn, type Hex, type Transport,
} from 'viem';
import { readEpoch, readL1, readTime } from '../l1.js';
import { bytes, decode, fields } from '../rlp.js';
import { follow } from '../trie-proof.js';
import { verifyBlock, type SignedBlock } from '../verify.js';
import { UncheckedReadError, VerificationError } from './errors.js';
import { Gateway } from './gateway.js';
import type { Anchor } from './types.js';

export interface VerifiedOptions extends Anchor {
  /** The gateway. By default it follows from the URL of the transport. */
  url?: string;
  /** Seconds by which the signed block may be older than L1's newest block. By default three slots, and at least 60. */
  maxAge?: number;
  /** Told of each request that cannot be checked, which is then passed on. Without it such a request fails. */
  onUnchecked?: (method: string) => void;
}

interface SignedDocument {
  committee?: { epoch: number };
}

interface StateProof {
  accountProof: Hex[];
  storageProof: { proof: Hex[] }[];
}

/** The methods that can be checked, with the place of their block parameter. */
const blockParameters = new Map([
  ['eth_getBalance', 1], ['eth_getTransactionCount', 1], ['eth_getCode', 1], ['eth_getStorageAt', 2],
]);

const emptyStorage = keccak256('0x80', 'bytes');
const numberOf = (digits: Uint8Array): bigint => digits.length === 0 ? 0n : BigInt(toHex(digits));

/** Answers reads of balances, nonces, code and storage from the newest block that a quorum has signed, with proofs. */
export function verified(inner: Transport, options: VerifiedOptions): Transport {
  return (parameters) => {
    const { request, value } = inner(parameters);
    const url = options.url ?? value?.['url'] as string | undefined;
    const state = new CheckedState(new Gateway(url), request, options);
    const answer = async (call: { method: string; params?: unknown }): Promise<unknown> => {
      const params = Array.isArray(call.params) ? call.params as unknown[] : [];
      const place = blockParameters.get(call.method);
      if (place !== undefined && ['latest', 'attested'].includes(params[place] as string | undefined ?? 'latest')) {
        return state.read(call.method, params[0] as Hex, params[1] as Hex);
      }
      if (options.onUnchecked === undefined) {
        throw new UncheckedReadError(call.method);
      }
      options.onUnchecked(call.method);
      return request(call);
    };

    // The inner transport repeats what has failed. A false answer is not asked for again.
    return createTransport(
      { key: 'verified', name: 'Verified reads', type: 'verified', retryCount: 0, request: answer as EIP1193RequestFn },
      { url });
  };
}

class CheckedState {
  /** The newest committee that L1 has confirmed. It stays for its epoch. */
  private trusted: { epoch: number; committee: string; slotsPerEpoch: number } | undefined;

  constructor(
    private readonly gateway: Gateway, private readonly request: EIP1193RequestFn,
    private readonly options: VerifiedOptions,
  ) {}

  async read(method: string, address: Hex, slot: Hex): Promise<Hex> {
    const block = await this.findBlock();
    const at = { blockHash: block.hash };
    const slots = method === 'eth_getStorageAt' ? [pad(slot)] : [];
    const proof = await this.request<{ method: string; params: unknown[]; ReturnType: StateProof }>(
      { method: 'eth_getProof', params: [address, slots, at] });
    const account = proven(hexToBytes(block.stateRoot as Hex), address, proof.accountProof);
    const [nonce, balance, storage, code] = account.length === 0
      ? [account, account, emptyStorage, keccak256('0x', 'bytes')] as const
      : fields(decode(account), 4).map((field) => bytes(field)) as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
    if (method === 'eth_getStorageAt') {
      const value = proven(storage, slots[0]!, proof.storageProof[0]?.proof ?? []);
      return pad(toHex(value.length === 0 ? value : bytes(decode(value))));
    }
    if (method !== 'eth_getCode') {
      return numberToHex(numberOf(method === 'eth_getBalance' ? balance : nonce));
    }
    const given = await this.request<{ method: string; params: unknown[]; ReturnType: Hex }>(
      { method, params: [address, at] });
    if (keccak256(given) !== toHex(code)) {
      throw new VerificationError(`The gateway's code of ${address} is not that of block ${block.number}.`);
    }
    return given;
  }

  /** L1's clock decides the age, because a visitor's can be wrong, and that of a development chain is its own. */
  private async findBlock(): Promise<SignedBlock> {
    const { l1, rollup } = this.options;
    const [document, now] = await Promise.all([this.gateway.get<SignedDocument>('tips/proof'), readTime(l1)]);
    const block = await this.check(document);
    // A retired committee can sign any time.
    const { end, slot } = await readEpoch(l1, rollup, document.committee!.epoch);
    // A quiet slot has one block, whose timestamp can be a slot old when it is built.
    const maxAge = this.options.maxAge ?? Math.max(60, 3 * Number(slot));
    const age = now - (block.timestamp < end ? block.timestamp : end);
    if (age > maxAge) {
      throw new VerificationError(`The gateway's newest signed block, ${block.number}, is ${age} s `
        + `old, and maxAge is ${maxAge} s. The chain may be idle or stalled, or the gateway may hide newer blocks.`);
    }
    return block;
  }

  private async check(document: SignedDocument): Promise<SignedBlock> {
    const { l1, rollup } = this.options;
    const epoch = document.committee?.epoch ?? -1;
    if (!Number.isSafeInteger(epoch) || epoch < 0) {
      throw new VerificationError('The gateway names no committee for its block.');
    }
    const trust = this.trusted?.epoch === epoch ? this.trusted : { epoch, ...await readL1(l1, rollup, epoch, null) };
    try {
      const block = verifyBlock(document, { ...trust, rollup });
      this.trusted = trust;
      return block;
    } catch (cause) {
      throw new VerificationError(`No quorum has signed the gateway's block: ${(cause as Error).message}`, { cause });
    }
  }
}

function proven(root: Uint8Array, key: Hex, nodes: Hex[]): Uint8Array {
  const value = follow(root, keccak256(key, 'bytes'), nodes.map((node) => hexToBytes(node)));
  if (value === null) {
    throw new VerificationError(`The gateway's proof of ${key} does not lead from the signed state root.`);
  }
  return value;
}
