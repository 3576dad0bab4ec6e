import { html } from 'lit-html';
import type { Books, Governance, Overview } from '../api/types.js';
import { count, ether, none } from '../format.js';
import { plain } from '../text.js';
import { facts, panel, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { copyable, list } from './parts.js';

/** A rollup's addresses, its alarms, and the balances of the keys that pay on L1. */
export function overviewPage({ api }: Context): Page {
  return {
    async load() {
      // The alarms are needed most when the rest cannot be read.
      const [overview, books, governance] = await Promise.all([
        api.get<Overview>('api/v1/overview'),
        api.get<Books>('api/v1/books?days=1').catch(() => null),
        api.get<Governance>('api/v1/governance').catch(() => null),
      ]);
      const owner = governance === null ? 'Not read yet'
        : governance.owner === null ? 'Nobody' : copyable(governance.owner, "the owner's address");
      const root = location.origin + api.base;
      const addresses = facts(
        ['Chain id', String(overview.network.chainId)],
        ['Owner', owner],
        [`Contract on L1 (chain ${overview.network.l1ChainId})`, copyable(overview.network.rollup, 'the contract')],
        ['Dashboard', html`<a href=${`${api.base}/`} target="_blank" rel="noopener">${root}/</a>`],
        ['JSON-RPC', copyable(`${root}/rpc`, 'the JSON-RPC URL')],
        ['WebSocket', copyable(`${root.replace('http', 'ws')}/ws`, 'the WebSocket URL')],
      );
      return html`${panel('Alarms', alarms(overview))}${panel('Balances on L1', balances(overview, books))}
        ${panel('Addresses', html`<div class="rows">${addresses}</div>`)}`;
    },
  };
}

function alarms({ health, publishers }: Overview): View {
  const rows: View[][] = [
    ...health.checks.filter(({ status }) => status !== 'ok').map(({ name, status, reason, remedy }): View[] => [
      html`<span class=${status === 'degraded' ? 'tone-warn' : 'tone-bad'}>${name}</span>`,
      plain(reason ?? status, 1000),
      plain(remedy ?? none, 1000),
    ]),
    ...publishers.flatMap((publisher) => publisher.alarms)
      .map(({ code, message }): View[] =>
        [html`<span class="tone-warn">${code}</span>`, plain(message, 1000), none]),
  ];
  return list('Alarms', ['Alarm', ['Cause', 'wrap'], ['Remedy', 'wrap']], rows, 'No alarm is raised.');
}

function balances({ publishers }: Overview, books: Books | null): View {
  const others = books?.keys.filter(({ role }) => role !== 'publisher');
  const rows: View[][] = [
    ...publishers.map(({ address, balance, runwayCheckpoints }): View[] =>
      ['publisher', ether(balance), count(runwayCheckpoints), copyable(address, "the publisher's address")]),
    ...others?.map(({ role, balance, address }): View[] =>
      [role, ether(balance), none, copyable(address, `the ${role}'s address`)]) ?? [['others', 'unknown', none, none]],
  ];
  return list('Balances', ['Key', 'Balance', 'Checkpoints left', 'Address'], rows, 'No balance has been read yet.');
}
