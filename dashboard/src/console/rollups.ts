import { html, nothing } from 'lit-html';
import { ether, none } from '../format.js';
import { plain } from '../text.js';
import { badge, facts, panel, type View } from '../view/parts.js';
import type { Rollup } from './api.js';
import type { Context, Page } from './page.js';
import { button, copyable, list, notice } from './parts.js';

export function rollupsPage(context: Context): Page {
  const { api } = context;
  return {
    async load() {
      const rollups = await api.get<Rollup[]>('operator/v1/rollups');

      // The list is needed most when L1 is down.
      const payer = await api.get<{ address: string; balanceWei: string }>('operator/v1/payer').then(
        ({ address, balanceWei }) => html`<div class="rows">${facts(
          ['Address', copyable(address, 'the address')], ['Balance on L1', ether(balanceWei)])}</div>`,
        (error: Error) => notice('bad', error.message),
      );
      const columns: (string | [string, string])[] = ['Name', 'State', 'Chain id', ['Notes', 'wrap'], ''];
      return html`${panel('Hosted here', list('Rollups', columns, rollups.map(row), 'This host has no rollup yet.'))}
        ${panel('Payer', payer, { aside: html`<span class="quiet">Pays for new rollups and for stakes</span>` })}`;
    },
  };

  function row({ name, state, chainId, progress, reason, warnings }: Rollup): View[] {
    const cancel = async () => {
      await api.send('POST', `operator/v1/rollups/${name}/cancel`);
      return `The creation of ${name} is cancelled.`;
    };
    const question = `Abandon the creation of ${name}? What was paid is not returned.`;
    return [
      state === 'running' || state === 'stuck' ? html`<a href=${`#/rollups/${name}/overview`}>${name}</a>` : name,
      badge(state),
      String(chainId ?? none),
      html`${progress?.text}${reason === null ? nothing : html`<p class="tone-bad">${plain(reason, 1000)}</p>`}
        ${warnings.map((warning) => html`<p class="tone-warn">${warning}</p>`)}`,
      state === 'creating' ? button(context, 'Cancel', cancel, question) : nothing,
    ];
  }
}
