import { quantity, type Hex } from '../base/bytes.js';
import { demand, describe } from '../base/errors.js';
import { Refused, Server } from '../base/http.js';
import { warn } from '../base/log.js';

export interface L1Block {
  number: number;
  hash: Hex;
  parentHash: Hex;
  /** In seconds. */
  time: number;
  baseFee: bigint;
}

export interface Log {
  topics: Hex[];
  data: Hex;
  blockNumber: string;
  blockHash: Hex;
  transactionHash: Hex;
  logIndex: string;
}

export interface Transaction {
  hash: Hex;
  input: Hex;
  blobVersionedHashes?: Hex[];
}

export interface Filter {
  address: Hex;
  topics?: Hex[];
}

type RawBlock = Record<'number' | 'hash' | 'parentHash' | 'timestamp' | 'baseFeePerGas', string> | null;

export const widestRange = 10_000;
const surveyMs = 30_000;
const mostLagSeconds = 60;

export const isRevert = (error: unknown): boolean => error instanceof Refused && /revert/i.test(error.message);

/** Whether an endpoint refuses a transaction only because it has that one, or a block has its nonce. */
export const isKnown = (error: unknown): boolean => /already ?(known|imported)|nonce too low/i.test(describe(error));

function warnOfSpare(error: unknown): void {
  if (!isKnown(error)) warn(`a spare L1 endpoint has not taken the transaction: ${describe(error)}`);
}

function blockOf(raw: RawBlock, id: number | string): L1Block {
  demand(raw !== null, `L1 has no block ${id}`);
  const { hash, parentHash, baseFeePerGas = '0' } = raw;
  return { number: Number(raw.number), hash, parentHash, time: Number(raw.timestamp), baseFee: BigInt(baseFeePerGas) };
}

/** L1's endpoints, best first. A call goes to the next one only if one fails. A transaction goes to all. */
export class Endpoints {
  private readonly servers: Server[];
  private readonly checked = new Set<Server>();
  private inUse = 0;
  private surveyedAt = 0;
  private range = widestRange;
  private fullRanges = 0;

  /** @param chainId Without it, that of the first answer counts. */
  constructor(urls: string[], private chainId?: bigint) {
    this.servers = urls.map((url) => new Server(url));
  }

  async call<T>(method: string, ...params: unknown[]): Promise<T> {
    const errors: unknown[] = [];
    const order = this.servers.map((_, i) => (this.inUse + i) % this.servers.length);
    const ask = (index: number): Promise<T> => this.ask(this.servers[index]!, method, params);
    for (const index of order) {
      try {
        const result = await ask(index);
        if (errors.some((error) => !(error instanceof Refused))) this.inUse = index;
        // This endpoint may pass nothing on. The rest must not hold up the sender, which bids again if it has to.
        const spares = method === 'eth_sendRawTransaction' ? order.slice(errors.length + 1) : [];
        for (const spare of spares) ask(spare).catch(warnOfSpare);
        return result;
      } catch (error) {
        if (isRevert(error)) throw error;
        errors.push(error);
      }
    }
    // One endpoint's rate limit must not hide another's "underpriced".
    const refusals = errors.filter((error) => error instanceof Refused);
    throw refusals.find(({ status }) => status === 200) ?? refusals[0] ?? errors[0];
  }

  /** Leaves an endpoint whose answers cannot be true, until the next survey. */
  distrust(): void {
    this.inUse = (this.inUse + 1) % this.servers.length;
    this.surveyedAt = Date.now();
  }

  /** Goes to the best endpoint that is not behind. One that claims a future time gains nothing. */
  async survey(): Promise<void> {
    if (this.servers.length === 1 || Date.now() < this.surveyedAt + surveyMs) return;
    // The best endpoint decides the chain, and not the fastest.
    if (this.chainId === undefined) await this.call('eth_chainId');
    this.surveyedAt = Date.now();
    const heads = await Promise.allSettled(this.servers.map(async (server) =>
      blockOf(await this.ask(server, 'eth_getBlockByNumber', ['latest', false]), 'latest')));
    const times = heads.map((head) => head.status === 'fulfilled' ? head.value.time || 0 : 0);
    const newest = Math.min(Math.max(...times), this.surveyedAt / 1000);
    this.inUse = times.findIndex((time) => time >= newest - mostLagSeconds);
  }

  async block(id: number | 'latest' | 'finalized'): Promise<L1Block> {
    return blockOf(await this.call('eth_getBlockByNumber', typeof id === 'number' ? quantity(id) : id, false), id);
  }

  async blockWithHash(hash: Hex): Promise<L1Block> {
    return blockOf(await this.findBlock(hash, false), hash);
  }

  /** An endpoint indexes only its newer transactions, and refuses while it writes that index. The block has all. */
  async transaction(hash: Hex, blockHash: Hex): Promise<Transaction | undefined> {
    const indexed = await this.call<Transaction | null>('eth_getTransactionByHash', hash).catch((error: unknown) => {
      if (error instanceof Refused && error.status === 200) return null;
      throw error;
    });
    return indexed ?? (await this.findBlock<{ transactions: Transaction[] }>(blockHash, true))
      ?.transactions.find((transaction) => transaction.hash === hash);
  }

  /** The first block from a time on. It searches from `last` down, because L1 expires old blocks. */
  async firstBlockAt(time: number, last: number): Promise<number> {
    let [low, high] = [-1, last];
    for (let step = 64; high - low > 1; step *= 2) {
      const probe = Math.max(high - step, Math.floor((low + high) / 2));
      if ((await this.block(probe)).time >= time) high = probe;
      else low = probe;
    }
    return high;
  }

  logsOf(filter: Filter, blockHash: Hex): Promise<Log[]> {
    return this.call('eth_getLogs', { ...filter, blockHash });
  }

  async logs(filter: Filter, from: number, to: number): Promise<Log[]> {
    const pages: Log[][] = [];
    for await (const { logs } of this.logsFrom(filter, from, to)) pages.push(logs);
    return pages.flat();
  }

  /**
   * Pages of logs from a block up, each with its last block. Providers limit ranges and results, each in its own
   * words. So any refusal halves the range.
   */
  async *logsFrom(filter: Filter, from: number, to: number): AsyncGenerator<{ last: number; logs: Log[] }> {
    while (from <= to) {
      const count = Math.min(this.range, to - from + 1);
      try {
        const range = { fromBlock: quantity(from), toBlock: quantity(from + count - 1) };
        const logs = await this.call<Log[]>('eth_getLogs', { ...filter, ...range });
        from += count;
        if (count === this.range && ++this.fullRanges % 8 === 0) this.range = Math.min(2 * count, widestRange);
        yield { last: from - 1, logs };
      } catch (error) {
        this.range = Math.ceil(count / 2);
        if (count === 1 || !(error instanceof Refused) || error.status === 429) throw error;
      }
    }
  }

  /** Pages of logs from a block down, each with its first block. */
  async *logsBefore(filter: Filter, last: number): AsyncGenerator<{ from: number; logs: Log[] }> {
    for (let count = 16; last >= 0; last -= count, count = Math.min(2 * count, widestRange)) {
      const from = Math.max(last - count + 1, 0);
      yield { from, logs: await this.logs(filter, from, last) };
    }
  }

  /** Endpoints expire old blocks. A hash names the same block at all of them, so any that has it will do. */
  private async findBlock<T>(hash: Hex, withTransactions: boolean): Promise<T | null> {
    const params = [hash, withTransactions];
    let block = await this.call<T | null>('eth_getBlockByHash', ...params);
    for (const server of this.servers.filter((_, index) => index !== this.inUse)) {
      block ??= await this.ask<T | null>(server, 'eth_getBlockByHash', params).catch((error: unknown) => {
        warn(`a spare L1 endpoint has not shown the block ${hash}: ${describe(error)}`);
        return null;
      });
    }
    return block;
  }

  private async ask<T>(server: Server, method: string, params: unknown[]): Promise<T> {
    if (!this.checked.has(server)) {
      const chainId = BigInt(await server.call<string>('eth_chainId'));
      this.chainId ??= chainId;
      if (chainId !== this.chainId) throw new Error(`${server.name} is on chain ${chainId}, not on ${this.chainId}`);
      this.checked.add(server);
    }
    return server.call(method, ...params);
  }
}
