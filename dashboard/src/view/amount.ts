import { html } from 'lit-html';
import { exactEther } from '../text.js';
import type { View } from './parts.js';

/** ETH with all its digits, for a list of facts. A long amount takes a whole row, so that it is not split. */
export function etherFact(wei: bigint | string): View {
  const text = exactEther(wei);
  return html`<span class=${text.length > 16 ? 'long' : ''}>${text}</span>`;
}
