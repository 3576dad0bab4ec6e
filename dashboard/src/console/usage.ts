import { html } from 'lit-html';
import { count, dayTime, ether } from '../format.js';
import { plain } from '../text.js';
import { bar, panel, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { field, form, list, pick } from './parts.js';

interface Counts {
  units: number;
  requests: number;
  refused: number;
  quota: number | null;
}

interface KeyUsage {
  id: string;
  day: Counts;
  month: Counts;
  connections: number;
  lastUsedAt: string | null;
}

interface Month extends Omit<Counts, 'quota'> {
  month: string;
  l1Transactions: number;
  l1CostWei: string;
}

const numbers = (...names: string[]) => names.map((name): [string, string] => [name, 'right']);

const quotaForms = [
  { name: 'keyless', title: 'Quota of JSON-RPC without a key', scope: 'operator' },
  { name: 'rollup', title: 'Quota of all JSON-RPC', scope: 'host' },
];

export function usagePage(context: Context): Page {
  const { api } = context;

  // The request replaces both limits, so the form begins with the present ones.
  const quotaForm = (name: string, { day, month }: KeyUsage) => form(context, [
    field('perDay', 'Units per day', 'Empty for no limit.', false, String(day.quota ?? '')),
    field('perMonth', 'Units per month', 'Empty for no limit.', false, String(month.quota ?? '')),
  ], 'Set quota', async (of) => {
    await api.send('PUT', `operator/v1/quotas/${name}`, pick(of, ['perDay', 'perMonth']));
    return 'The quota is set.';
  });
  return {
    async load() {
      const [keys, months, quotas] = await Promise.all([
        api.get<KeyUsage[]>('operator/v1/usage'),
        api.get<Month[]>('operator/v1/usage/months'),
        api.get<Record<string, KeyUsage>>('operator/v1/quotas'),
      ]);
      const bounded = Object.values(quotas).filter(({ day, month }) => (day.quota ?? month.quota) !== null);
      const byKey = list(
        'Usage by key',
        ['Key', ...numbers('Units today', 'Units this month', 'Requests', 'Rejected', 'Connections'), 'Last used'],
        [...bounded, ...keys].map(({ id, day, month, connections, lastUsedAt }) => [
          plain(id), units(day), units(month), ...[month.requests, month.refused, connections].map(count),
          dayTime(lastUsedAt),
        ]),
        'There is no key.',
      );
      const aside = html`<span class="quiet">Days and months are in UTC</span>`;
      return html`${panel('By key', byKey, { aside })}${panel('By month', byMonth(months))}
        ${quotaForms.filter(({ scope }) => context.may(scope))
          .map(({ name, title }) => panel(title, quotaForm(name, quotas[name]!)))}`;
    },
  };
}

function units({ units: used, quota }: Counts): View {
  const text = count(Math.round(used));
  return quota === null
    ? text
    : html`${bar(used / quota, 'Share of the quota', used >= quota ? 'bad' : 'fill')}${text} of ${count(quota)}`;
}

function byMonth(months: Month[]): View {
  return list(
    'Usage by month',
    ['Month', ...numbers('Units', 'Requests', 'Rejected', 'L1 transactions', 'L1 cost')],
    months.map((one) => [
      one.month, ...[Math.round(one.units), one.requests, one.refused, one.l1Transactions].map(count),
      ether(one.l1CostWei),
    ]),
    'Nothing is recorded yet.',
  );
}
