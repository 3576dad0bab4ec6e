import { html } from 'lit-html';
import type { components } from '../api/schema.js';
import { count, ether, none } from '../format.js';
import { plain } from '../text.js';
import { facts, panel, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { copyable, list } from './parts.js';

type Overview = components['schemas']['Overview'];

/** A rollup's addresses, its alarms, and the balances of the keys that pay on L1. */
export function overviewPage({ api }: Context): Page {
  return {
    async load() {
      const [overview, metrics] =
        await Promise.all([api.get<Overview>('api/v1/overview'), api.find<string>('metrics')]);
      const root = location.origin + api.base;
      const addresses = facts(
        ['Chain id', String(overview.network.chainId)],
        ['Dashboard', html`<a href=${`${api.base}/`} target="_blank" rel="noopener">${root}/</a>`],
        ['JSON-RPC', copyable(`${root}/rpc`, 'the JSON-RPC URL')],
        ['WebSocket', copyable(`${root.replace('http', 'ws')}/ws`, 'the WebSocket URL')],
      );
      return html`${panel('Alarms', alarms(overview))}${panel('Balances on L1', balances(overview, metrics ?? ''))}
        ${panel('Endpoints', html`<div class="rows">${addresses}</div>`)}`;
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

function balances({ publishers }: Overview, metrics: string): View {
  // Only the metrics have the other keys, and only in a process that holds them.
  const others = [...metrics.matchAll(/^preconf_key_balance\w*\{[^}]*role="(keeper|prover)"[^}]*\} (\S+)/gm)];
  const rows: View[][] = [
    ...publishers.map(({ address, balance, runwayCheckpoints }): View[] =>
      ['publisher', ether(balance), count(runwayCheckpoints), copyable(address, "the publisher's address")]),
    ...others.map(([, role, amount]) => [role!, ether(String(Number(amount) * 1e18)), none, none]),
  ];
  return list('Balances', ['Key', 'Balance', 'Checkpoints left', 'Address'], rows, 'No balance has been read yet.');
}
