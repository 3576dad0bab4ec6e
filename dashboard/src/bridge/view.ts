import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { dayTime, duration } from '../format.js';
import type { Context } from '../pages/page.js';
import { exactEther } from '../text.js';
import { addressLink, facts, hex, l1Hash, panel, staleMark, txLink, type View } from '../view/parts.js';
import { findWallet } from '../wallet.js';
import { Bridge, type Balance, type Message, type Place } from './bridge.js';
import { amountOf } from './token.js';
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

/** The classes and the role of a message. */
const outcomes: Record<Message['tone'], [string, 'status' | 'alert']> = {
  progress: ['quiet', 'status'],
  next: ['notice good', 'alert'],
  warning: ['notice warn', 'alert'],
  refusal: ['notice bad', 'alert'],
};

/** The bridge page below its heading. */
export class BridgeView {
  readonly #bridge: Bridge;
  #kind: Transfer['kind'] = 'deposit';
  #token = '';
  #message: Message | null = null;

  constructor(private readonly context: Context, withdrawal: string | null) {
    this.#bridge = new Bridge(context.model.network, () => this.#draw());
    if (withdrawal !== null) {
      void this.#bridge.lookUp(withdrawal);
    }
  }

  view(): View {
    return html`<div class="grid-bridge">
      <div class="stack">${panel('Wallet', this.#wallet())}${panel('Move funds', this.#form())}</div>
      <div class="stack">${panel('Transfers', this.#transfers())}${panel('Follow a withdrawal', this.#lookup())}</div>
    </div>`;
  }

  /** On a phone an answer can be below the screen. */
  #draw(): void {
    this.context.draw();
    if (this.#message !== this.#bridge.message) {
      this.#message = this.#bridge.message;
      reveal('.outcome');
    }
  }

  /** Null unless it is that of the wallet's present account. */
  #amount(balance: Balance | null, format: (amount: bigint) => string): string | null {
    const isOwn = balance?.account === this.#bridge.wallet.value?.account;
    return isOwn && balance?.amount != null ? format(balance.amount) : null;
  }

  #tokenFacts(): View {
    const shown = this.#bridge.token?.show('the token', ({ token, L1, L2 }) => html`${facts(
      ['Balance on L1', this.#amount(L1, (amount) => amountOf(token, amount)) ?? '–'],
      ['Balance on L2', this.#amount(L2, (amount) => amountOf(token, amount)) ?? '–'],
      ['Address on L1', hex(token.onL1)],
      ['Address on L2', hex(token.onL2)],
    )}${token.hasDecimals ? nothing
      : html`<p class="note">The token does not state its decimals, so amounts are in its smallest unit.</p>`}`);
    return shown === undefined ? nothing : html`<div class="token" role="group" aria-label="Token">${shown}</div>`;
  }

  #wallet(): View {
    const bridge = this.#bridge;
    const { wallet, balances } = bridge;
    const account = wallet.value?.account ?? null;
    if (findWallet() === undefined) {
      return html`<p class="prose">This browser has no wallet.
        Install one, or open this page in a wallet's browser.</p>`;
    }
    const connect = (text: string) => html`<button type="button" class="button" aria-disabled=${bridge.isBusy}
      @click=${() => void bridge.connect()}>${text}</button>`;
    return html`${account === null ? connect('Connect wallet') : html`<div class="balances">${facts(
      ['Account', addressLink(account)],
      ['On L1', wallet.value?.l1 === null ? connect('Switch to L1')
        : this.#amount(balances.L1.value, exactEther) ?? '–'],
      ['On L2', this.#amount(balances.L2.value, exactEther) ?? '–'],
    )}</div>`}${[wallet, balances.L1, balances.L2].find(({ error }) => error !== null)?.mark()}
      ${this.#outcome('wallet')}`;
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
        reveal('.transfer');
      }
    };

    // A message, above all a warning to accept, is about the fields as they were.
    const edited = (event: Event) => {
      const token = field(event.currentTarget as HTMLFormElement, 'token').trim();
      if (token !== this.#token) {
        bridge.showToken(this.#token = token);
      }
      bridge.message = bridge.isBusy ? bridge.message : null;
      this.context.draw();
    };
    const choice = (kind: Transfer['kind']) => html`<label><input type="radio" name="kind" class="sr"
      .checked=${this.#kind === kind} @input=${() => (this.#kind = kind)} />${kinds[kind].verb}</label>`;
    return html`<form @submit=${submitting(submit)} @input=${edited}>
      <fieldset class="form upright" aria-disabled=${bridge.isBusy}>
        <div class="choice" role="radiogroup" aria-label="Direction">${choice('deposit')}${choice('withdrawal')}</div>
        <p class="prose">${summary}${delay}</p>
        <label>Token's address, on either chain
          <input name="token" placeholder="None, for ETH" ?readonly=${bridge.isBusy}
            autocomplete="off" spellcheck="false" /></label>
        ${this.#tokenFacts()}
        <label>Amount in ${this.#token === '' ? 'ETH' : bridge.token?.value?.token.symbol ?? 'tokens'}
          <input name="amount" inputmode="decimal" placeholder="0.0" ?readonly=${bridge.isBusy}
            autocomplete="off" /></label>
        <label>Receiver on ${destination}
          <input name="receiver" placeholder="Your own account" ?readonly=${bridge.isBusy}
            autocomplete="off" spellcheck="false" /></label>
        <button class="button primary">${verb}${isWarned ? ' anyway' : ''}</button>
      </fieldset></form>${this.#outcome('transfer')}`;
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
      <button class="button" aria-disabled=${this.#bridge.isBusy}>Follow</button></form>${this.#outcome('lookup')}`;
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
      ${isDue ? html`<button type="button" class="button primary" aria-disabled=${bridge.isBusy}
        @click=${() => void bridge.advance(hash, stage)}>${stage === 'provable' ? 'Prove' : 'Finalize'}</button>`
        : isFinished(transfer) || needsUser || (stage === 'sent' && Date.now() - transfer.at > 3_600_000)
          ? html`<button type="button" class="button" @click=${() => bridge.remove(hash)}>Remove from list</button>`
          : nothing}
      ${this.#outcome(hash)}</li>`;
  }

  #outcome(place: Place): View {
    const { message, stale } = this.#bridge;
    if (message?.place !== place) {
      return staleMark(stale.get(place));
    }
    const [look, role] = outcomes[message.tone];
    return html`<p class=${`outcome untrusted ${look}`} role=${role}>${message.text}</p>`;
  }
}

function reveal(selector: string): void {
  document.querySelector(selector)?.scrollIntoView({ block: 'nearest' });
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
