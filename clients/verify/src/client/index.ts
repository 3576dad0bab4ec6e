import type { Abi, Client, ContractEventName } from 'viem';
import { watchEvents, type WatchEventsParameters } from './events.js';
import { Gateway } from './gateway.js';
import { getStatus, watchTransaction, type WatchTransactionParameters } from './status.js';
import { waitForStatus, waitForVerified, type WaitParameters } from './wait.js';
import type { Anchor, Hash, TransactionStatus, VerifiedReceipt } from './types.js';

export { L1Error } from '../l1.js';
export * from './errors.js';
export { verified, type VerifiedOptions } from './transport.js';
export type * from './types.js';
export type { WaitParameters, WatchEventsParameters, WatchTransactionParameters };

/** Only actions that verify need `l1` and `rollup`. */
export interface PreconfOptions extends Partial<Anchor> {
  /** The gateway. By default it follows from the URL of the client's transport. */
  url?: string;
}

/** Adds the statuses of Preconf Cloud to a client of viem: `client.extend(preconfActions({ l1, rollup }))`. */
export function preconfActions({ url, l1, rollup }: PreconfOptions = {}) {
  return (client: Client) => {
    const gateway = new Gateway(url ?? client.transport['url'] as string | undefined);

    function wait(parameters: WaitParameters & { verify: true }): Promise<VerifiedReceipt>;
    function wait(parameters: WaitParameters & { verify?: false }): Promise<TransactionStatus>;
    async function wait(parameters: WaitParameters & { verify?: boolean }) {
      if (parameters.verify !== true) {
        return waitForStatus(gateway, parameters);
      }
      if (l1 === undefined || rollup === undefined) {
        throw new TypeError('To verify, give preconfActions the options l1 and rollup from a source that you trust.');
      }
      return waitForVerified(gateway, { l1, rollup }, parameters);
    }

    return {
      /** Null for a transaction that the gateway does not know. */
      getStatus: ({ hash }: { hash: Hash }) => getStatus(gateway, hash),
      /** Waits until a status holds. With `verify`, its proof must hold too, and the result is the proven receipt. */
      waitForStatus: wait,
      /** The receipt as a quorum has locked it, or as another `status` proves it. */
      getVerifiedReceipt: (parameters: Partial<WaitParameters> & { hash: Hash }) =>
        wait({ ...parameters, status: parameters.status ?? 'locked', verify: true }),
      /** Reports each change until the transaction is finalized, or the returned function is called. */
      watchTransaction: (parameters: WatchTransactionParameters) => watchTransaction(gateway, parameters),
      /** Reports a contract's events once they have a status, and those that are taken back. */
      watchEvents: <const abi extends Abi, name extends ContractEventName<abi> | undefined = undefined>(
        parameters: WatchEventsParameters<abi, name>) => watchEvents(client, gateway, parameters),
    };
  };
}
