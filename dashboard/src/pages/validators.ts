import { html, nothing } from 'lit-html';
import { earlierNote } from '../api/change.js';
import {
  exitQuestion, Operator, stakeQuestion, type HostedValidator, type OwnerRecord, type Registration,
} from '../api/operator.js';
import { dayTime, ether } from '../format.js';
import { addressLink, facts, l1Hash, panel, right, table, type View } from '../view/parts.js';
import { Resource, type Context, type Page } from './page.js';

/** For this visit only: a key that is stored can be stolen. */
let operator: Operator | null = null;

export function validatorsPage(context: Context): Page {
  const found = new Map<string, HostedValidator>();
  const abort = new AbortController();
  let validators: Resource<string[]> | null = null;
  let payments: Resource<OwnerRecord[]> | null = null;
  let message: { text: string; isRefusal: boolean } | null = null;
  let busy: string | null = null;
  if (operator !== null) {
    open(operator);
  }
  return {
    title: 'Validators',
    dispose: () => {
      abort.abort();
      validators?.dispose();
      payments?.dispose();
    },
    view: () => html`<h1>Validators</h1><p class="lead">Validators whose keys this installation holds: their stakes, and what each owner's have cost.</p>
      ${validators === null ? keyForm() : html`${message === null ? nothing : html`<p class=${`notice ${message.isRefusal ? 'bad' : ''}`} role=${message.isRefusal ? 'alert' : 'status'}>${message.text}</p>`}
        ${validators.show('list of validators', (addresses) => panel('On L1', table('Validators', ['Validator', 'State', right('Stake'), 'Withdrawer', ''], addresses.map(row), 'This key has brought none.')))}
        ${panel('Register a validator', registerForm())}
        ${payments?.show('record of payments', (owners) => html`${owners.map(ownerView)}`) ?? nothing}`}`,
  };

  function open(by: Operator): void {
    operator = by;
    validators = new Resource(async (signal) => {
      const outcome = await by.validators(signal);
      void states(by, outcome.data ?? []);
      return outcome;
    }, context.refresh);
    payments = new Resource(by.payments, context.refresh);
  }

  /** One after the other: each is a question to L1. */
  async function states(by: Operator, addresses: readonly string[]): Promise<void> {
    for (const address of addresses) {
      try {
        found.set(address, await by.find(address, abort.signal));
      } catch (error) {
        if (abort.signal.aborted) {
          return;
        }
        message = { text: error instanceof Error ? error.message : String(error), isRefusal: true };
      }
      context.refresh();
    }
  }

  /** `question` gives what the user must confirm first; null for nothing. */
  async function change(
    what: string, path: string, done: string, question: () => Promise<string> | string | null, body?: Registration,
  ): Promise<void> {
    busy = what;
    message = { text: 'Waiting for L1…', isRefusal: false };
    context.draw();
    try {
      const asked = await question();
      if (asked === null || confirm(asked)) {
        const { data: validator, isEarlier } = await operator!.change(path, body);
        found.set(validator.validator, validator);
        const text = `${isEarlier ? `${earlierNote} ` : ''}${validator.validator}: ${validator.text}. ${done}`;
        message = { text, isRefusal: false };
      } else {
        message = null;
      }
    } catch (error) {
      message = { text: error instanceof Error ? error.message : String(error), isRefusal: true };
    }
    busy = null;
    void validators?.load();
    void payments?.load();
    context.draw();
  }

  function row(address: string): View {
    const validator = found.get(address);
    const button = (name: string, path: string, done: string) => html`<button type="button" class="button" ?disabled=${busy !== null} @click=${() => void change(address, `validators/${address}/${path}`, done, () => (path === 'exit' ? exitQuestion(address) : null))}>${name}</button>`;
    const isOut = validator?.withdrawableAt != null && Date.parse(validator.withdrawableAt) <= context.now();
    return html`<tr><th scope="row">${addressLink(address)}</th><td class="wrap">${validator?.text ?? 'reading…'}</td><td class="right num">${validator === undefined ? '–' : ether(validator.stakeWei)}</td><td>${validator === undefined || validator.status === 'none' ? '–' : addressLink(validator.withdrawer)}</td>
      <td>${validator?.status === 'active' ? button('Exit', 'exit', 'It keeps its seats for two or more epochs after it has left the set.') : isOut ? button('Withdraw stake', 'withdraw', 'Its stake is paid back.') : nothing}</td></tr>`;
  }

  function keyForm(): View {
    return panel('Key', html`<form class="form" @submit=${(event: SubmitEvent) => {
      event.preventDefault();
      open(new Operator(text(event, 'key')));
      context.draw();
    }}><label>An operator's key, or one with the scope validators<input name="key" type="password" autocomplete="off" required /></label><button class="button">Show validators</button></form>`);
  }

  function registerForm(): View {
    return html`<form class="form" @submit=${(event: SubmitEvent) => {
      event.preventDefault();
      void register(event);
    }}><label>Keystore file (none for a new key)<input name="keystore" type="file" accept=".json,application/json" /></label><label>Its password<input name="password" type="password" autocomplete="off" /></label>
      <label>Withdrawer (none for who pays)<input name="withdrawer" placeholder="0x…" autocomplete="off" spellcheck="false" /></label><button class="button" ?disabled=${busy !== null}>Register and pay the stake</button></form>`;
  }

  async function register(event: SubmitEvent): Promise<void> {
    const file = ((event.target as HTMLFormElement).elements.namedItem('keystore') as HTMLInputElement).files?.[0];
    const [password, withdrawer] = [text(event, 'password'), text(event, 'withdrawer').trim()];
    let keystore: unknown;
    try {
      keystore = file === undefined ? undefined : JSON.parse(await file.text());
    } catch {
      message = { text: `${file!.name} is no keystore: it holds no JSON.`, isRefusal: true };
      context.draw();
      return;
    }
    const question = async () => stakeQuestion(await operator!.price(), withdrawer || undefined);
    await change('new', 'validators', 'It signs from then on.', question, { ...(keystore === undefined ? {} : { keystore, password }), ...(withdrawer === '' ? {} : { withdrawer }) });
  }

  function ownerView(owner: OwnerRecord): View {
    return panel(`Payments for ${owner.owner}`, html`${facts(['Paid', ether(owner.paidWei)], ['Came back', ether(owner.returnedWei)], ['May cost', owner.maxEther === null ? 'no limit' : `${owner.maxEther} ETH`])}
      ${table('Payments', ['When', 'Validator', 'Step', right('Paid'), right('Came back'), 'L1 transaction'], owner.payments.map((payment) => html`<tr><th scope="row" class="num">${dayTime(payment.at)}</th><td>${addressLink(payment.validator)}</td><td>${payment.action}</td><td class="right num">${ether(payment.paidWei)}</td><td class="right num">${ether(payment.returnedWei)}</td><td>${l1Hash(payment.transaction, context.model.network.links.l1Transaction)}</td></tr>`))}`);
  }
}

function text(event: SubmitEvent, name: string): string {
  return ((event.target as HTMLFormElement).elements.namedItem(name) as HTMLInputElement).value;
}
