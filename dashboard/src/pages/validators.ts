import { html, nothing } from 'lit-html';
import { earlierNote } from '../api/change.js';
import {
  Api, exitQuestion, stepOf, Validators, type HostedValidator, type Me, type OwnerRecord,
} from '../api/operator.js';
import { Resource } from '../api/resource.js';
import { dayTime, ether } from '../format.js';
import { readKey } from '../input.js';
import { sentenceOf } from '../text.js';
import { addressLink, facts, l1Hash, panel, right, row, table, waiting, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';

const reloadEveryMs = 10_000;

/** For this visit only: a key that is stored can be stolen. */
let key: string | null = null;

export function validatorsPage(context: Context): Page {
  let validators: Validators;
  let listing: Resource<Me & { all: HostedValidator[]; owners: OwnerRecord[] }> | null = null;
  let message: { text: string; isRefusal: boolean } | null = null;
  let busySince: number | null = null;
  let isEarlier = false;
  if (key !== null) {
    open(key);
  }
  return {
    title: 'Validators',
    view: () => html`<h1>Validators</h1><p class="lead">Validators whose keys this installation holds: their stakes, and what each owner's have cost.</p>
      ${busySince !== null ? html`<p class="notice good" role="status">${waiting(busySince)}</p>` : message === null ? nothing : html`<p class=${`notice ${message.isRefusal ? 'bad' : 'good'}`} role=${message.isRefusal ? 'alert' : 'status'}>${message.text}</p>`}
      ${listing === null ? keyForm() : listing.show('the validators', ({ all, owners, canRegister }) => html`<div class="stack" role="group" aria-disabled=${busySince !== null}>
        ${panel('On L1', table('Validators', ['Validator', 'State', right('Stake'), 'Withdrawer', ''], all.map(validatorRow), 'This key has brought none.'))}
        ${canRegister ? panel('Register a validator', registerForm()) : nothing}${owners.map(ownerView)}</div>`)}`,
  };

  function open(secret: string): void {
    const api = new Api(key = secret, () => (isEarlier = true));
    validators = new Validators(api);
    listing = new Resource(async () => ({ ...await api.get<Me>('operator/v1/me'), ...await validators.read() }), () => {
      if (listing?.status === 401 || listing?.status === 403) {
        refuse(listing.error);
        listing.dispose();
        [key, listing] = [null, null];
      }
      context.refresh();
    }, reloadEveryMs);
  }

  function refuse(error: unknown): void {
    message = { text: sentenceOf(error), isRefusal: true };
  }

  /** `send` returns null where the user does not confirm. */
  async function change(send: () => Promise<HostedValidator | null>, done: string): Promise<void> {
    if (busySince !== null) {
      return;
    }
    [busySince, message, isEarlier] = [Date.now(), null, false];
    context.draw();
    await send().then((changed) => {
      message = changed && { text: `${isEarlier ? `${earlierNote} ` : ''}${changed.validator}: ${changed.text}. ${done}`, isRefusal: false };
    }, refuse);
    busySince = null;
    void listing?.load();
    context.draw();
    document.querySelector('main > .notice')?.scrollIntoView({ block: 'nearest' });
  }

  function validatorRow(one: HostedValidator): View {
    const { validator: address, status, stakeWei, withdrawer } = one;
    const exit = () => change(async () => (confirm(exitQuestion(address)) ? validators.change(address, 'exit') : null), 'It keeps its seats for two or more epochs after it has left the set.');
    const withdraw = () => change(() => validators.change(address, 'withdraw'), '');
    const step = stepOf(one);
    return row(address)`<tr><th scope="row">${addressLink(address)}</th><td class="wrap">${one.text}</td><td class="right num">${ether(stakeWei)}</td><td>${status === 'none' ? '–' : addressLink(withdrawer)}</td>
      <td>${step === null ? nothing : html`<button type="button" class="button" @click=${step === 'exit' ? exit : withdraw}>${step === 'exit' ? 'Exit' : 'Withdraw stake'}</button>`}</td></tr>`;
  }

  function keyForm(): View {
    return panel('Key', html`<form class="form" @submit=${(event: SubmitEvent) => {
      event.preventDefault();
      try {
        message = null;
        open(readKey(text(event, 'key')));
      } catch (error) {
        refuse(error);
      }
      context.draw();
    }}><label>An operator's key, or one with the scope validators<input name="key" type="password" autocomplete="off" required /></label><button class="button">Show validators</button></form>`);
  }

  function registerForm(): View {
    return html`<form class="form" @submit=${(event: SubmitEvent) => {
      event.preventDefault();
      void change(() => register(event), 'It signs from then on.');
    }}><label>Keystore file (none for a new key)<input name="keystore" type="file" accept=".json,application/json" /></label><label>Its password<input name="password" type="password" autocomplete="off" /></label>
      <label>Withdrawer (required on a public L1)<input name="withdrawer" placeholder="0x…" autocomplete="off" spellcheck="false" /></label><button class="button">Register and pay the stake</button></form>`;
  }

  async function register(event: SubmitEvent): Promise<HostedValidator | null> {
    const file = ((event.target as HTMLFormElement).elements.namedItem('keystore') as HTMLInputElement).files?.[0];
    const [password, withdrawer] = [text(event, 'password'), text(event, 'withdrawer').trim() || undefined];
    let keystore: unknown;
    try {
      keystore = file === undefined ? undefined : JSON.parse(await file.text());
    } catch {
      throw new Error(`${file!.name} is no keystore: it holds no JSON.`);
    }
    const registration = { ...(keystore === undefined ? {} : { keystore, password }), withdrawer };
    return confirm(await validators.stakeQuestion(withdrawer)) ? validators.register(registration) : null;
  }

  function ownerView(owner: OwnerRecord): View {
    return panel(`Payments for ${owner.owner}`, html`${facts(['Paid', ether(owner.paidWei)], ['Came back', ether(owner.returnedWei)], ['May cost', owner.maxEther === null ? 'no limit' : `${owner.maxEther} ETH`])}
      ${table('Payments', ['When', 'Validator', 'Step', right('Paid'), right('Came back'), 'L1 transaction'], owner.payments.map((payment) => html`<tr><th scope="row" class="num">${dayTime(payment.at)}</th><td>${addressLink(payment.validator)}</td><td>${payment.action}</td><td class="right num">${ether(payment.paidWei)}</td><td class="right num">${ether(payment.returnedWei)}</td><td>${l1Hash(payment.transaction, context.model.network.links.l1Transaction)}</td></tr>`))}`);
  }
}

function text(event: SubmitEvent, name: string): string {
  return ((event.target as HTMLFormElement).elements.namedItem(name) as HTMLInputElement).value;
}
