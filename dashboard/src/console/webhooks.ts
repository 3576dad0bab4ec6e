import { html, nothing } from 'lit-html';
import { count, dayTime, none } from '../format.js';
import { plain } from '../text.js';
import { facts, inOrder, panel, row, type View } from '../view/parts.js';
import type { Secret } from '../api/operator.js';
import type { Context, Page } from './page.js';
import { button, field, form, list, maker, notice, secretOnce, type Values } from './parts.js';

interface Webhook {
  id: string;
  url: string;
  types: string[];
  owner: string | null;
  delivered: number;
  failed: number;
  pending: number;
  disabled: string | null;
  lastFailure: string | null;
}

interface Delivery {
  at: string;
  eventId: string;
  event: string;
  status: number | null;
  attempts: number;
  delivered: boolean;
  failure: string | null;
}

const fields: View[] = [
  field('id', 'Name of the webhook', '', true),
  field('url', 'URL', '', true),
  field('types', 'Events', 'Such as checkpoint, broken. By default all but transactions and commits.'),
];

export function webhooksPage(context: Context): Page {
  const { api } = context;
  const mayChange = () => context.may('operator', 'webhooks');
  return {
    async load() {
      const hooks = await api.get<Webhook[]>('operator/v1/webhooks');
      const keys =
        context.may('operator', 'operator-read') ? await api.get<{ id: string }[]>('operator/v1/keys') : null;
      const views = await Promise.all(hooks.map((hook, index) => hookView(hook, index, keys)));
      return html`${hooks.length === 0 ? html`<p class="empty">There is no webhook.</p>` : inOrder(views)}
        ${mayChange() ? panel('New webhook', form(context, fields, 'Create webhook', create)) : nothing}`;
    },
  };

  async function hookView(hook: Webhook, index: number, keys: { id: string }[] | null): Promise<View> {
    const path = `operator/v1/webhooks/${encodeURIComponent(hook.id)}`;
    const name = plain(hook.id);
    const deliveries = await api.find<Delivery[]>(`${path}/deliveries`);
    const enable = () => api.send('POST', `${path}/enable`).then(() => `The webhook ${name} is enabled.`);
    const remove = () => api.send('DELETE', path).then(() => `The webhook ${name} is deleted.`);
    const aside = !mayChange() ? nothing : html`<div class="actions">
      ${hook.disabled === null ? nothing : button(context, 'Enable', enable)}
      ${hook.owner === null ? nothing : button(context, 'Delete', remove, `Delete the webhook ${name}?`)}</div>`;
    const warning = hook.disabled === null ? nothing : notice('bad', `It is disabled: ${hook.disabled}`);
    const shown = panel(name, html`${warning}
      <p class="copyable"><code>${plain(hook.url, 2048)}</code></p>
      ${facts(
        ['Events', hook.types.join(', ') || 'all but transactions and commits'],
        ['Made by', hook.owner === null ? 'the configuration' : maker(hook.owner, keys)],
        ['Delivered', count(hook.delivered)],
        ['Failed', count(hook.failed)],
        ['Pending', count(hook.pending)],
        ['Last failure', hook.lastFailure === null ? null : plain(hook.lastFailure)],
      )}
      ${deliveries === null ? nothing : deliveriesView(name, deliveries)}`, { aside, id: `webhook-${index}` });
    return row(hook.id)`${shown}`;
  }

  async function create(of: Values): Promise<View> {
    const body = { id: of('id'), url: of('url'), types: of('types')?.split(/[\s,]+/) };
    const { id, secret } = await api.send<Secret>('POST', 'operator/v1/webhooks', body);
    return secretOnce(`The signing secret of ${id}`, secret);
  }
}

function deliveriesView(name: string, deliveries: Delivery[]): View {
  const rows = deliveries.map(({ at, event, eventId, status, attempts, delivered, failure }) => [
    dayTime(at),
    html`${event} <span class="quiet">${eventId}</span>`,
    String(status ?? none),
    count(attempts),
    html`<span class=${delivered ? 'tone-good' : 'tone-bad'}>${delivered ? 'delivered' : plain(failure ?? '')}</span>`,
  ]);
  return list(
    `Deliveries of ${name}`, ['Time', 'Event', 'Status', 'Attempts', ['Result', 'wrap']], rows, 'No delivery yet.');
}
