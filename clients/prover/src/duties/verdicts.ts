// What a standby prover says about proofs that a veto holds. It names only checkpoints that it has judged itself.
import type { Hex } from '../base/bytes.js';
import type { Progress } from '../derivation/derivation.js';
import { abi, Contract } from '../l1/contracts.js';
import type { Endpoints } from '../l1/endpoints.js';
import { entryAt, postingOf, type Ledger } from '../l1/ledger.js';
import type { Call } from '../l1/sender.js';
import type { View } from '../l1/watcher.js';
import { statementOn } from '../rules/statements.js';
import type { Seat } from './seat.js';

export interface Verdict {
  /** The last checkpoint of a true proof, or a false checkpoint. */
  number: number;
  isTrue: boolean;
  statement: Hex;
}

/**
 * @param held The first checkpoint that a veto holds.
 * @param vetoes How many present provers hold it. Against two, a true proof stays held.
 */
export function verdictOn(
  ledger: Ledger, { endorsable, stop }: Progress, held: number, vetoes: number,
): Verdict | undefined {
  const good = ledger.proofs.findLast(({ to }) => to <= endorsable)?.to ?? 0;
  if (good >= held) {
    const last = vetoes <= 1 ? entryAt(ledger, good) : undefined;
    return last && { number: good, isTrue: true, statement: statementOn(ledger.domain, 'uphold', good, last) };
  }
  // Wrong blobs can be mended, so only a wrong execution takes the proof back.
  const number = stop?.kind === 'diverged' ? stop.entry.number : 0;
  if (!ledger.proofs.some(({ from, to }) => from === held && from <= number && number <= to)) return undefined;
  const last = postingOf(ledger, number).at(-1)!;
  return { number, isTrue: false, statement: statementOn(ledger.domain, 'refute', number, last) };
}

/**
 * The key's approval of the verdict that is due, or its delivery once enough of the standby have approved it.
 * @param origin The checkpoint of the snapshot that the state began with, or 0.
 */
export async function verdictCalls(
  l1: Endpoints, seat: Seat, view: View, progress: Progress, origin: number,
): Promise<Call[]> {
  const { ledger, head, terms } = view;
  const rollup = new Contract(l1, ledger.domain.rollup, head.number);
  const held = Number((await rollup.read('ended'))[1]) + 1;
  if (held > ledger.proven || held <= origin || (await rollup.read('VERSION'))[0] < 5n) return [];
  const [keys, vetoed] = await rollup.read('vetoes');
  const listsOf = terms.isTakenOver ? [terms.verifier, terms.standby] : [terms.verifier];
  const lists = await Promise.all(listsOf.map((one) => new Contract(l1, one, head.number).read('allProvers')));
  const lasting = keys.filter((key, place) => vetoed[place]! <= held && lists.some(([all]) => all.includes(key)));
  const verdict = verdictOn(ledger, progress, held, lasting.length);
  if (!verdict) return [];
  const { number, isTrue, statement } = verdict;
  const subject = `the vetoed proof of checkpoint ${number}`;
  const approval = await seat.approval('verdict', subject, statement, head);
  // A false proof needs a prover of the first implementation too, which delivers that verdict.
  if (approval.length > 0 || !isTrue) return approval;
  // See judgeProof in contracts/src/ProofModule.sol.
  const verifier = new Contract(l1, seat.verifier, head.number);
  const isEnough = (await verifier.read('verify', statement, '0x'))[0]
    || (terms.isTakenOver && (await verifier.read('isBlocking', statement, '0x'))[0]);
  const data = abi.encodeFunctionData('judgeProof', [number, true, '0x']);
  return isEnough ? [{ kind: 'judgement', subject, to: rollup.address, data }] : [];
}
