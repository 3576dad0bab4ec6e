import { html, nothing } from 'lit-html';
import type { Proving } from '../api/types.js';
import { count, ether } from '../format.js';
import { blockLink, hex, panel, right, table, txLink, type View } from './parts.js';

type Prover = Proving['roster'][number];

export function proversPanel({ roster, threshold, secondThreshold }: Proving): View {
  const rows = roster.map((prover) => html`<tr>
    <th scope="row">${hex(prover.address)}</th>
    <td>${prover.implementation === 'first' ? 'Preconf Cloud' : (prover.report?.program ?? 'preconf-prover')}</td>
    <td class="num right">${count(prover.endorsed)}</td>
    <td class="num right">${count(prover.report?.verified)}</td>
    <td class="num right">${ether(prover.balance)}</td></tr>`);
  const head = ['Prover', 'Implementation', right('Endorsed checkpoint'), right('Verified block'), right('Balance')];
  const second = secondThreshold === 0 ? '' : `, with ${secondThreshold} on the second implementation`;
  return html`${roster.map(disputeOf)}
    ${panel('Provers', table('Provers', head, rows), { aside: `A proof needs ${threshold}${second}.` })}`;
}

function disputeOf({ address, objected, report }: Prover): View {
  const found = report?.disagreement;
  if (found) {
    return html`<div class="notice warn" role="alert">
      Prover ${hex(address)} disagrees with block ${blockLink(found.block)}
      ${found.transaction === null ? nothing : html`in transaction ${txLink(found.transaction)}`} on ${found.field}.
    </div>`;
  }
  return objected === null
    ? nothing
    : html`<div class="notice warn" role="alert">Prover ${hex(address)} objects to checkpoint ${objected}.</div>`;
}
