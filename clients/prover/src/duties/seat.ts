import { zeroAddress, type Hex } from '../base/bytes.js';
import { abi, Contract, topicOf } from '../l1/contracts.js';
import { isRevert, type Endpoints, type L1Block } from '../l1/endpoints.js';
import type { Call } from '../l1/sender.js';

/** How far a reorganisation can move an approval, in blocks. */
const overlap = 96;

/** A key's place among the provers of one verifier contract, which never change. */
export class Seat {
  /** The block of each statement's newest approval. */
  private readonly approved = new Map<Hex, number>();
  private scanned: { from: number; head: L1Block } | undefined;

  private constructor(private readonly l1: Endpoints, readonly verifier: Hex, private readonly bit: bigint) {}

  static async find(l1: Endpoints, verifier: Hex, prover: Hex, head: L1Block): Promise<Seat | undefined> {
    if (verifier === zeroAddress) return undefined;
    try {
      const [provers] = await new Contract(l1, verifier, head.number).read('allProvers');
      return provers.includes(prover) ? new Seat(l1, verifier, 1n << BigInt(provers.indexOf(prover))) : undefined;
    } catch (error) {
      // A verifier of validity proofs has no provers.
      if (isRevert(error)) return undefined;
      throw error;
    }
  }

  /** The statements that any prover has approved since about a block. */
  async approvedSince(block: number, head: L1Block): Promise<ReadonlyMap<Hex, number>> {
    const filter = { address: this.verifier, topics: [topicOf('StatementApproved')] };
    const from = Math.max(block - overlap, 0);
    const last = this.scanned && this.scanned.from <= from ? this.scanned.head : undefined;
    if (last?.hash !== head.hash) {
      const start = Math.max(from, Math.min(last?.number ?? 0, head.number) - overlap);
      // Now and then it reads a range anyway, in case an endpoint has left an event out.
      const logs = last?.hash === head.parentHash && head.number % 32 !== 0
        ? await this.l1.logsOf(filter, head.hash)
        : await this.l1.logs(filter, start, head.number);
      for (const { topics, blockNumber } of logs) this.approved.set(topics[1]!, Number(blockNumber));
    }
    for (const [statement, number] of this.approved) if (number < from) this.approved.delete(statement);
    this.scanned = { from, head };
    return this.approved;
  }

  /** The call that approves a statement, unless this key has done so. */
  async approval(kind: Call['kind'], subject: string, statement: Hex, head: L1Block): Promise<Call[]> {
    const [bits] = await new Contract(this.l1, this.verifier, head.number).read('approvals', statement);
    const data = abi.encodeFunctionData('approve', [statement]);
    return bits & this.bit ? [] : [{ kind, subject, to: this.verifier, data }];
  }
}
