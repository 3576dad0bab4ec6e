import { html, nothing } from 'lit-html';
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
  /** Of requests without a key: units a day for each IP address. */
  perAddress?: number | null;
}

export interface Month extends Omit<Counts, 'quota'> {
  month: string;
  l1Transactions: number;
  l1CostWei: string;
  validatorsPaidWei: string;
  validatorsReturnedWei: string;
}

const numbers = (...names: string[]) => names.map((name): [string, string] => [name, 'right']);

const quotaForms = [
  { name: 'keyless', title: 'Quota of JSON-RPC without a key', scope: 'operator' },
  { name: 'rollup', title: 'Quota of all JSON-RPC', scope: 'host' },
];

export function usagePage(context: Context): Page {
  const { api } = context;

  // The request replaces all limits, so the form begins with the present ones.
  const quotaForm = (name: string, { day, month, perAddress }: KeyUsage) => form(context, [
    field('perDay', 'Units per day', 'Empty for no limit.', false, String(day.quota ?? '')),
    field('perMonth', 'Units per month', 'Empty for no limit.', false, String(month.quota ?? '')),
    name !== 'keyless' ? nothing : field(
      'perAddress', 'Daily units of each IP address', 'Optional. Each gets at most a tenth of the quota.', false,
      String(perAddress ?? '')),
  ], 'Set quota', async (of) => {
    await api.send('PUT', `operator/v1/quotas/${name}`, pick(of, ['perDay', 'perMonth', 'perAddress']));
    return 'The quota is set.';
  });
  return {
    async load() {
      const [keys, months, quotas] = await Promise.all([
        api.get<KeyUsage[]>('operator/v1/usage'),
        api.get<Month[]>('operator/v1/usage/months'),
        api.get<Record<string, KeyUsage>>('operator/v1/quotas'),
      ]);
      const bounded = Object.values(quotas)
        .filter(({ day, month, perAddress }) => (day.quota ?? month.quota ?? perAddress ?? null) !== null);
      const byKey = list(
        'Usage by key',
        ['Key', ...numbers('Units today', 'Units this month', 'Requests', 'Rejected', 'Connections'), 'Last used'],
        [...bounded, ...keys].map(({ id, day, month, connections, lastUsedAt }) => [
          plain(id), units(day), units(month), ...[month.requests, month.refused, connections].map(count),
          dayTime(lastUsedAt),
        ]),
        'There is no key.',
      );
      const byMonth = list('Usage by month', monthColumns, months.map(monthCells), 'Nothing is recorded yet.');
      const aside = html`<span class="quiet">Days and months are in UTC</span>`;
      return html`${panel('By key', byKey, { aside })}${panel('By month', byMonth)}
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

export const monthColumns = [
  'Month', ...numbers('Units', 'Requests', 'Rejected', 'L1 transactions', 'L1 cost', 'Stakes paid', 'Stakes returned'),
];

export function monthCells(one: Month): View[] {
  return [
    one.month, ...[Math.round(one.units), one.requests, one.refused, one.l1Transactions].map(count),
    ...[one.l1CostWei, one.validatorsPaidWei, one.validatorsReturnedWei].map(ether),
  ];
}
