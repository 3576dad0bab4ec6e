import type { Gateway } from './gateway.js';
import type { BrokenPromise, Hash, Status, TransactionStatus } from './types.js';

export const statuses: readonly Status[] = [
  'pending', 'stored', 'ordered', 'preconfirmed', 'proposed', 'attested', 'committed', 'locked', 'checkpointed',
  'proven', 'finalized',
];

export interface WatchTransactionParameters {
  hash: Hash;
  onChange: (transaction: TransactionStatus) => void;
  /** Told of each read that fails. The watch goes on. */
  onError?: (error: Error) => void;
}

interface TransactionDocument {
  state: Status | 'dropped';
  position: { block: { number: number } | null } | null;
  receipt?: { status: string } | null;
  committed?: object;
  isUnderVeto?: true;
  dropped: { reason: string } | null;
  broken: Omit<BrokenPromise, 'hasRecovered'>[];
}

/** Callers without types can misspell a status, which must not count as a weaker one. */
export function known<T extends Status>(status: T): T {
  if (!statuses.includes(status)) {
    throw new TypeError(`"${status}" is no status. These are: ${statuses.join(', ')}.`);
  }
  return status;
}

/** Whether a status is another one or above it. */
export function includes(status: Status | 'dropped', wanted: Status): boolean {
  return status !== 'dropped' && statuses.indexOf(status) >= statuses.indexOf(wanted);
}

/** The events after which a transaction may have another status. Only the tips are sure to tell of proofs. */
export const eventsOf = (hash: Hash): string => `types=transaction,commit,tip&transaction=${hash}`;

export async function getStatus(gateway: Gateway, hash: Hash): Promise<TransactionStatus | null> {
  const document = await gateway.find<TransactionDocument>(`transactions/${hash}`);
  if (document === null) {
    return null;
  }
  const { state, position, receipt, committed, isUnderVeto = false, dropped } = document;
  const status = committed !== undefined && includes(state, 'proposed') && !includes(state, 'locked')
    ? 'committed'
    : state;
  const broken = document.broken.map(({ lost, reason: { code, message }, at }) =>
    ({ lost, reason: { code, message }, at, hasRecovered: includes(status, lost) }));
  return {
    hash,
    status,
    blockNumber: position?.block ? BigInt(position.block.number) : null,
    succeeded: receipt ? receipt.status === 'success' : null,
    isUnderVeto,
    dropped: dropped?.reason ?? null,
    isBroken: broken.some((promise) => !promise.hasRecovered),
    broken,
  };
}

/** A node that has lost its disk cannot report what it had promised, so the watch that has seen it does. */
function forgotten(told: TransactionStatus): TransactionStatus {
  const reason = { code: 'data-lost', message: 'The gateway no longer knows the transaction. Send it again.' };
  const broken = told.status !== 'dropped' && told.status !== 'pending'
    ? [...told.broken, { lost: told.status, reason, at: new Date().toISOString(), hasRecovered: false }]
    : told.broken;
  return {
    ...told,
    status: 'dropped',
    blockNumber: null,
    succeeded: null,
    dropped: told.dropped ?? reason.code,
    isBroken: broken.length > 0,
    broken: broken.map((promise) => ({ ...promise, hasRecovered: false })),
  };
}

const changeOf = (one: TransactionStatus | null): string =>
  `${one?.status} ${one?.blockNumber} ${one?.broken.length} ${one?.isUnderVeto}`;

export function watchTransaction(gateway: Gateway, parameters: WatchTransactionParameters): () => void {
  const { hash, onChange, onError } = parameters;
  let told: TransactionStatus | null = null;
  return gateway.watch(eventsOf(hash), async (signal) => {
    const now: TransactionStatus | null = await getStatus(gateway, hash) ?? (told && forgotten(told));
    if (now !== null && changeOf(now) !== changeOf(told) && !signal.aborted) {
      told = now;
      onChange(now);
    }
    return now?.status === 'finalized';
  }, onError);
}
