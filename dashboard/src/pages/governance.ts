import { html, nothing } from 'lit-html';
import { api } from '../api/client.js';
import type { Governance } from '../api/types.js';
import { duration, words } from '../format.js';
import { facts, hex, panel, table, type View } from '../view/parts.js';
import { proversPanel } from '../view/provers.js';
import { Resource, type Context, type Page } from './page.js';

const reloadEveryMs = 10_000;

/** These times can be years away, so they carry their year. */
const instant = (time: string): string => `${time.slice(0, 10)} ${time.slice(11, 19)} UTC`;

export function governancePage(context: Context): Page {
  const resource = new Resource((signal) => api.GET('/api/v1/governance', { signal }), context.refresh);
  const proving = new Resource((signal) => api.GET('/api/v1/proving', { signal }), context.refresh);
  const timer = setInterval(() => void Promise.all([resource.load(), proving.load()]), reloadEveryMs);
  return {
    title: 'Governance',
    dispose: () => {
      clearInterval(timer);
      resource.dispose();
      proving.dispose();
    },
    view: () => resource.show('governance', (governance) => html`<h1>Governance</h1>${governanceView(governance)}
      ${governance.governor === null ? nothing : proving.show('list of provers', proversPanel)}`),
  };
}

function governanceView(governance: Governance): View {
  const { governor, readAt, owner, guardian, pausedUntil, standby, council } = governance;
  if (governor === null || readAt === null) {
    return html`<p class="empty">This rollup's contracts are of version 1 or 2, and nobody can change them.</p>`;
  }
  const changes = governance.changes.map((change) => html`<tr class=${change.state === 'expired' ? 'is-lost' : ''}>
    <th scope="row">${hex(change.id)}</th><td>${words(change.state)}</td>
    <td class="num">${instant(change.readyAt)}</td><td>${change.description}</td></tr>`);
  const forks = governance.forks.map((fork) => html`<tr>
    <th scope="row">${fork.name}</th><td class="num">${instant(fork.time)}</td>
    <td>${fork.isKnown ? 'Known' : html`<span class="tone-bad">Unknown: this node stops at that time</span>`}</td>
  </tr>`);
  return html`
    <p class="lead">A change waits for the delay, so that users who disagree can withdraw before it takes effect.</p>
    ${pausedUntil === null
      ? nothing
      : html`<div class="notice warn" role="alert">
          The guardian${council ? ' or the council' : ''} has paused payouts until ${instant(pausedUntil)}.
        </div>`}
    ${facts(
      ['Owner', owner === null ? 'Nobody' : hex(owner)],
      ['Guardian', guardian === null ? 'Nobody' : hex(guardian)],
      ['Council', council ? hex(council) : 'Nobody'],
      ['Standby provers', standby ? hex(standby) : 'None'],
      ['Governor', hex(governor)],
      ['Delay', duration(governance.delayMs)],
      ['Forced withdrawal', duration(governance.exitMs)],
      ['As of', instant(readAt)],
    )}
    ${panel(
      'Scheduled changes',
      table('Scheduled changes', ['Id', 'State', 'Executable from', 'Change'], changes, 'No change is scheduled.'),
    )}
    ${panel('Forks', table('Forks', ['Name', 'Time', 'Rules'], forks, 'The L2 has the rules of its genesis.'))}`;
}
