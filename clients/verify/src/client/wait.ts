import { verify, verifyOnL1, type Verdict } from '../verify.js';
import { DroppedError, GatewayError, StatusTimeoutError, VerificationError } from './errors.js';
import type { Gateway } from './gateway.js';
import { eventsOf, getStatus, includes, statuses } from './status.js';
import type { Anchor, Hash, Status, TransactionStatus, VerifiedReceipt } from './types.js';

export interface WaitParameters {
  hash: Hash;
  status: Status;
  /** In milliseconds. By default ten minutes, two hours for `checkpointed`, and seven days above it. */
  timeout?: number;
  signal?: AbortSignal;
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
  until(gateway, parameters, (transaction) => Promise.resolve(transaction));

export function waitForVerified(
  gateway: Gateway, anchor: Anchor, parameters: WaitParameters,
): Promise<VerifiedReceipt> {
  // A receipt is signed with its block.
  const wanted = includes(parameters.status, 'proposed') ? parameters.status : 'proposed';
  const { hash } = parameters;
  let unconfirmedSince: number | undefined;
  return until(gateway, { ...parameters, status: wanted }, async ({ status: claimed }) => {
    const candidates = statuses.filter((one) => includes(one, wanted) && includes(claimed, one));
    const found = await findProof(gateway, hash, candidates);
    if (found === null) {
      return null;
    }
    const verdict = await check(found.proof, anchor);
    const fault = verdict.rungs.find((rung) => rung.fault !== null);
    if (fault?.fault === 'not-on-l1' && Date.now() - (unconfirmedSince ??= Date.now()) < l1LagMs) {
      throw new GatewayError(`The gateway says ${fault.status}, but ${fault.detail}.`);
    }
    return receiptOf(verdict, hash, found.status);
  });
}

/** Waits until the gateway claims a status, and `finish` gives a result. It goes on while the gateway is away. */
async function until<T>(
  gateway: Gateway, { hash, status, timeout, signal }: WaitParameters,
  finish: (transaction: TransactionStatus) => Promise<T | null>,
): Promise<T> {
  if (!statuses.includes(status)) {
    throw new TypeError(`"${status}" is no status. These are: ${statuses.join(', ')}.`);
  }
  const deadline = AbortSignal.timeout(timeout ?? defaultTimeoutOf(status));
  let last: TransactionStatus | null = null;
  let failure: unknown;
  const result = await gateway.repeat(eventsOf(hash), AbortSignal.any([deadline, signal ?? deadline]), async () => {
    try {
      [last, failure] = [await getStatus(gateway, hash), undefined];
      if (last?.status === 'dropped') {
        throw new DroppedError(last);
      }

      // A quorum can attest a transaction before its block is sealed.
      const holds = last !== null && includes(last.status, status)
        && (status !== 'proposed' || last.blockNumber !== null);
      return holds ? await finish(last!) : null;
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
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

/** The first of some statuses whose proof the gateway has. It lacks that of a status which the node has skipped. */
async function findProof(gateway: Gateway, hash: Hash, candidates: Status[]) {
  for (const status of candidates) {
    const proof = await gateway.find<Proof>(`transactions/${hash}/proof?rung=${status}`);

    // The certificate of a flashblock has a header of its own, and does not vouch for the sealed block's receipt.
    if (proof !== null && !(status === 'attested' && proof.rungs?.at(-1)?.header !== undefined)) {
      return { status, proof };
    }
  }
  return null;
}

async function check(proof: Proof, { l1, rollup }: Anchor): Promise<Verdict> {
  let named: string;
  try {
    named = verify(proof).rollup;
  } catch (cause) {
    throw new VerificationError(`The gateway's answer is no proof: ${(cause as Error).message}`, { cause });
  }
  if (named !== rollup.toLowerCase()) {
    throw new VerificationError(`The gateway's proof is of the rollup ${named}, and not of ${rollup}.`);
  }
  return verifyOnL1(proof, l1, { rollup });
}

function receiptOf(verdict: Verdict, hash: Hash, wanted: Status): VerifiedReceipt {
  const { transaction, isValid, succeeded, logs, sender } = verdict;
  const status = verdict.proven as Status;
  const fault = verdict.rungs.find((rung) => rung.fault !== null)?.detail;
  if (!isValid || transaction !== hash.toLowerCase() || !includes(status, wanted) || succeeded === null) {
    const shown = `it shows ${succeeded === null ? 'no receipt' : status} for ${transaction}`;
    throw new VerificationError(`The gateway's proof that ${hash} is ${wanted} does not hold: ${fault ?? shown}.`);
  }
  return { hash, status, succeeded, logs: logs as VerifiedReceipt['logs'], from: sender as VerifiedReceipt['from'] };
}
