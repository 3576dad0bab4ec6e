import { html } from 'lit-html';
import { api } from '../api/client.js';
import { Resource } from '../api/resource.js';
import type { BookedCheckpoint, BookedSums, Books } from '../api/types.js';
import { count, dayTime, duration, ether, words } from '../format.js';
import { addressLink, facts, panel, right, row, slotLink, table, type View } from '../view/parts.js';
import { Paged, type Context, type Page } from './page.js';

const reloadEveryMs = 10_000;

const margin = (wei: string): View =>
  wei.startsWith('-') ? html`<span class="tone-bad">−${ether(wei.slice(1))}</span>` : ether(wei);

const cells = (...values: View[]): View => html`${values.map((value) => html`<td class="right num">${value}</td>`)}`;

export function booksPage(context: Context): Page {
  const books: Resource<Books> = Resource.of(
    (signal) => api.GET('/api/v1/books', { signal }), onBooks, reloadEveryMs);
  const checkpoints = new Paged(
    (query, signal) => api.GET('/api/v1/books/checkpoints', { params: { query }, signal }), context.refresh,
    (one) => one.number);
  let shownThrough: string | null | undefined;
  return {
    title: 'Books',
    view: () => books.showPage('books', (value) => html`<h1>Books</h1>${booksView(value)}
      ${panel('Checkpoints', checkpoints.list('the checkpoints', checkpointsView))}`),
  };

  function onBooks(): void {
    context.refresh();
    if (books.value?.incomeThrough !== shownThrough) {
      shownThrough = books.value?.incomeThrough;
      checkpoints.stale(0);
    }
  }
}

function booksView({ total, days, keys, openedAt, incomeThrough }: Books): View {
  const keyRows = keys.map((key) => html`<tr><th scope="row">${words(key.role)}</th><td>${addressLink(key.address)}</td>
    ${cells(ether(key.balance), ether(key.dailyCost), duration(key.runwayMs))}</tr>`);
  const dayRows = days.map(({ date, sums }) =>
    html`<tr><th scope="row" class="num">${date}</th>${sumCells(sums)}</tr>`);
  const keyHead = ['Key', 'Address', ...['Balance', 'Cost per day', 'Runway'].map(right)];
  const dayHead = ['Day (UTC)', ...['Income', 'Cost', 'Margin', 'Publisher', 'Keeper', 'Prover'].map(right)];
  return html`
    <p class="lead">These are this installation's books. The operator that deployed the rollup earns its base fees,
      and repays members and provers from them. Each operator earns its own tips, and pays for its own keys on L1.
      Income waits for a proof, so it is booked later than its cost.</p>
    ${facts(
      ['Income', ether(total.income)],
      ['Of it tips', ether(total.tips)],
      ['Of it repayments', ether(total.repaid)],
      ['Cost', ether(total.cost)],
      ['Of it repaid to others', ether(total.others)],
      ['Margin', margin(total.margin)],
      ['Since', dayTime(openedAt)],
      ['Income through', dayTime(incomeThrough)],
    )}
    ${panel('Keys', table('Keys', keyHead, keyRows))}
    ${panel('Days', table('Days', dayHead, dayRows))}`;
}

function sumCells({ income, cost, margin: rest, publisher, keeper, prover }: BookedSums): View {
  return cells(ether(income), ether(cost), margin(rest), ether(publisher), ether(keeper), ether(prover));
}

function checkpointsView(checkpoints: readonly BookedCheckpoint[]): View {
  const rows = checkpoints.map((one) => row(one.number)`<tr><th scope="row" class="num">${count(one.number)}</th>
    ${cells(slotLink(one.slot), ether(one.income), ether(one.cost), margin(one.margin))}</tr>`);
  const head = ['Checkpoint', ...['Slot', 'Base fees', 'Cost of posting', 'Margin'].map(right)];
  return table('Finalized checkpoints', head, rows, 'No checkpoint is finalized yet.');
}
