import { html, nothing } from 'lit-html';
import { ApiError } from '../api/client.js';
import { panel } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { button, list, notice, save } from './parts.js';
import { monthCells, monthColumns, type Month } from './usage.js';

/** The host's usage export, which has stopped and removed rollups too. */
export function costsPage(context: Context): Page {
  const { api } = context;
  const download = async () => {
    const text = await api.get<string>('operator/v1/usage?format=csv');
    return html`The export is saved as ${save(new Blob([text], { type: 'text/csv' }), 'usage.csv')}.`;
  };
  return {
    async load() {
      let gap: string | undefined;
      const read = (query: string) => api.get<(Month & { rollup: string })[]>(`operator/v1/usage${query}`);
      const months = await read('').catch((error: unknown) => {
        if (!(error instanceof ApiError && error.status === 503)) {
          throw error;
        }
        gap = error.message.split('. ')[0];
        return read('?partial=true');
      });
      const rows = months.map((month) => [month.rollup, ...monthCells(month)]);
      return html`${gap === undefined ? nothing : notice('warn', `${gap}, and is left out.`)}
        ${panel('By rollup and month', list('Costs', ['Rollup', ...monthColumns], rows, 'Nothing is recorded yet.'),
    { aside: button(context, 'Download CSV', download) })}`;
    },
  };
}
