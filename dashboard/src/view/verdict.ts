import { html } from 'lit-html';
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

/** Whether the node does its job, or why not, and how fast it is. */
export function verdict({ health, transactionsPerSecond, rungTimes }: Model): View {
  const { word, tone } = verdicts[health.status];
  const { p50 } = rungTimes.preconfirmed;
  const speed = `${compact(transactionsPerSecond)} tx/s${
    p50 === null ? '' : `, preconfirmed in ${duration(p50)} (p50 of 10 min)`}.`;
  if (health.status === 'ok') {
    return html`<p class="verdict is-healthy"><strong class="tone-good">${word}.</strong> ${speed}</p>`;
  }
  const failed = (['unavailable', 'degraded'] as const)
    .flatMap((status) => health.checks.filter((check) => check.status === status));
  const more = failed.length > maxReasons ? `${failed.length - maxReasons} more` : 'All checks';
  return html`<div class=${`verdict notice ${tone}`} role="alert"><p class="untrusted"><strong>${word}.</strong>
    ${failed.slice(0, maxReasons).map(({ name, reason }) => `${name}: ${(reason ?? 'failed').replace(/\.$/, '')}. `)}
    <a href=${rooted('/health')}>${more}</a></p><p>${speed}</p></div>`;
}
