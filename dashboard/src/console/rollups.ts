import { html, nothing } from 'lit-html';
import { ApiError } from '../api/client.js';
import { ether, none } from '../format.js';
import { plain } from '../text.js';
import { badge, facts, panel, type View } from '../view/parts.js';
import type { Rollup } from '../api/operator.js';
import type { Context, Page } from './page.js';
import { button, choice, copyable, field, form, list, notice, pick, warned, type Values } from './parts.js';

export function rollupsPage(context: Context): Page {
  const { api } = context;
  let backup: File | undefined;

  /** Why the host has refused to remove a rollup. */
  const refusals = new Map<string, string>();
  const adding: View[] = [
    field('name', 'Name', 'Its name on this host.', true),
    html`<label>Backup<input name="backup" type="file" required
      @change=${(event: Event) => (backup = (event.target as HTMLInputElement).files?.[0])} />
      <span class="note">To move a rollup, remove it at its host, and add the file here.</span></label>`,
  ];
  return {
    async load() {
      const rollups = await api.get<Rollup[]>('operator/v1/rollups');

      // The list is needed most when L1 is down.
      const payer = await api.get<{ address: string; balanceWei: string }>('operator/v1/payer').then(
        ({ address, balanceWei }) => html`<div class="rows">${facts(
          ['Address', copyable(address, 'the address')], ['Balance on L1', ether(balanceWei)])}</div>`,
        (error: Error) => notice('bad', error.message),
      );
      const columns: (string | [string, string])[] = ['Name', 'State', 'Role', 'Chain id', ['Notes', 'wrap'], ''];
      const names = choice('hosted', 'Rollup', rollups.map(({ name }) => name));
      const builder: View[] =
        [names, field('url', 'Engine API', 'Empty for no builder.'), field('secret', 'JWT secret')];
      const hosted =
        list('Rollups', columns, rollups.map(row), 'This host has no rollup yet.', rollups.map(({ name }) => name));
      return html`${panel('Hosted here', hosted)}
        ${panel('Payer', payer, { aside: html`<span class="quiet">Pays for new rollups and for stakes</span>` })}
        ${panel('Builder', form(context, builder, 'Set and restart', setBuilder))}
        ${panel('Add from a backup', form(context, adding, 'Add', add))}`;
    },
  };

  async function setBuilder(of: Values): Promise<View> {
    await api.send('PUT', `operator/v1/rollups/${of('hosted')}/builder`, pick(of, ['url', 'secret']));
    return `${of('hosted')} restarts ${of('url') === undefined ? 'without a' : 'with its'} builder.`;
  }

  async function add(of: Values): Promise<View> {
    const { name } = await api.send<Rollup>('PUT', `operator/v1/rollups/${encodeURIComponent(of('name')!)}`, backup);
    return `${name} is added.`;
  }

  async function remove(name: string, force: boolean): Promise<View> {
    refusals.delete(name);
    const file = await api.send<Blob>('DELETE', `operator/v1/rollups/${name}?force=${force}`).catch((error: Error) => {
      if (!force && error instanceof ApiError && error.status === 409) {
        refusals.set(name, error.message);
      }
      throw error;
    });
    const href = URL.createObjectURL(file);
    Object.assign(document.createElement('a'), { href, download: `${name}.tar.gz` }).click();
    return html`${name} is removed. <a href=${href} download=${`${name}.tar.gz`}>Its backup</a> holds its keys.`;
  }

  function removal(name: string): View {
    const refusal = refusals.get(name);
    return html`<div class="actions">
      ${button(context, 'Remove', () => remove(name, false), `Stop ${name} here, and download its backup?`)}
      ${refusal === undefined ? nothing
        : button(context, 'Remove anyway', () => remove(name, true), `${refusal}\n\nForce the removal?`)}</div>`;
  }

  function row({ name, state, role, chainId, progress, reason, warnings, validators }: Rollup): View[] {
    const cancel = async () => {
      await api.send('POST', `operator/v1/rollups/${name}/cancel`);
      return `The creation of ${name} is cancelled.`;
    };
    const question = `Abandon the creation of ${name}? What was paid is not returned.`;
    return [
      state === 'running' || state === 'stuck' ? html`<a href=${`#/rollups/${name}/overview`}>${name}</a>` : name,
      badge(state),
      role,
      String(chainId ?? none),
      html`${progress?.text}${reason === null ? nothing : html`<p class="tone-bad">${plain(reason, 1000)}</p>`}
        ${validators.map(({ address, text }) => html`<p><code>${address}</code>: ${text}</p>`)}
        ${warned(warnings)}`,
      state === 'creating' ? button(context, 'Cancel', cancel, question) : removal(name),
    ];
  }
}
