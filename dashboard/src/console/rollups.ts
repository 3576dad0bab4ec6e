import { html, nothing } from 'lit-html';
import { ApiError } from '../api/client.js';
import { dayTime, ether, none } from '../format.js';
import { plain } from '../text.js';
import { badge, facts, panel, type View } from '../view/parts.js';
import type { Rollup } from '../api/operator.js';
import type { Context, Page } from './page.js';
import { button, choice, copyable, field, form, list, notice, pick, save, warned, type Values } from './parts.js';

interface Removed {
  id: string;
  name: string;
  at: string;
}

export function rollupsPage(context: Context): Page {
  const { api } = context;
  let backup: File | undefined;

  /** Why the host has refused to stop or to remove a rollup, by the action and the rollup's name. */
  const refusals = new Map<string, string>();
  const adding: View[] = [
    field('name', 'Name', 'Its name on this host.', true),
    html`<label>Backup<input name="backup" type="file" required
      @change=${(event: Event) => (backup = (event.target as HTMLInputElement).files?.[0])} />
      <span class="note">To move a rollup, remove it at its host, and add the file here.</span></label>`,
  ];
  return {
    async load() {
      const [rollups, removed] =
        await Promise.all([api.get<Rollup[]>('operator/v1/rollups'), api.get<Removed[]>('operator/v1/removed')]);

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
      const former = list('Removed', ['Name', 'Removed', ''], removed.map(removedRow), '', removed.map(({ id }) => id));
      return html`${panel('Hosted here', hosted)}${removed.length === 0 ? nothing : panel('Removed', former)}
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

  /** Sends a stop or a removal, and remembers a refusal that force can override. */
  async function halt<T>(action: 'Stop' | 'Remove', name: string, force: boolean): Promise<T> {
    const [method, path] = action === 'Stop' ? ['POST', `${name}/stop`] as const : ['DELETE', name] as const;
    refusals.delete(`${action} ${name}`);
    return api.send<T>(method, `operator/v1/rollups/${path}?force=${force}`).catch((error: Error) => {
      if (!force && error instanceof ApiError && error.status === 409) {
        refusals.set(`${action} ${name}`, error.message);
      }
      throw error;
    });
  }

  async function stop(name: string, force: boolean): Promise<View> {
    const { effects } = await api.get<{ effects: string[] }>(`operator/v1/rollups/${name}/stop`);
    const refusal = force ? [refusals.get(`Stop ${name}`)] : [];
    if (!confirm([`Stop ${name}${force ? ' anyway' : ''}?`, ...refusal, ...effects].join('\n\n'))) {
      return nothing;
    }
    await halt('Stop', name, force);
    return `${name} is stopped.`;
  }

  async function start(name: string): Promise<View> {
    await api.send('POST', `operator/v1/rollups/${name}/start`);
    return `${name} is starting.`;
  }

  async function remove(name: string, force: boolean): Promise<View> {
    const file = await halt<Blob>('Remove', name, force).catch((error: Error) => {
      // The answer is missing, or was too long to be repeated.
      const mayBeDone = error instanceof ApiError && [0, 410].includes(error.status);
      throw mayBeDone ? new Error(`${error.message} If it is done, its backup is under Removed.`) : error;
    });
    return html`${name} is removed. Its backup ${save(file, `${name}.tar.gz`)} holds its keys.`;
  }

  function actions(name: string, isStopped: boolean): View {
    const refusal = refusals.get(`Remove ${name}`);
    const question = `Take ${name} off this host, and download its backup? It then runs nowhere until a host adds it.`;
    return html`<div class="actions">
      ${isStopped ? button(context, 'Start', () => start(name)) : button(context, 'Stop', () => stop(name, false))}
      ${!isStopped && refusals.has(`Stop ${name}`) ? button(context, 'Stop anyway', () => stop(name, true)) : nothing}
      ${button(context, 'Remove', () => remove(name, false), question)}
      ${refusal === undefined ? nothing
        : button(context, 'Remove anyway', () => remove(name, true), `${refusal}\n\nForce the removal?`)}</div>`;
  }

  function removedRow({ id, name, at }: Removed): View[] {
    const download = async () => {
      const link = save(await api.get<Blob>(`operator/v1/removed/${id}`), `${name}.tar.gz`);
      return html`${link} holds the keys of ${name}. Never add it while the rollup runs elsewhere.`;
    };
    return [name, dayTime(at), html`<div class="actions">${button(context, 'Download backup', download)}</div>`];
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
      html`${progress?.text}${reason === null ? nothing
        : html`<p class=${state === 'stopped' ? '' : 'tone-bad'}>${plain(reason, 1000)}</p>`}
        ${validators.map(({ address, text }) => html`<p><code>${address}</code>: ${text}</p>`)}
        ${warned(warnings)}`,
      state === 'creating' ? button(context, 'Cancel', cancel, question) : actions(name, state === 'stopped'),
    ];
  }
}
