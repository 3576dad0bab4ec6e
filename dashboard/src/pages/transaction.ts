import { html, nothing } from 'lit-html';
import { api } from '../api/client.js';
import { Resource } from '../api/resource.js';
import { rungs, type Rung, type StreamEvent, type Transaction, type Withdrawals } from '../api/types.js';
import type { Execution } from '../explorer/execution.js';
import { count, dayTime, ether, plural, words } from '../format.js';
import { etherFact } from '../view/amount.js';
import { ladder } from '../view/ladder.js';
import { addressLink, badge, chunkLink, facts, hex, panel, reasonText, txLink, type View } from '../view/parts.js';
import { Deferred } from './deferred.js';
import type { Context, Page } from './page.js';
import { rooted } from '../root.js';

export function transactionPage(context: Context, hash: string): Page {
  const resource = Resource.of((signal) => api.GET('/api/v1/transactions/{hash}', { params: { path: { hash } }, signal }), context.refresh);
  const withdrawals = Resource.of((signal) => api.GET('/api/v1/transactions/{hash}/withdrawals', { params: { path: { hash } }, signal }), context.refresh);
  let shownPlace: string | undefined;
  const execution = new Deferred(async () => {
    const { Execution } = await import('../explorer/execution.js');
    return () => new Execution(hash as `0x${string}`, context.refresh);
  }, context.refresh);
  return {
    title: `Transaction ${hash.slice(0, 10)}`,
    event: (event) => {
      // What happens on L1 has no event of the transaction.
      if (event.event === 'heartbeat' && withdrawals.value?.withdrawals.some(({ step }) => step !== 'paid') === true) {
        withdrawals.stale(2000);
      }
      if (mayChange(resource.value, event)) {
        resource.stale(event.event === 'heartbeat' ? 1000 : 200);
      }
    },
    dispose: () => execution.dispose(),
    view: () => resource.showPage('transaction', (transaction) => {
      const { position, receipt } = transaction;
      const place = [position?.slot, position?.chunk, position?.index, receipt?.status, receipt?.gasUsed].join();
      if (place !== (shownPlace ??= place)) {
        shownPlace = place;
        withdrawals.stale(0);
      }
      execution.value?.follow(receipt === null ? null : { place, hasFailed: receipt.status !== 'success' });
      return transactionView(context, transaction, withdrawals, execution);
    }),
  };
}

/** The stream is shared with other tabs, so it has no events of single transactions. These stand in for them. */
function mayChange(transaction: Transaction | null, { event, data }: StreamEvent): boolean {
  const position = transaction?.position;
  if (transaction === null || position == null) {
    return event === 'heartbeat' || (event === 'flashblock' && transaction?.dropped === null);
  }
  switch (event) {
    case 'chunk': return data.slot === position.slot && data.index === position.chunk;
    case 'checkpoint': case 'flashblock-withdrawn': return data.slot === position.slot;
    case 'commit': return transaction.committed === undefined;
    case 'tip': return data.to.number >= (position.block?.number ?? 0) && rungs.indexOf(data.tip) > rungs.indexOf(transaction.state as Rung);
    case 'broken': return data.transaction === transaction.hash;
    default: return event === 'reorg';
  }
}

/** The strongest proof, with the name that the gateway gives its file. */
function strongestProof({ hash, rungs: reached, committed }: Transaction): { href: string; file: string } | null {
  const best = reached.findLast(({ proof }) => proof !== null);
  const isCommit = committed?.proof !== undefined && rungs.indexOf(best?.rung ?? 'pending') < rungs.indexOf('locked');
  const [status, proof] = isCommit ? ['committed', committed.proof] : [best?.rung, best?.proof];
  return proof == null ? null : { href: rooted(proof.href), file: `${hash.slice(0, 12)}-${status}.proof.json` };
}

function transactionView(
  context: Context, transaction: Transaction, withdrawals: Resource<Withdrawals>, execution: Deferred<Execution>,
): View {
  const { position, receipt, from, to, value, nonce, type, gasLimit } = transaction;
  const strongest = strongestProof(transaction);
  const onward = html`<a href=${rooted(`/bridge?withdrawal=${transaction.hash}`)}>Continue on the bridge</a>`;
  return html`<div class="title"><h1>Transaction</h1><span aria-live="polite">${badge(transaction.state)}</span>${receipt?.status === 'reverted' ? html`<span class="tone-warn">Reverted</span>` : nothing}</div>
    <p class="full-hash">${hex(transaction.hash, { full: true })}</p>
    ${transaction.dropped === null ? nothing : html`<div class="notice bad" role="alert"><strong>Dropped</strong> at ${dayTime(transaction.dropped.at)}: ${transaction.dropped.reason.split(/\b(0x[0-9a-f]{64})\b/).map((part, index) => (index % 2 === 0 ? part : txLink(part)))}</div>`}
    ${transaction.waiting
      ? html`<div class="notice warn" role="status"><strong>Waiting.</strong> ${transaction.waiting.message}</div>`
      : nothing}
    ${transaction.broken.map((promise) => html`<div class="notice bad" role="alert"><p><strong>A promise did not hold.</strong> It was ${promise.lost} and went back to ${promise.now} at ${dayTime(promise.at)}.</p><p>${reasonText(promise.reason)}</p>${promise.reason.evidence == null ? nothing : html`<p>Evidence: ${words(promise.reason.evidence.offence)} by ${addressLink(promise.reason.evidence.offender)} ${hex(promise.reason.evidence.encoded)}</p>`}${promise.reason.certificate === undefined ? nothing : html`<p>Certificate: ${hex(promise.reason.certificate)}</p>`}</div>`)}
    ${execution.value?.summary() ?? nothing}
    <div class="grid-tx">
      ${panel('Ladder', ladder(transaction, context.model.network, context.now()), { aside: strongest === null ? nothing : html`<a class="button" href=${strongest.href} download>Download strongest proof</a>` })}
      <div class="stack">
        ${transaction.committed === undefined ? nothing : commitView(transaction.committed)}
        ${from === null || value === null || nonce === null || type === null || gasLimit === null ? nothing : panel(
          'Details', facts(['From', addressLink(from)], ['To', to === null ? 'creates a contract' : addressLink(to)],
          ['Value', etherFact(value)], ['Nonce', count(nonce)], ['Type', typeName(type)],
          ['Gas limit', count(gasLimit)],
          position === null ? null : ['Position', html`chunk ${chunkLink(position.slot, position.chunk)}${position.flashblock === null ? nothing : html`, flashblock <span class="num">${position.flashblock}</span>`}${position.index === null ? nothing : html`, index <span class="num">${position.index}</span>`}`]))}
        ${receipt === null ? nothing : panel('Receipt', facts(['Status', html`<span class=${`tone-${receipt.status === 'success' ? 'good' : 'warn'}`}>${words(receipt.status)}</span>`], ['Gas used', count(receipt.gasUsed)], ['Gas price', ether(receipt.effectiveGasPrice)], ['Fee', etherFact(BigInt(receipt.effectiveGasPrice) * BigInt(receipt.gasUsed))], ['Logs', plural(receipt.logs, 'log')], receipt.contractAddress === null ? null : ['Contract', addressLink(receipt.contractAddress)]))}
        ${withdrawals.value === null && withdrawals.error !== null && receipt !== null && withdrawals.status !== 404
          ? withdrawals.show('whether it withdraws funds', () => nothing) : nothing}
        ${(withdrawals.value?.withdrawals ?? []).map((withdrawal) => panel('Withdrawal', html`${withdrawals.mark()}${withdrawalFacts(withdrawal, execution)}`,
          { aside: withdrawal.step === 'paid' ? nothing : onward }))}
        ${transaction.l1Cost === null ? nothing : panel('Share of L1 cost', facts(['Gas', count(Math.round(transaction.l1Cost.gas))], ['Blob gas', count(Math.round(transaction.l1Cost.blobGas))], ['Cost', ether(transaction.l1Cost.wei)]))}
        ${strongest === null ? nothing : panel('Check it yourself', html`<p class="prose">Each proof is a document that needs no trust in this gateway. The verifier checks it against the L1 of PRECONF_L1.</p><pre class="code"><code>cloud verify ${strongest.file}</code></pre>`)}
      </div>
    </div>
    ${execution.show((loaded) => loaded.details())}`;
}

function withdrawalFacts(withdrawal: Withdrawals['withdrawals'][number], execution: Deferred<Execution>): View {
  const { target, value, payment, step, next } = withdrawal;
  const amount = payment?.l2Token == null ? etherFact(value)
    : execution.value?.tokenAmount(payment.l2Token, payment.amount) ?? '…';
  return html`${facts(['To on L1', hex(payment?.to ?? target)], ['Value', amount], ['Step', badge(step)])}
    ${step === 'paid' ? nothing : html`<p class="prose untrusted">Next: ${next}</p>`}`;
}

function commitView({ at, proof }: NonNullable<Transaction['committed']>): View {
  return panel(
    'Committed',
    html`<p class="prose">Its place in the chain is final since <time datetime=${at}>${dayTime(at, true)}</time>.</p>`,
    { aside: proof === undefined ? nothing : html`<a class="button" href=${rooted(proof.href)} download>Proof</a>` });
}

function typeName(type: number): string {
  return ['Legacy', 'Access list', 'Dynamic fee', 'Blob', 'Set code'][type] ?? (type === 126 ? 'Deposit' : `Type ${type}`);
}
