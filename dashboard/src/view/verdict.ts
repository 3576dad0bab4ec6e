import { html, nothing } from 'lit-html';
import { compact, duration } from '../format.js';
import { rooted } from '../root.js';
import type { Model } from '../state/model.js';
import type { View } from './parts.js';

// More would push the page off a phone's first screen.
const maxReasons = 2;

export const verdicts = {
  ok: { word: 'Healthy', tone: 'good' },
  degraded: { word: 'Degraded', tone: 'warn' },
  unavailable: { word: 'Unavailable', tone: 'bad' },
} as const;

/** Whether the node does its job: how fast if it does, and otherwise why not. */
export function verdict({ health, transactionsPerSecond, rungTimes }: Model): View {
  const { word, tone } = verdicts[health.status];
  if (health.status === 'ok') {
    const { p50 } = rungTimes.preconfirmed;
    return html`<p class="verdict"><strong class="tone-good">${word}.</strong> ${compact(transactionsPerSecond)} tx/s${
      p50 === null ? nothing : `, preconfirmed in ${duration(p50)} (p50)`}.</p>`;
  }
  const failed = (['unavailable', 'degraded'] as const)
    .flatMap((status) => health.checks.filter((check) => check.status === status));
  const more = failed.length > maxReasons ? `${failed.length - maxReasons} more` : 'All checks';
  return html`<div class=${`verdict notice ${tone}`} role="alert"><p class="untrusted"><strong>${word}.</strong>
    ${failed.slice(0, maxReasons).map(({ name, reason }) => `${name}: ${(reason ?? 'failed').replace(/\.$/, '')}. `)}
    <a href=${rooted('/health')}>${more}</a></p></div>`;
}
