import { isVetoed } from '../l1.js';
import { verify, verifyOnL1, type Verdict } from '../verify.js';
import {
  DroppedError, GatewayError, RevertedError, StatusTimeoutError, VerificationError, VetoError,
} from './errors.js';
import type { Gateway } from './gateway.js';
import { eventsOf, getStatus, includes, known, statuses } from './status.js';
import type { Anchor, Hash, Status, TransactionStatus, VerifiedReceipt } from './types.js';

export interface WaitParameters {
  hash: Hash;
  status: Status;
  /** In milliseconds. By default ten minutes, two hours for `checkpointed`, and seven days above it. */
  timeout?: number;
  signal?: AbortSignal;
  /** Gives the result also for a transaction that has reverted, in place of a `RevertedError`. */
  allowRevert?: boolean;
  /** Gives the result also while a veto stands, in place of a `VetoError`. */
  allowVeto?: boolean;
}

interface Proof {
  rungs: { status: string; header?: string }[];
}

const minuteMs = 60_000;

/** For this long the gateway may have seen L1 blocks that the client's endpoint lacks. */
const l1LagMs = minuteMs;

const defaultTimeoutOf = (status: Status): number =>
  minuteMs * (includes(status, 'proven') ? 7 * 24 * 60 : status === 'checkpointed' ? 120 : 10);

export const waitForStatus = (gateway: Gateway, parameters: WaitParameters): Promise<TransactionStatus> =>
  until(gateway, parameters, (transaction) => {
    requireGood(parameters, transaction.status as Status, transaction.succeeded, transaction.isUnderVeto);
    return Promise.resolve(transaction);
  });

export function waitForVerified(
  gateway: Gateway, { l1, rollup }: Anchor, parameters: WaitParameters,
): Promise<VerifiedReceipt> {
  // A receipt is signed with its block.
  const wanted = includes(known(parameters.status), 'proposed') ? parameters.status : 'proposed';
  const { hash } = parameters;
  let unconfirmedSince: number | undefined;
  return until(gateway, { ...parameters, status: wanted }, async ({ status: claimed, isUnderVeto }, signal) => {
    const proof = await findProof(gateway, hash, wanted, claimed);
    if (proof === null) {
      return null;
    }
    if (readWithoutTrust(proof).rollup !== rollup.toLowerCase()) {
      throw new VerificationError(`The gateway's proof is not of the rollup ${rollup}.`);
    }
    const verdict = await verifyOnL1(proof, l1, { rollup }, signal);
    const fault = verdict.rungs.find((rung) => rung.fault !== null);
    if (fault?.fault === 'not-on-l1' && Date.now() - (unconfirmedSince ??= Date.now()) < l1LagMs) {
      throw new GatewayError(`The gateway says ${fault.status}, but ${fault.detail}.`);
    }
    const receipt = receiptOf(proof, verdict, hash, wanted);
    const asksL1 = receipt.status !== 'finalized' && parameters.allowVeto !== true;
    const isObjected = asksL1 && (isUnderVeto || await isVetoed(l1, rollup, signal));
    requireGood(parameters, receipt.status, receipt.succeeded, isObjected);
    return receipt;
  });
}

/** Callers take a wait that returns for a payment, so it must not return for less. */
function requireGood(
  { hash, allowRevert, allowVeto }: WaitParameters, status: Status, succeeded: boolean | null, isUnderVeto: boolean,
): void {
  if (succeeded === false && allowRevert !== true) {
    throw new RevertedError(hash, status);
  }
  if (isUnderVeto && allowVeto !== true) {
    throw new VetoError(hash, status);
  }
}

/** Waits until the gateway claims a status, and `finish` gives a result. It goes on while the gateway is away. */
async function until<T>(
  gateway: Gateway, { hash, status, timeout, signal }: WaitParameters,
  finish: (transaction: TransactionStatus, ended: AbortSignal) => Promise<T | null>,
): Promise<T> {
  known(status);
  const ended = AbortSignal.any([AbortSignal.timeout(timeout ?? defaultTimeoutOf(status)), ...signal ? [signal] : []]);
  let last: TransactionStatus | null = null;
  let failure: unknown;
  const result = await gateway.repeat(eventsOf(hash), ended, async () => {
    try {
      [last, failure] = [await getStatus(gateway, hash), undefined];
      if (last?.status === 'dropped') {
        throw new DroppedError(last);
      }

      // A quorum can attest a transaction before its block is sealed.
      const holds = last !== null && includes(last.status, status)
        && (status !== 'proposed' || last.blockNumber !== null);
      return holds ? await finish(last!, ended) : null;
    } catch (error) {
      if (!(error instanceof GatewayError || ended.aborted)) throw error;
      failure = error;
      return null;
    }
  });
  if (result !== null) {
    return result;
  }
  signal?.throwIfAborted();
  throw new StatusTimeoutError(hash, status, last, failure);
}

/** The first proof that can vouch for a status. The gateway lacks that of a status which its node has skipped. */
async function findProof(gateway: Gateway, hash: Hash, wanted: Status, claimed: TransactionStatus['status']) {
  for (const status of statuses.filter((one) => includes(one, wanted) && includes(claimed, one))) {
    const proof = await gateway.find<Proof>(`transactions/${hash}/proof?rung=${status}`);
    if (proof === null) {
      continue;
    }

    // A proof of another status than the one asked for is a lie, which its check will name.
    const shown = readWithoutTrust(proof).rungs.map((rung) => rung.status);
    if (!shown.includes(status) || findVouching(proof, shown, wanted) !== undefined) {
      return proof;
    }
  }
  return null;
}

/**
 * The highest of a proof's statuses that gives its receipt the wanted one. Two do not by themselves: a flashblock's
 * certificate says nothing of the sealed block, and L1 takes a checkpoint on its proposer's word until it is refuted.
 */
function findVouching(proof: Proof, shown: string[], wanted: Status): Status | undefined {
  const isAttested = shown.includes('attested')
    && proof.rungs.every((rung) => rung.status !== 'attested' || rung.header === undefined);
  const weak: Status[] = !isAttested ? ['attested', 'checkpointed']
    : wanted === 'committed' || wanted === 'locked' ? ['checkpointed']
    : [];
  return statuses.findLast((one) => shown.includes(one) && includes(one, wanted) && !weak.includes(one));
}

function readWithoutTrust(proof: Proof): Verdict {
  try {
    return verify(proof);
  } catch (cause) {
    throw new VerificationError(`The gateway's answer is no proof: ${(cause as Error).message}`, { cause });
  }
}

function receiptOf(proof: Proof, verdict: Verdict, hash: Hash, wanted: Status): VerifiedReceipt {
  const { transaction, isValid, succeeded, logs, sender, call, rungs } = verdict;
  const status = findVouching(proof, rungs.filter((rung) => rung.isValid).map((rung) => rung.status), wanted);
  if (!isValid || transaction !== hash.toLowerCase() || status === undefined || succeeded === null) {
    const fault = rungs.find((rung) => rung.fault !== null)?.detail
      ?? `it shows ${succeeded === null ? 'no receipt' : verdict.proven} for ${transaction}`;
    throw new VerificationError(`The gateway's proof that ${hash} is ${wanted} does not hold: ${fault}.`);
  }
  const [to, value, input] = [call?.to ?? null, call && BigInt(call.value), call?.input ?? null];
  return { hash, status, succeeded, logs, from: sender, to, value, input } as VerifiedReceipt;
}
