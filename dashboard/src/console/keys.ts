import { html, nothing } from 'lit-html';
import { count, dayTime, none } from '../format.js';
import { plain } from '../text.js';
import { panel, type View } from '../view/parts.js';
import type { Secret } from '../api/operator.js';
import type { Context, Page } from './page.js';
import { button, choice, field, form, list, maker, readField, secretOnce, warned, type Values } from './parts.js';

interface Key {
  id: string;
  scopes: string[];
  perSecond: number | null;
  perDay: number | null;
  perMonth: number | null;
  maxEther: number | null;
  expiresAt: string | null;
  madeBy: string | null;
}

/** What a key has made, directly or through other keys. */
interface Made {
  keys: string[];
  webhooks: string[];
}

interface Warned {
  warnings: string[];
}

const uses = {
  rpc: 'Application: JSON-RPC',
  'rpc debug': 'Application: JSON-RPC and traces',
  'operator-read': 'Observer: reads this console',
  operator: 'Administrator: manages this rollup',
};

const fields: View[] = [
  field('id', 'Name of the key', '', true),
  html`<label>Use<select name="scopes">
    ${Object.entries(uses).map(([scopes, label]) => html`<option value=${scopes}>${label}</option>`)}</select></label>`,
  field('perSecond', 'Units per second', 'Optional.'),
  field('perDay', 'Units per day', 'Optional.'),
  field('perMonth', 'Units per month', 'Optional.'),
  field('maxEther', 'Most ETH for validators', "What the key may spend of the host's ETH; 0 by default."),
];

const namesOf = ({ keys, webhooks }: Made) =>
  plain([...keys.map((id) => `the key ${id}`), ...webhooks.map((id) => `the webhook ${id}`)].join(', '), 1000);

export function keysPage(context: Context): Page {
  const { api } = context;
  return {
    async load() {
      const keys = await api.get<Key[]>('operator/v1/keys');
      const columns = ['Name', 'Made by', 'Scopes', 'Per second', 'Per day', 'Per month', 'Most ETH', 'Expires', ''];
      const changing: View[] = [
        choice('changed', 'Key', keys.map(({ id }) => id).filter((id) => id !== 'configured-operator')),
        choice('limit', 'Limit', ['perSecond', 'perDay', 'perMonth', 'maxEther', 'expiresAt']),
        field('value', 'New value', 'Empty for no limit. An empty maxEther is 0; write "no limit" for none.'),
      ];
      const rows = keys.map((key) => row(key, keys));
      const listed = list('API keys', columns, rows, 'There is no key.', keys.map(({ id }) => id));
      return html`${panel('API keys', listed)}${!context.may('operator') ? nothing : html`
        ${panel('New key', form(context, fields, 'Create key', create))}
        ${panel('Change a limit', form(context, changing, 'Change key', change))}`}`;
    },
  };

  function row({ id, scopes, perSecond, perDay, perMonth, maxEther, expiresAt, madeBy }: Key, all: Key[]): View[] {
    const canMake = scopes.includes('operator') || scopes.includes('webhooks');
    const rotate = async () => secretOnce(
      `The key ${plain(id)}`, (await api.send<Secret>('POST', `operator/v1/keys/${id}/rotate`)).secret);
    return [
      plain(id),
      madeBy === null ? none : maker(madeBy, all),
      scopes.includes('host') ? 'host' : scopes.join(', '),
      count(perSecond),
      count(perDay),
      count(perMonth),
      maxEther === null ? 'no limit' : String(maxEther),
      dayTime(expiresAt),
      id === 'configured-operator' || !context.may(scopes.includes('host') ? 'host' : 'operator') ? nothing : html`
        <div class="actions">
        ${button(context, 'New secret', rotate, `Replace the secret of ${plain(id)}? The old one stops working.`)}
        ${button(context, 'Revoke', () => revoke(id, true))}
        ${canMake ? button(context, 'Revoke alone', () => revoke(id, false)) : nothing}</div>`,
    ];
  }

  async function revoke(id: string, cascade: boolean): Promise<View> {
    const path = `operator/v1/keys/${encodeURIComponent(id)}`;
    const before = namesOf(await api.get<Made>(`${path}/made`));
    const fate = cascade ? 'This also ends what it has made' : 'What it has made goes on';
    if (!confirm(`Revoke the key ${plain(id)}?${before === '' ? '' : ` ${fate}: ${before}.`}`)) {
      return nothing;
    }
    const made = namesOf((await api.send<{ made: Made }>('DELETE', `${path}?cascade=${cascade}`)).made);
    const done = `The key ${plain(id)} is revoked`;
    if (made === '') {
      return `${done}.`;
    }
    return cascade ? `${done}, with ${made}.` : `${done}. These go on: ${made}.`;
  }

  async function change(of: Values): Promise<View> {
    const limit = of('limit')!;

    // As for a new key, an empty field never lets it spend the host's ETH.
    const typed = of('value');
    const unset = typed === undefined && limit === 'maxEther' ? 0 : null;
    const patch = { [limit]: typed === undefined || typed === 'no limit' ? unset : readField(limit, typed, limit) };
    const { warnings } = await api.send<Warned>('PATCH', `operator/v1/keys/${of('changed')}`, patch);
    return html`<p>The key ${of('changed')} is changed.</p>${warned(warnings)}`;
  }

  async function create(of: Values): Promise<View> {
    const { id, secret, warnings } = await api.send<Secret & Warned>('POST', 'operator/v1/keys', {
      ...Object.fromEntries(['id', 'perSecond', 'perDay', 'perMonth'].map((name) => [name, of(name)])),
      scopes: of('scopes')?.split(' '),
      maxEther: of('maxEther') ?? 0,
    });
    return html`${secretOnce(`The key ${id}`, secret)}${warned(warnings)}`;
  }
}
