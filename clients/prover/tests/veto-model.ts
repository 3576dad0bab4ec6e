import { Transaction } from 'ethers/transaction';
import { toHex, word } from '../dist/base/bytes.js';
import { Refused } from '../dist/base/http.js';
import { abi, type Event } from '../dist/l1/contracts.js';
import { Endpoints } from '../dist/l1/endpoints.js';
import { entryAt } from '../dist/l1/ledger.js';
import type { View } from '../dist/l1/watcher.js';
import { entryOf } from '../dist/rules/statements.js';
import { event, genesis, viewOf } from './fixtures.js';

type Request = { data: string; fromBlock: string };

/** An L1 with the vectors' checkpoints, which no contract takes, and one key's veto. Each proof has one checkpoint. */
export class VetoModel extends Endpoints {
  number = 100;
  mined: { nonce: number; veto?: { from: number; block: number; hash: string } | undefined } = { nonce: 0 };
  pending: Transaction | undefined;
  /** The block at which the challenge period ends, by checkpoint. */
  readonly ends = [0, 160, 400];
  private readonly revokedIn: number[] = [];

  constructor(private readonly prover: string, readonly events: Event[]) {
    super([]);
  }

  get view(): View {
    const view = viewOf(this.events, this.number);
    return { ...view, terms: { ...view.terms, verifier: genesis.rollup, challengePeriod: 3600 } };
  }

  /** The function that the pending transaction calls. */
  get waiting(): string | undefined {
    return this.pending && (this.pending.data === '0x' ? 'cancel' : abi.parseTransaction(this.pending)!.name);
  }

  mine(): void {
    const { pending, waiting } = this;
    if (waiting === 'vetoAt' && !this.missesProof(pending!)) {
      return this.veto(Number(abi.parseTransaction(pending!)!.args[0]), pending!.hash!);
    }
    const { ledger } = this.view;
    const lift = abi.encodeFunctionData('liftVetoAt', [entryOf(entryAt(ledger, ledger.proven)!)]);
    this.include(pending!.data === lift ? undefined : this.mined.veto);
  }

  veto(from: number, hash = toHex(word(1))): void {
    this.include({ from, block: this.number + 1, hash });
  }

  /** Takes all proofs back. */
  revoke(): void {
    this.revokedIn.push(++this.number);
    this.events.push(event('ChainPruned', 0n));
    this.mined = { nonce: this.mined.nonce };
  }

  override block(id: number | string) {
    return Promise.resolve(viewOf([], typeof id === 'number' ? id : this.number).head);
  }

  override call<T>(method: string, first?: unknown, second?: unknown): Promise<T> {
    const { nonce, veto } = this.mined;
    const answers: Record<string, () => unknown> = {
      eth_getBalance: () => 10n ** 19n,
      eth_estimateGas: () => this.missesProof(first as Request) ? Promise.reject(new Refused('reverted', 200)) : 50_000,
      eth_maxPriorityFeePerGas: () => 1,
      eth_getTransactionCount: () => nonce,
      eth_sendRawTransaction: () => (this.pending = Transaction.from(first as string)).hash,
      eth_call: () => this.read(first as Request, Number(second)),
      eth_getLogs: () => veto && veto.block >= Number((first as Request).fromBlock)
        ? [{ topics: [], blockNumber: veto.block, blockHash: toHex(word(veto.block)), transactionHash: veto.hash }]
        : [],
    };
    return Promise.resolve(answers[method]!() as T);
  }

  /** What `proofOf` gives as the hash of a proof's last checkpoint. */
  private provenEntryAt(block: number): string {
    return toHex(word(2 + this.revokedIn.filter((revoked) => revoked <= block).length));
  }

  private missesProof({ data }: { data: string }): boolean {
    const call = data === '0x' ? null : abi.parseTransaction({ data });
    return call?.name === 'vetoAt' && call.args[1] !== this.provenEntryAt(this.number);
  }

  private include(veto: VetoModel['mined']['veto']): void {
    this.mined = { nonce: this.mined.nonce + 1, veto };
    this.pending = undefined;
    this.number++;
  }

  private read({ data }: Request, block: number): string {
    const { name, args } = abi.parseTransaction({ data })!;
    const [{ veto }, number, entry] = [this.mined, Number(args.toArray()[0]), this.provenEntryAt(block)];
    const timeOf = (block: number): number => viewOf([], block).head.time;
    const answers: Record<string, () => unknown[]> = {
      allProvers: () => [[this.prover]],
      approvals: () => [1],
      isUnanimous: () => [false],
      vetoes: () => veto ? [[this.prover], [veto.from], [timeOf(veto.block)]] : [[], [], []],
      proofOf: () => [number, [number, timeOf(this.ends[number]!), entry, word(1)], !!veto && veto.from <= number],
    };
    return abi.encodeFunctionResult(name, answers[name]!());
  }
}
