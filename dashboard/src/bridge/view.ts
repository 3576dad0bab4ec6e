import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { dayTime, duration } from '../format.js';
import type { Context } from '../pages/page.js';
import { exactEther } from '../text.js';
import { addressLink, facts, hex, l1Hash, panel, txLink, type View } from '../view/parts.js';
import { findWallet } from '../wallet.js';
import { Bridge, type Place } from './bridge.js';
import { isFinished, stages, type Stage, type Transfer } from './transfers.js';

const kinds = {
  deposit: {
    verb: 'Deposit', title: 'Deposit', destination: 'L2',
    summary: 'From L1 to L2 in one transaction, after an approval for a token. It arrives within a few slots.',
  },
  withdrawal: {
    verb: 'Withdraw', title: 'Withdrawal', destination: 'L1',
    summary: 'From L2 to L1 in three transactions: start on L2, prove on L1, and finalize there after a delay '
      + 'and the challenge period of the proven state. The last two need ETH for gas on L1.',
  },
} as const;

/** The steps that a user sees, each with the stage from which it is done. */
const steps: Record<Transfer['kind'], [string, Stage][]> = {
  deposit: [['Sent', 'sent'], ['On L1', 'queued'], ['On L2', 'arrived']],
  withdrawal: [['Started', 'started'], ['Provable', 'provable'], ['Proven', 'delayed'], ['Paid', 'paid']],
};

/** The bridge page below its heading. */
export class BridgeView {
  readonly #bridge: Bridge;
  #kind: Transfer['kind'] = 'deposit';
  #token = '';

  constructor(private readonly context: Context, withdrawal: string | null) {
    this.#bridge = new Bridge(context.model.network, context.draw);
    if (withdrawal !== null) {
      void this.#bridge.lookUp(withdrawal);
    }
  }

  dispose(): void {
    this.#bridge.dispose();
  }

  view(): View {
    return html`<div class="grid-bridge">
      <div class="stack">${panel('Wallet', this.#wallet())}${panel('Move funds', this.#form())}</div>
      <div class="stack">${panel('Transfers', this.#transfers())}${panel('Follow a withdrawal', this.#lookup())}</div>
    </div>`;
  }

  #wallet(): View {
    const bridge = this.#bridge;
    const { account, balances } = bridge;
    if (findWallet() === undefined) {
      return html`<p class="prose">This browser has no wallet.
        Install one, or open this page in a wallet's browser.</p>`;
    }
    const connect = (text: string) => html`<button type="button" class="button" ?disabled=${bridge.isBusy}
      @click=${() => void bridge.connect()}>${text}</button>`;
    const amount = (wei: bigint | null) => (wei === null ? null : exactEther(wei));
    return html`${account === null ? connect('Connect wallet') : html`<div class="balances">${facts(
      ['Account', addressLink(account)],
      ['On L1', amount(balances.L1) ?? connect('Switch to L1')],
      ['On L2', amount(balances.L2) ?? '–'],
    )}</div>`}${this.#message('wallet')}`;
  }

  #form(): View {
    const bridge = this.#bridge;
    const { verb, summary, destination } = kinds[this.#kind];
    const isDelayed = this.#kind === 'withdrawal' && bridge.delayMs !== null;
    const delay = isDelayed ? ` The delay is ${duration(bridge.delayMs)}.` : '';
    const isWarned = bridge.message?.tone === 'warning';
    const submit = async (form: HTMLFormElement) => {
      const [token, amount, to] = [field(form, 'token').trim(), field(form, 'amount'), field(form, 'receiver')];
      if (await (token === '' ? bridge.start(this.#kind, amount, to, isWarned)
        : bridge.startToken(this.#kind, token, amount, to))) {
        (form.elements.namedItem('amount') as HTMLInputElement).value = '';
      }
    };

    // A message, above all a warning to accept, is about the fields as they were.
    const edited = (event: Event) => {
      this.#token = field(event.currentTarget as HTMLFormElement, 'token').trim();
      bridge.message = null;
      this.context.draw();
    };
    const choice = (kind: Transfer['kind']) => html`<label><input type="radio" name="kind" class="sr"
      .checked=${this.#kind === kind} @input=${() => (this.#kind = kind)} />${kinds[kind].verb}</label>`;
    return html`<form @submit=${submitting(submit)} @input=${edited}>
      <fieldset class="form upright" ?disabled=${bridge.isBusy}>
        <div class="choice" role="radiogroup" aria-label="Direction">${choice('deposit')}${choice('withdrawal')}</div>
        <p class="prose">${summary}${delay}</p>
        <label>Token's address, on either chain
          <input name="token" placeholder="None, for ETH" autocomplete="off" spellcheck="false" /></label>
        <label>Amount in ${this.#token === '' ? 'ETH' : 'tokens'}
          <input name="amount" inputmode="decimal" placeholder="0.0" autocomplete="off" /></label>
        <label>Receiver on ${destination}
          <input name="receiver" placeholder="Your own account" autocomplete="off" spellcheck="false" /></label>
        <button class="button primary">${verb}${isWarned ? ' anyway' : ''}</button>
      </fieldset></form>${this.#message('transfer')}`;
  }

  #lookup(): View {
    const submit = async (form: HTMLFormElement) => {
      if (await this.#bridge.lookUp(field(form, 'hash'))) {
        form.reset();
      }
    };
    return html`<form class="form lookup" @submit=${submitting(submit)}>
      <label>Its L2 transaction, if it began elsewhere
        <input name="hash" placeholder="0x…" autocomplete="off" spellcheck="false" /></label>
      <button class="button" ?disabled=${this.#bridge.isBusy}>Follow</button></form>${this.#message('lookup')}`;
  }

  #transfers(): View {
    const { transfers, isDurable } = this.#bridge;
    return html`${isDurable ? nothing : html`<p class="notice warn">This browser does not save the list. Note each
      withdrawal's hash: you need it to prove and finalize the withdrawal.</p>`}
      ${transfers.length === 0 ? html`<p class="empty">This browser has none yet.</p>`
        : html`<ul class="rows">${repeat(transfers, ({ hash }) => hash, (one) => this.#transfer(one))}</ul>`}`;
  }

  #transfer(transfer: Transfer): View {
    const bridge = this.#bridge;
    const { kind, hash, stage, pending, arrival } = transfer;
    const { l1Transaction } = this.context.model.network.links;
    const order: readonly Stage[] = stages[kind];
    const isDue = (stage === 'provable' || stage === 'payable') && pending === null;
    const hasFailed = !order.includes(stage);
    const amount = transfer.tokens ?? (transfer.wei === '0' ? null : exactEther(transfer.wei));
    const first = stage === 'asked' ? null : hash;
    const l2Hash = kind === 'deposit' ? arrival : first;
    const l1Pending = kind === 'deposit' ? first : pending?.hash;
    const needsUser = stage === 'asked' || stage === 'refused';
    return html`<li class="transfer" data-stage=${stage}>
      <div class="line"><h3>${kinds[kind].title}${amount === null ? '' : ` of ${amount}`}</h3>
        <span class="quiet num">${dayTime(new Date(transfer.at).toISOString())}</span></div>
      ${hasFailed ? nothing : html`<ol class="steps">${steps[kind].map(([name, from]) => {
        const isDone = order.indexOf(stage) >= order.indexOf(from);
        const state = isDone ? 'done' : 'open';
        return html`<li class=${state}>${name}<span class="sr">: ${state}</span></li>`;
      })}</ol>`}
      <p class=${`untrusted ${hasFailed ? 'tone-bad' : needsUser ? 'tone-warn' : ''}`}
        aria-live="polite">${transfer.note}</p>
      ${isDue && transfer.setback != null ? html`<p class="tone-warn untrusted">${transfer.setback}</p>` : nothing}
      ${facts(
        [`Receiver on ${kinds[kind].destination}`, kind === 'deposit' ? addressLink(transfer.to) : hex(transfer.to)],
        l1Pending == null ? null : ['L1 transaction', l1Hash(l1Pending, l1Transaction)],
        l2Hash === null ? null : ['L2 transaction', txLink(l2Hash)],
      )}
      ${isDue ? html`<button type="button" class="button primary" ?disabled=${bridge.isBusy}
        @click=${() => void bridge.advance(hash, stage)}>${stage === 'provable' ? 'Prove' : 'Finalize'}</button>`
        : isFinished(transfer) || needsUser || (stage === 'sent' && Date.now() - transfer.at > 3_600_000)
          ? html`<button type="button" class="button" @click=${() => bridge.remove(hash)}>Remove from list</button>`
          : nothing}
      ${this.#message(hash)}</li>`;
  }

  #message(place: Place): View {
    const { message, stale } = this.#bridge;
    if (message?.place !== place) {
      const cause = stale.get(place);
      return cause === undefined ? nothing : html`<p class="note untrusted">This may be out of date. ${cause}</p>`;
    }
    return message.tone === 'progress' ? html`<p class="outcome quiet" role="status">${message.text}</p>`
      : html`<p class=${`outcome notice untrusted ${message.tone === 'warning' ? 'warn' : 'bad'}`} role="alert">${
        message.text}</p>`;
  }
}

function submitting(submit: (form: HTMLFormElement) => Promise<void>): (event: SubmitEvent) => void {
  return (event) => {
    event.preventDefault();
    void submit(event.target as HTMLFormElement);
  };
}

function field(form: HTMLFormElement, name: string): string {
  return (form.elements.namedItem(name) as HTMLInputElement).value;
}
