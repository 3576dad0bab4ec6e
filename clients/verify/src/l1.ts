import { keccak_256 } from '@noble/hashes/sha3.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';

interface Posting {
  checkpoint: number;
  payloadHash: string;
  blockNumber: number;
}

interface Block {
  number: string;
  timestamp: string;
}

interface Event {
  blockNumber: string;
  topics: string[];
  data: string;
}

/** Blocks for each request of logs. Providers refuse longer ranges. */
const page = 500n;
const timeoutMs = 30_000;
const challengePeriodTerm = 9n;

const hashOf = (signature: string) => `0x${bytesToHex(keccak_256(utf8ToBytes(signature)))}`;
const quantity = (value: bigint) => `0x${value.toString(16)}`;
const digits = (value: bigint) => value.toString(16).padStart(64, '0');
const wordsOf = (data: string) => (data.slice(2).match(/.{64}/g) ?? []).map((word) => BigInt(`0x${word}`));

const posted = hashOf('CheckpointProposed(uint256,bytes32,bytes32,uint64,uint64)');
const invalidated = hashOf('CheckpointInvalidated(uint256,bytes32,uint8,address)');
const pruned = hashOf('ChainPruned(uint256,uint256)');
const proven = hashOf('EpochProven(uint256,uint256,bytes32)');

/** L1 does not answer, or has no rollup at the address. */
export class L1Error extends Error {
  override readonly name = 'L1Error';
}

/** Asks a rollup's contract for an epoch's committee, and for how far a checkpoint has come. */
export async function readL1(
  url: string, rollup: string, epoch: number, posting: Posting | null, signal?: AbortSignal,
) {
  const contract = new Contract(url, rollup, signal);
  const [version] = await contract.call('VERSION()');
  const [slots] = await contract.call('epochSlots()');
  const [committee] = await contract.call('committees(uint256)', BigInt(epoch));
  return {
    committee: `0x${digits(committee)}`,
    slotsPerEpoch: Number(slots),
    statusesOnL1: posting === null ? 0 : await countStatuses(contract, version, posting),
  };
}

/** Whether a veto stands against any proof of a rollup. */
export async function isVetoed(url: string, rollup: string, signal?: AbortSignal): Promise<boolean> {
  const contract = new Contract(url, rollup, signal);
  const [version] = await contract.call('VERSION()');
  return version >= 3n && (await contract.call('payoutOf(uint256)', 0n))[4] !== 0n;
}

/** The time of L1's newest block, in Unix seconds. */
export async function readTime(url: string): Promise<bigint> {
  return BigInt((await new Contract(url, '').ask<Block>('eth_getBlockByNumber', 'latest', false)).timestamp);
}

/** When an epoch ends, in Unix seconds, and the seconds of a slot. */
export async function readEpoch(url: string, rollup: string, epoch: number): Promise<{ end: bigint; slot: bigint }> {
  const contract = new Contract(url, rollup);
  const [[genesis], [slots], [seconds]] = await Promise.all(
    [contract.call('genesisTime()'), contract.call('epochSlots()'), contract.call('slotDuration()')]);
  return { end: genesis + BigInt(epoch + 1) * slots * seconds, slot: seconds };
}

/** Whether L1 is any other than a development chain. */
export async function isPublic(url: string): Promise<boolean> {
  return ![31337n, 1337n].includes(BigInt(await new Contract(url, '').ask<string>('eth_chainId')));
}

/** Follows the checkpoint's number up to its proof, since a removed checkpoint frees its number. */
async function countStatuses(contract: Contract, version: bigint, posting: Posting): Promise<number> {
  const number = BigInt(posting.checkpoint);
  const head = BigInt(await contract.ask<string>('eth_blockNumber'));
  // After the list's offset and length, each revocation has the last checkpoint that stayed, its block and its time.
  const revocations = version < 4n ? [] : (await contract.call('revocations()')).slice(2);
  const isRevoked = (to: bigint, block: bigint) =>
    revocations.some((kept, i) => i % 3 === 0 && kept < to && block <= revocations[i + 1]!);
  let [isPosted, isNear] = [false, false];
  for (let from = BigInt(posting.blockNumber); from <= head; from += page) {
    const range = { fromBlock: quantity(from), toBlock: quantity(from + page <= head ? from + page - 1n : head) };
    const filter = { address: contract.address, topics: [[posted, invalidated, pruned, proven]], ...range };
    for (const event of await contract.ask<Event[]>('eth_getLogs', filter)) {
      const [[kind, first = '0', second = '0'], block] = [event.topics, BigInt(event.blockNumber)];
      if (kind === posted && BigInt(first) === number) {
        [isPosted, isNear] = [second.toLowerCase() === posting.payloadHash, true];
      } else if (kind === pruned ? wordsOf(event.data)[0]! < number : kind === invalidated && BigInt(first) <= number) {
        isPosted = false;
      } else if (kind === proven && BigInt(second) >= number && !isRevoked(BigInt(second), block)) {
        return !isPosted ? 0 : await isFinal(contract, version, number, block) ? 3 : 2;
      }
    }

    // A false proof could otherwise send the search through all of L1.
    if (!isNear) {
      return 0;
    }
  }
  return isPosted ? 1 : 0;
}

/** A veto of an earlier proof takes the later ones back too, so those must be beyond their periods as well. */
async function isFinal(contract: Contract, version: bigint, number: bigint, provenIn: bigint): Promise<boolean> {
  const final = await contract.ask<Block | null>('eth_getBlockByNumber', 'finalized', false);
  if (final === null || BigInt(final.number) < provenIn) {
    return false;
  }
  if (version < 3n) {
    return true;
  }
  const now = BigInt(final.timestamp);
  const [period] = await contract.call('term(uint8)', challengePeriodTerm);
  for (let covered = number; covered > 0n;) {
    const [from, , payableAt = 0n, , , isVetoed] = await contract.call('proofOf(uint256)', covered);
    if (isVetoed !== 0n || payableAt > now || from > covered) {
      return false;
    }
    covered = payableAt + period <= now ? 0n : from - 1n;
  }
  // A reorganisation can bring back a veto whose lift is not final.
  const [, , vetoLiftedAt = now + 1n] = await contract.call('payoutOf(uint256)', 0n);
  return vetoLiftedAt <= now;
}

class Contract {
  constructor(private readonly url: string, readonly address: string, private readonly signal?: AbortSignal) {}

  async call(signature: string, argument?: bigint): Promise<[bigint, ...bigint[]]> {
    const data = hashOf(signature).slice(0, 10) + (argument === undefined ? '' : digits(argument));
    const [first, ...rest] = wordsOf(await this.ask<string>('eth_call', { to: this.address, data }, 'latest'));
    if (first === undefined) {
      throw new L1Error(`L1 has no rollup at ${this.address}`);
    }
    return [first, ...rest];
  }

  /** No message has the URL, which often holds a key. */
  async ask<T>(method: string, ...params: unknown[]): Promise<T> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    const headers = { 'content-type': 'application/json' };
    const signal = AbortSignal.any([AbortSignal.timeout(timeoutMs), ...this.signal ? [this.signal] : []]);
    const answer = await fetch(this.url, { method: 'POST', headers, body, signal })
      .then((response) => response.json() as Promise<{ result?: T; error?: { message?: string } } | null>)
      .catch(() => null);
    if (answer?.result === undefined) {
      throw new L1Error(`L1 does not answer ${method}: ${answer?.error?.message ?? 'check its URL'}`);
    }
    return answer.result;
  }
}
