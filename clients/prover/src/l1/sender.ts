import type { Wallet } from 'ethers/wallet';
import { fromHex, max, min, quantity, type Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import { describe } from '../base/errors.js';
import { info } from '../base/log.js';
import { isKnown, type Endpoints, type L1Block } from './endpoints.js';

export interface Call {
  kind: 'endorsement' | 'confirmation' | 'objection' | 'veto' | 'lift' | 'verdict' | 'judgement' | 'cancel';
  /** For the log, such as "checkpoints 1 to 4". */
  subject: string;
  to: Hex;
  data: Hex;
  /** Runs for each bid, before any mempool can have it. */
  onSigned?: ((nonce: number, hash: Hex) => void) | undefined;
}

interface Bid {
  tip: bigint;
  feeCap: bigint;
}

interface Pending {
  /** The newest bid that a mempool has taken, or has found too low. */
  toBeat: Bid | undefined;
  call: Call;
  nonce: number;
  /** L1 blocks. */
  since: number;
  replaceAt: number;
}

/** Each client of L1 has its own words. */
const tooLow = /underpriced|fee ?too ?low|replace/i;
const blocksPerBid = 3;
const deadlineBlocks = 32;
const leastTip = 1_000_000n;
/** A new storage slot under Amsterdam, which an estimate lacks if a reorganisation empties the slot. */
const spareGas = 120_000n;

/** The market's price, or half as much again as the last bid. The tip stays within a twentieth of the ceiling. */
function nextBid(baseFee: bigint, marketTip: bigint, ceiling: bigint, last?: Bid): Bid {
  const raised = (price = 0n): bigint => price * 3n / 2n;
  const mostTip = ceiling / 20n;
  const tip = max(max(marketTip, leastTip), raised(last?.tip));
  const feeCap = max(2n * baseFee + tip, raised(last?.feeCap));
  // A replacement must raise both prices, so a bid that leaves no room for one takes both ceilings.
  return raised(tip) > mostTip || raised(feeCap) > ceiling ? { tip: mostTip, feeCap: ceiling } : { tip, feeCap };
}

/**
 * Keeps the most urgent call in the key's next nonce. The contract's state says at each block what is still to do, so
 * nothing is stored, and a restart or a reorganisation needs no rule.
 */
export class Sender {
  readonly sent = {
    endorsement: 0, confirmation: 0, objection: 0, veto: 0, lift: 0, verdict: 0, judgement: 0, cancel: 0,
  };
  readonly address: Hex;
  private pending: Pending | undefined;

  /** @param ceiling The most wei for a unit of gas. */
  constructor(
    private readonly l1: Endpoints, private readonly wallet: Wallet, private readonly chainId: bigint,
    private readonly ceiling: bigint,
  ) {
    this.address = wallet.address.toLowerCase();
  }

  /** Throws for a call that would revert, and for one that is overdue. */
  async offer(call: Call, head: L1Block): Promise<void> {
    const nonce = await this.nonceAt(head);
    const last = this.pending;
    const isSame = last?.call.to === call.to && last.call.data === call.data;
    if (!isSame || head.number >= last.replaceAt) await this.bid(call, nonce, head);
    if (last && head.number > last.since + deadlineBlocks) {
      throw new Error(`the ${call.kind} of ${call.subject} is not mined after ${deadlineBlocks} blocks; `
        + `check the balance of ${this.address}, and --max-fee-gwei`);
    }
  }

  /** Nothing is to do. A veto that still waits is no longer wanted, so it is cancelled. */
  async rest(head: L1Block): Promise<void> {
    if (this.pending) await this.nonceAt(head);
    if (this.pending?.call.kind === 'veto' || this.pending?.call.kind === 'cancel') {
      await this.offer(this.cancel, head);
    }
  }

  /** Uses up the next nonce. */
  get cancel(): Call {
    return { kind: 'cancel', subject: 'a veto', to: this.address, data: '0x' };
  }

  async nonceAt(head: L1Block): Promise<number> {
    const nonce = Number(await this.l1.call<string>('eth_getTransactionCount', this.address, quantity(head.number)));
    if (this.pending?.nonce !== nonce) this.pending = undefined;
    return nonce;
  }

  private async bid(call: Call, nonce: number, head: L1Block): Promise<void> {
    const { to, data } = call;
    const ask = async (method: string, ...params: unknown[]) => BigInt(await this.l1.call<string>(method, ...params));
    const gasLimit = await ask('eth_estimateGas', { from: this.address, to, data }, 'latest') * 5n / 4n + spareGas;
    const affordable = await ask('eth_getBalance', this.address, 'latest') / gasLimit;
    if (affordable <= head.baseFee) throw new Error(`${this.address} needs ETH on L1 for its ${call.kind}`);
    const marketTip = await ask('eth_maxPriorityFeePerGas');
    const { toBeat, since = head.number } = this.pending ?? {};
    const bid = nextBid(head.baseFee, marketTip, min(this.ceiling, affordable), toBeat);
    const fees = { maxFeePerGas: bid.feeCap, maxPriorityFeePerGas: bid.tip };
    const raw = await this.wallet.signTransaction({ chainId: this.chainId, nonce, to, data, gasLimit, ...fees });
    call.onSigned?.(nonce, hashOf(fromHex(raw)));
    // After an unclear answer a mempool may have it. The next answer then says so.
    this.pending = { toBeat, call, nonce, since, replaceAt: head.number + 1 };
    try {
      const hash = await this.l1.call<Hex>('eth_sendRawTransaction', raw);
      this.sent[call.kind]++;
      info(`sent the ${call.kind} of ${call.subject} in ${hash}`);
    } catch (error) {
      if (tooLow.test(describe(error))) this.pending.toBeat = bid;
      if (!isKnown(error)) throw error;
    }
    this.pending.toBeat = bid;
    this.pending.replaceAt = head.number + blocksPerBid;
  }
}
