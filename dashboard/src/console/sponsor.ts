import { html, nothing } from 'lit-html';
import { readAddress } from '../chain/address.js';
import { ether } from '../format.js';
import { plain } from '../text.js';
import { panel, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { choice, copyable, field, form, list, notice, type Values } from './parts.js';

interface Budget {
  id: string;
  budgetWei: string;
  spentWei: string;
  reservedWei: string;
  contracts: string[];
}

interface Sponsor {
  account: string | null;
  balanceWei: string;
  keys: Budget[];
}

const row = ({ id, budgetWei, spentWei, reservedWei, contracts }: Budget): View[] => [
  plain(id), ether(budgetWei), ether(spentWei), ether(reservedWei),
  html`${contracts.map((address) => html`<div>${copyable(address, 'the address')}</div>`)}`,
];

export function sponsorPage(context: Context): Page {
  const { api } = context;
  return {
    async load() {
      const { account, balanceWei, keys } = await api.get<Sponsor>('operator/v1/sponsor');
      const known = await api.get<{ id: string }[]>('operator/v1/keys');
      const fields: View[] = [
        choice('id', 'Key', known.map(({ id }) => id).filter((id) => id !== 'configured-operator')),
        field('budgetEther', 'Budget in ETH', 'In all, with what is spent. 0 stops the key.', true),
        field('contracts', 'Contracts', 'The addresses that its users may call. Empty keeps the present ones.'),
      ];
      const set = async (of: Values): Promise<View> => {
        const id = of('id')!;
        const contracts = of('contracts')?.split(/[\s,;]+/).filter((text) => text !== '')
          .map((text) => readAddress(text, 'Contracts')) ?? keys.find((key) => key.id === id)?.contracts ?? [];
        await api.send('PUT', `operator/v1/sponsor/${id}`, { budgetEther: of('budgetEther'), contracts });
        return `The budget of ${plain(id)} is set.`;
      };
      const columns = ['Key', 'Budget', 'Spent', 'Reserved', 'Contracts'];
      return html`${account === null ? nothing : panel('Sponsor', html`
        ${balanceWei === '0' ? notice('warn', 'Send ETH to this account on the rollup.') : nothing}
        <p>${copyable(account, 'the account')}</p><p>It has ${ether(balanceWei)}, and pays for all keys.</p>`)}
        ${panel('Budgets', list('Budgets', columns, keys.map(row), 'No key pays for gas.', keys.map(({ id }) => id)))}
        ${context.may('operator') ? panel('Set a budget', form(context, fields, 'Set budget', set)) : nothing}`;
    },
  };
}
