import { html, nothing } from 'lit-html';
import type { Governance } from '../api/types.js';
import { dayTime, duration } from '../format.js';
import { rooted } from '../root.js';
import type { View } from '../view/parts.js';

/** What somebody should know before moving money: how long the way out is, and what may change meanwhile. */
export function outlook({ exitMs, pausedUntil, changes }: Governance): View {
  const [next] = changes.filter(({ state }) => state !== 'expired').map(({ readyAt }) => readyAt).sort();
  return html`<p class="lead">${exitMs === null ? nothing : html`A withdrawal takes up to ${duration(exitMs)} while
      proofs arrive, and less if all provers sign.`} ${next === undefined ? 'No change is scheduled.' : nothing}</p>
    ${next === undefined ? nothing : html`<p class="notice warn">The owner has
      <a href=${rooted('/governance')}>scheduled a change</a>, which can take effect from ${dayTime(next)}.</p>`}
    ${pausedUntil === null ? nothing
      : html`<p class="notice warn">Payouts are paused until ${dayTime(pausedUntil)}.</p>`}`;
}
