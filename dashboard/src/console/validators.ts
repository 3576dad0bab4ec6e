import { html, nothing } from 'lit-html';
import { isAddress } from 'viem/utils';
import { exitQuestion, stakeQuestion, type HostedValidator, type OwnerRecord } from '../api/operator.js';
import { ether, none, short } from '../format.js';
import { plain } from '../text.js';
import { facts, panel, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { button, copyable, field, form, list, pick, warned, type Values } from './parts.js';

/** Each validator is a call to L1, where a status changes once in an epoch. */
const statusLifeMs = 30_000;

export function validatorsPage(context: Context): Page {
  const { api } = context;
  const known = new Map<string, { at: number; validator: HostedValidator }>();
  const fields: View[] = [field('withdrawer', 'Withdrawer', 'Starts the exit, gets the stake. The payer by default.')];
  return {
    async load() {
      const { canRegister } = await api.get<{ canRegister: boolean }>('operator/v1/me');
      const all: HostedValidator[] = [];
      for (const address of await api.get<string[]>('operator/v1/validators')) {
        if (Date.now() - (known.get(address)?.at ?? 0) > statusLifeMs) {
          remember(await api.get<HostedValidator>(`operator/v1/validators/${address}`));
        }
        all.push(known.get(address)!.validator);
      }
      const owners = await api.get<OwnerRecord[]>('operator/v1/validators/payments');
      const costs = owners.map(({ owner, paidWei, returnedWei, maxEther }) =>
        [plain(owner), ether(paidWei), ether(returnedWei), maxEther === null ? 'no limit' : `${maxEther} ETH`]);
      const adding = form(context, fields, 'Register and pay the stake', register, { question });
      const columns: (string | [string, string])[] = ['Validator', ['Status', 'wrap'], 'Stake', 'Withdrawer', ''];
      return html`${panel('Validators', list('Validators', columns, all.map(row), 'This key has no validator.'))}
        ${all.map(callView)}
        ${canRegister ? panel('New validator', adding) : nothing}
        ${panel('Costs', list('Costs', ['Key', 'Paid', 'Returned', 'Limit'], costs, 'No key has added a validator.'))}`;
    },
  };

  function remember(validator: HostedValidator): View {
    known.set(validator.validator, { at: Date.now(), validator });
    return html`<p>${validator.validator}: ${validator.text}.</p>${warned(validator.warnings)}`;
  }

  function row(one: HostedValidator): View[] {
    const { validator, status, text, stakeWei, withdrawer, withdrawableAt, mustSign, canSend } = one;
    const change = (action: string) => () =>
      api.send<HostedValidator>('POST', `operator/v1/validators/${validator}/${action}`).then(remember);
    const isOut = withdrawableAt !== null && Date.parse(withdrawableAt) <= Date.now();
    return [
      copyable(validator, "the validator's address"),
      html`<span title=${text}>${status}${mustSign === true ? ', must sign' : ''}</span>
        ${status === 'exiting' ? html`<p class="note">${text}</p>` : nothing}`,
      ether(stakeWei),
      status === 'none' ? none : html`<code title=${withdrawer}>${short(withdrawer)}</code>`,
      canSend === false ? nothing
        : status === 'active' ? button(context, 'Exit', change('exit'), exitQuestion(validator))
        : isOut ? button(context, 'Withdraw stake', change('withdraw')) : nothing,
    ];
  }

  async function question(of: Values): Promise<string> {
    const withdrawer = of('withdrawer');
    if (withdrawer !== undefined && !isAddress(withdrawer)) {
      throw new Error('The withdrawer is no address, or its checksum is wrong. Copy it again.');
    }
    return stakeQuestion(await api.get('operator/v1/validators/price'), withdrawer);
  }

  async function register(of: Values): Promise<View> {
    return remember(await api.send<HostedValidator>('POST', 'operator/v1/validators', pick(of, ['withdrawer'])));
  }
}

/** The transaction for a wallet, where the node does not send it. */
function callView({ validator, withdrawer, exitCall, withdrawCall, canSend, warnings }: HostedValidator): View {
  const call = exitCall ?? withdrawCall;
  if (call === null || canSend === true) {
    return nothing;
  }
  const [step, advice, from]: [string, string, View] = exitCall === null
    ? ['Withdrawal', 'Once the stake is unlocked, this pays it to the withdrawer.', 'any account']
    : ['Exit', 'Only the withdrawer can start the exit.', copyable(withdrawer, 'the sender')];
  const fields = facts(
    ['From', from], ['To', copyable(call.to, 'the contract')], ['Data', copyable(call.data, 'the data')]);
  return panel(`${step} of ${short(validator)}`, html`<div class="rows">${fields}</div>
    <p class="note">${advice} Send this transaction on L1 from your wallet, without ETH.</p>${warned(warnings)}`,
  { id: `call-${validator}` });
}
