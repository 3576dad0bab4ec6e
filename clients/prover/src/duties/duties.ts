import { zeroHash, type Hex } from '../base/bytes.js';
import { describe } from '../base/errors.js';
import { info } from '../base/log.js';
import { isVerdict, type Progress, type Stop } from '../derivation/derivation.js';
import { abi, Contract } from '../l1/contracts.js';
import { isRevert, type Endpoints } from '../l1/endpoints.js';
import { entriesOf, entryAt, postingOf } from '../l1/ledger.js';
import type { Call, Sender } from '../l1/sender.js';
import type { View } from '../l1/watcher.js';
import type { Genesis } from '../rules/genesis.js';
import { dropStatement, entryOf, proofStatements } from '../rules/statements.js';
import type { Store } from '../state/store.js';
import { Hold } from './hold.js';
import { objects, vetoes, type Clock } from './policy.js';
import { Seat } from './seat.js';
import { verdictCalls } from './verdicts.js';

export type Role = 'prover' | 'standby' | 'former prover' | 'observer';

/** Blocks between two looks at the balance and at all proofs in their challenge period. */
const reviewBlocks = 32;

/** Decides at each L1 block what the key has to send. Only derivation from L1 has a say, and no gateway. */
export class Duties {
  role: Role | undefined;
  /** In wei. */
  balance: bigint | undefined;
  private readonly seats = new Map<Hex, Seat | undefined>();
  private readonly hold: Hold;
  private unchecked: number;
  private reviewed = '';
  private balanceRound = -1;

  /** @param origin The checkpoint of the snapshot that the state began with, or 0. */
  constructor(
    private readonly l1: Endpoints, private readonly genesis: Genesis, readonly sender: Sender,
    private readonly origin: number, store: Store,
  ) {
    this.unchecked = origin;
    this.hold = new Hold(l1, store, genesis.rollup, sender.address);
  }

  async step(view: View, progress: Progress): Promise<void> {
    const round = Math.floor(view.head.number / reviewBlocks);
    if (round !== this.balanceRound) {
      this.balance = BigInt(await this.l1.call<string>('eth_getBalance', this.sender.address, 'latest'));
      this.balanceRound = round;
    }
    let rejection: Error | undefined;
    for await (const call of this.dueCalls(view, progress)) {
      try {
        return await this.sender.offer(call, view.head);
      } catch (cause) {
        if (!isRevert(cause)) throw cause;
        rejection ??= new Error(`L1 rejects the ${call.kind} of ${call.subject}`, { cause });
      }
    }
    await this.sender.rest(view.head);
    if (rejection) throw rejection;
  }

  /** The most urgent first. */
  private async *dueCalls(view: View, progress: Progress): AsyncGenerator<Call> {
    const { stop, endorsable } = progress;
    const { terms, ledger } = view;
    const [own, spare] = [await this.seatIn(terms.verifier, view), await this.seatIn(terms.standby, view)];
    const role = own ? 'prover' : !spare ? 'observer' : terms.isTakenOver ? 'former prover' : 'standby';
    if (role !== this.role) info(`the key ${this.sender.address} has the role: ${role}`);
    this.role = role;
    const isProven = stop && stop.entry.number <= ledger.proven;
    if (isProven && (role === 'prover' || role === 'former prover')) yield* this.vetoes(view, stop);
    if (spare && await this.trustsSnapshot(view)) {
      yield* await verdictCalls(this.l1, spare, view, progress, this.origin);
    }
    const isStandbyDue = spare && (await this.rollupAt(view).read('standby'))[1];
    for (const seat of [own, isStandbyDue ? spare : undefined]) {
      if (!seat) continue;
      if (stop && !isProven) yield* await this.objection(view, seat, stop);
      await this.requireTrustedSnapshot(view);
      yield* this.endorsements(view, seat, endorsable);
    }
    if (own && !terms.isTakenOver) yield* this.lateEndorsements(view, own, endorsable);
    // Last, because it needs an old event, which an endpoint may lack.
    yield* this.endOfHold(view, endorsable);
  }

  private async *vetoes(view: View, stop: Stop): AsyncGenerator<Call> {
    const [rollup, clock] = [this.rollupAt(view), this.clockAt(view)];
    const standing = (await this.hold.vetoAt(view.head))?.from ?? Infinity;
    const proofs = view.ledger.proofs.filter(({ from, to }) => to >= stop.entry.number && from < standing);
    const calls: Call[] = [];
    for (const { from, to } of proofs.reverse()) {
      const proof = await this.accepted(view, to);
      // A held proof takes a further veto at any time, and only two hold against the standby.
      const isJoined = proof.isVetoed && isVerdict(stop) && (await rollup.read('VERSION'))[0] >= 5n;
      if (proof.isLongOver && !isJoined) break;
      if (!isJoined && !vetoes(stop, proof, clock)) continue;
      const data = abi.encodeFunctionData('vetoAt', [Math.max(from, stop.entry.number), proof.entry]);
      calls.unshift({ kind: 'veto', subject: `checkpoints ${from} to ${to}`, to: rollup.address, data });
    }
    if (calls.length === 0) return;
    // A key has one veto. If this one moves another, a lift would end both.
    const isHold = !isVerdict(stop) && (standing === Infinity || await this.hold.stands(view.head).catch((error) => {
      info(`its next veto must be lifted by hand: ${describe(error)}`);
      return false;
    }));
    yield* calls.map((call) => ({ ...call, onSigned: isHold ? this.hold.markVeto : undefined }));
  }

  private async *endOfHold(view: View, endorsable: number): AsyncGenerator<Call> {
    const [{ mark }, { head, ledger }] = [this.hold, view];
    if (!mark) return;
    const [stands, mayBeMined] = [await this.hold.stands(head), await this.sender.nonceAt(head) <= mark.vetoNonce];
    await this.hold.review(view, stands || mayBeMined);
    if (!view.isCurrent || endorsable < ledger.proven || !await this.trustsSnapshot(view)) return;
    // L1 rejects it once it has a proof that this view lacks, however long the lift has waited.
    const data = abi.encodeFunctionData('liftVetoAt', [entryOf(entryAt(ledger, ledger.proven)!)]);
    if (stands) yield { kind: 'lift', subject: 'its hold', to: this.genesis.rollup, data };
    if (mayBeMined) yield this.sender.cancel;
  }

  private async objection(view: View, seat: Seat, stop: Stop): Promise<Call[]> {
    const { number, origin } = stop.entry;
    if (!objects(stop, (await this.l1.block(origin.block)).time, this.clockAt(view))) return [];
    const statement = dropStatement(view.ledger.domain, postingOf(view.ledger, number));
    return seat.approval('objection', `checkpoint ${number}`, statement, view.head);
  }

  /** Another prover chooses where a proof ends. */
  private async *endorsements({ ledger, head }: View, seat: Seat, endorsable: number): AsyncGenerator<Call> {
    const chain = entriesOf(ledger, ledger.proven, endorsable);
    if (!chain[1]) return;
    const approved = await seat.approvedSince(chain[1].origin.block, head);
    for (const [to, statement] of [...proofStatements(ledger.domain, chain)].reverse()) {
      if (!approved.has(statement)) continue;
      yield* await seat.approval('endorsement', `checkpoints ${ledger.proven + 1} to ${to}`, statement, head);
    }
  }

  /** Shortens the challenge period of proofs that L1 has accepted without this key. */
  private async *lateEndorsements(view: View, seat: Seat, endorsable: number): AsyncGenerator<Call> {
    const { ledger, head } = view;
    const proofs = ledger.proofs.filter(({ to }) => to <= endorsable).reverse();
    const review = `${proofs[0]?.statement}/${Math.floor(head.number / reviewBlocks)}`;
    if (review === this.reviewed) return;
    for (const { from, to, statement } of proofs) {
      const proof = await this.accepted(view, to);
      if (proof.isLongOver) break;
      if (proof.isUnanimous || head.time >= proof.payableAt) continue;
      const subject = `checkpoints ${from} to ${to}`;
      yield* await seat.approval('endorsement', subject, statement, head);
      const [hasAll] = await new Contract(this.l1, seat.verifier, head.number).read('isUnanimous', statement, '0x');
      const data = abi.encodeFunctionData('confirmProof', [to, '0x']);
      if (hasAll) yield { kind: 'confirmation', subject, to: this.genesis.rollup, data };
    }
    this.reviewed = review;
  }

  /** A later unanimous proof would end the challenge of a state that this prover has never checked. */
  private async requireTrustedSnapshot(view: View): Promise<void> {
    if (await this.trustsSnapshot(view)) return;
    throw new Error(`the proof of the snapshot's checkpoint ${this.unchecked} is vetoed or can still be, `
      + 'so nothing is endorsed; wait, or start from an older snapshot');
  }

  private async trustsSnapshot(view: View): Promise<boolean> {
    if (this.unchecked === 0) return true;
    const { isUnanimous, isVetoed, payableAt } = await this.accepted(view, this.unchecked);
    if (isVetoed) return false;
    if (view.head.time >= payableAt) this.unchecked = 0;
    return isUnanimous || this.unchecked === 0;
  }

  private async accepted(view: View, number: number) {
    const [from, [, end, entry, statement], isVetoed] = await this.rollupAt(view).read('proofOf', number);
    const payableAt = Number(end);
    // Then the periods of all earlier proofs are over too.
    const isLongOver = view.head.time >= payableAt + view.terms.challengePeriod;
    return { from: Number(from), entry, payableAt, isUnanimous: statement === zeroHash, isVetoed, isLongOver };
  }

  private async seatIn(verifier: Hex, { head }: View): Promise<Seat | undefined> {
    if (!this.seats.has(verifier)) {
      this.seats.set(verifier, await Seat.find(this.l1, verifier, this.sender.address, head));
    }
    return this.seats.get(verifier);
  }

  private rollupAt({ head }: View): Contract {
    return new Contract(this.l1, this.genesis.rollup, head.number);
  }

  private clockAt({ head, terms }: View): Clock {
    return { now: head.time, slot: this.genesis.timing.slot / 1000, challengePeriod: terms.challengePeriod };
  }
}
