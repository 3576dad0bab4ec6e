import type { Hex } from 'viem';
import { frameReason } from '../chain/failure.js';
import { trace } from '../chain/gateway.js';
import { wordsOf } from '../text.js';
import type { Chain } from './chain.js';
import type { Transfer } from './transfers.js';

/**
 * Follows a first transaction that has no receipt. A wallet that speeds one up or cancels it uses its nonce again;
 * `advice` says what the user does then.
 */
export async function followUnmined(chain: Chain, transfer: Transfer, advice: string): Promise<Partial<Transfer>> {
  const { hash, origin } = transfer;
  const known = await chain.transaction(hash);
  if (known !== null) {
    const { from, nonce } = known;
    return { stage: 'sent', note: `Waiting for ${chain.name} to include it.`, origin: { from, nonce } };
  }
  const isReplaced = origin !== null
    && (await chain.ask((client) => client.getTransactionCount({ address: origin.from }))) > origin.nonce;
  return isReplaced
    ? { stage: 'replaced', note: `The wallet replaced this transaction on ${chain.name}. ${advice}` }
    : { stage: 'sent', note: `${chain.name} does not know this transaction now. If the wallet replaced it: ${advice}` };
}

/** Why a transaction failed on L2. */
export function failureOnL2(hash: Hex): Promise<string> {
  return trace(hash, true).then(frameReason, (error: unknown) => `the reason is unknown (${wordsOf(error)})`);
}
