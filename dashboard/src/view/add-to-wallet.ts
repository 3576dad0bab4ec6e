import { html, nothing } from 'lit-html';
import type { Network } from '../api/types.js';
import { addRollup, findWallet, rpcUrl } from '../wallet.js';
import type { View } from './parts.js';

/** A button that adds the rollup to the browser's wallet, with the outcome below it. */
export function addToWallet(refresh: () => void): (network: Network) => View {
  let outcome: string | null = null;

  async function add(network: Network): Promise<void> {
    const wallet = findWallet();
    const byHand = `Add it by hand: chain id ${network.chainId}, currency ETH, RPC URL ${rpcUrl(network)}`;
    outcome = wallet === undefined ? `This browser has no wallet. ${byHand}` : await addRollup(wallet, network).then(
      () => `The wallet has ${network.name}.`,
      (error: Error) => `${error.message} ${byHand}`,
    );
    refresh();
  }

  return (network) => html`<div class="add-to-wallet">
    <button type="button" class="button" @click=${() => void add(network)}>Add to wallet</button>
    ${outcome === null ? nothing : html`<p class="note" role="status">${outcome}</p>`}</div>`;
}
