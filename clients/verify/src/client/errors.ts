import type { Hash, Status, TransactionStatus } from './types.js';

/** The gateway does not answer, or refuses. */
export class GatewayError extends Error {
  override readonly name = 'GatewayError';
}

/** The gateway has said something that L1 or the committee's signatures do not show. */
export class VerificationError extends Error {
  override readonly name = 'VerificationError';
}

/** Only the gateway says so, and the transaction can still run. Send a new one only with the same nonce. */
export class DroppedError extends Error {
  override readonly name = 'DroppedError';

  constructor(readonly transaction: TransactionStatus) {
    super(`The transaction ${transaction.hash} was dropped: ${transaction.dropped}. Reuse its nonce to pay again.`);
  }
}

/** The transaction has the status, but has paid nothing besides its fee. */
export class RevertedError extends Error {
  override readonly name = 'RevertedError';

  constructor(readonly hash: Hash, readonly status: Status) {
    super(`The transaction ${hash} is ${status}, but it has reverted.`);
  }
}

/** The transaction has the status, but a rollback of the chain can take it back. */
export class VetoError extends Error {
  override readonly name = 'VetoError';

  constructor(readonly hash: Hash, readonly status: Status) {
    super(`The transaction ${hash} is ${status}, but a prover has vetoed or disputes it, which can take it `
      + 'back. Wait for finalized, and do not pay again.');
  }
}

/** The transaction may still reach the status, so do not send the payment again under another nonce. */
export class StatusTimeoutError extends Error {
  override readonly name = 'StatusTimeoutError';

  /** `transaction` is the last that was heard of it. `cause` is the last failure, if the last read has failed. */
  constructor(hash: Hash, wanted: Status, readonly transaction: TransactionStatus | null, cause: unknown) {
    const why = cause instanceof Error ? cause.message
      : transaction?.broken.filter((promise) => !promise.hasRecovered).at(-1)?.reason.message ?? '';
    const status = transaction?.status ?? 'unknown';
    super(`The wait until ${hash} is ${wanted} has timed out, and it is ${status}. ${why}`.trim(), { cause });
  }
}

/** The transport has no proof for such a request. */
export class UncheckedReadError extends Error {
  override readonly name = 'UncheckedReadError';

  constructor(readonly method: string) {
    super(`${method} cannot be checked with these parameters. Only balances, nonces, code and storage of the newest `
      + 'attested block can. Give the option onUnchecked to trust the gateway for the rest.');
  }
}
