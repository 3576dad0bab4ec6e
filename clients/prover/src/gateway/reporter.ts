import type { Wallet } from 'ethers/wallet';
import { hashOf } from '../base/crypto.js';
import { printable } from '../base/log.js';
import type { Genesis } from '../rules/genesis.js';
import { implementation } from '../version.js';
import type { Dispute, Follower } from './follower.js';

/** A dispute as reports and the health route have it. */
export function disagreementOf(dispute: Dispute | undefined) {
  if (!dispute) return null;
  const { field, chain, prover, transaction } = dispute.difference;
  const raw = dispute.block.transactions[transaction ?? -1];
  // Of long values it shows the part in which they begin to differ.
  let at = 0;
  while (at < chain.length && chain[at] === prover[at]) at++;
  const excerpt = (value: string): string => printable(at < 190 ? value : `...${value.slice(at - 64)}`).slice(0, 200);
  return {
    block: dispute.number,
    hash: dispute.block.header.hash,
    transaction: raw ? hashOf(raw) : null,
    field,
    chain: excerpt(chain),
    prover: excerpt(prover),
  };
}

/** Tells a gateway how far the prover agrees with it, at each change and twice in a slot. */
export class Reporter {
  private sent = { content: '', at: 0 };
  private sequence = 0;

  constructor(
    private readonly follower: Follower, private readonly genesis: Genesis, private readonly wallet: Wallet,
  ) {}

  async step(l1Block: number): Promise<void> {
    const { tip, dispute, gateway: { server } } = this.follower;
    if (!tip) return;
    const { hash: verifiedHash, number } = tip.header;
    const findings = { verifiedHash, verified: Number(number), disagreement: disagreementOf(dispute) };
    const content = JSON.stringify(findings);
    if (content === this.sent.content && Math.abs(Date.now() - this.sent.at) < this.genesis.timing.slot / 2) return;
    const sequence = this.sequence = Math.max(this.sequence + 1, Date.now());
    const text = JSON.stringify({ rollup: this.genesis.rollup, implementation, l1Block, sequence, ...findings });
    await server.call('preconf_submitProverReport', text, this.wallet.signMessageSync(text));
    this.sent = { content, at: Date.now() };
  }
}
