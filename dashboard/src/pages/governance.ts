import { html, nothing } from 'lit-html';
import { api } from '../api/client.js';
import { Resource } from '../api/resource.js';
import type { Governance } from '../api/types.js';
import { dayTime, duration, words } from '../format.js';
import { facts, hex, panel, table, type View } from '../view/parts.js';
import { proversPanel } from '../view/provers.js';
import type { Context, Page } from './page.js';

const reloadEveryMs = 10_000;

export function governancePage(context: Context): Page {
  const resource = Resource.of((signal) => api.GET('/api/v1/governance', { signal }), context.refresh, reloadEveryMs);
  const proving = Resource.of((signal) => api.GET('/api/v1/proving', { signal }), context.refresh, reloadEveryMs);
  return {
    title: 'Governance',
    view: () => resource.showPage('governance', (governance) => html`<h1>Governance</h1>${governanceView(governance)}
      ${governance.governor === null ? nothing : proving.show('the provers', proversPanel)}`),
  };
}

function governanceView(governance: Governance): View {
  const { governor, readAt, owner, guardian, pausedUntil, standby, council } = governance;
  if (governor === null || readAt === null) {
    return html`<p class="empty">This rollup's contracts are of version 1 or 2, and nobody can change them.</p>`;
  }
  const changes = governance.changes.map((change) => html`<tr class=${change.state === 'expired' ? 'is-lost' : ''}>
    <th scope="row">${hex(change.id)}</th><td>${words(change.state)}</td>
    <td class="num">${dayTime(change.readyAt)}</td><td>${change.description}</td></tr>`);
  const forks = governance.forks.map((fork) => html`<tr>
    <th scope="row">${fork.name}</th><td class="num">${dayTime(fork.time)}</td>
    <td>${fork.isKnown ? 'Known' : html`<span class="tone-bad">Unknown: this node stops at that time</span>`}</td>
  </tr>`);
  return html`
    <p class="lead">A change waits for the delay, so that users who disagree can withdraw before it takes effect.</p>
    ${pausedUntil === null
      ? nothing
      : html`<div class="notice warn" role="alert">
          The guardian${council ? ' or the council' : ''} has paused payouts until ${dayTime(pausedUntil)}.
        </div>`}
    ${facts(
      ['Owner', owner === null ? 'Nobody' : hex(owner)],
      ['Guardian', guardian === null ? 'Nobody' : hex(guardian)],
      ['Council', council ? hex(council) : 'Nobody'],
      ['Standby provers', standby ? hex(standby) : 'None'],
      ['Governor', hex(governor)],
      ['Delay', duration(governance.delayMs)],
      ['Forced withdrawal', duration(governance.exitMs)],
      ['As of', dayTime(readAt)],
    )}
    ${panel(
      'Scheduled changes',
      table('Scheduled changes', ['Id', 'State', 'Executable from', 'Change'], changes, 'No change is scheduled.'),
    )}
    ${panel('Forks', table('Forks', ['Name', 'Time', 'Rules'], forks, 'The L2 has the rules of its genesis.'))}`;
}
