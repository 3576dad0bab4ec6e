import { html, nothing } from 'lit-html';
import { exitQuestion, stepOf, Validators, type HostedValidator } from '../api/operator.js';
import type { Committee } from '../api/types.js';
import { ether, none, short } from '../format.js';
import { plain } from '../text.js';
import { facts, panel, type View } from '../view/parts.js';
import type { Context, Page } from './page.js';
import { button, copyable, field, form, list, warned, type Values } from './parts.js';

const columns: (string | [string, string])[] = ['Validator', ['Status', 'wrap'], 'Seat', 'Stake', 'Withdrawer', ''];
const fields: View[] = [field('withdrawer', 'Withdrawer', 'Starts the exit, gets the stake. Needed on a public L1.')];

export function validatorsPage(context: Context): Page {
  const validators = new Validators(context.api);
  const register = (of: Values) => validators.register({ withdrawer: of('withdrawer') }).then(outcome);
  const question = (of: Values) => validators.stakeQuestion(of('withdrawer'));
  return {
    async load() {
      const [{ all, owners }, committee] = await Promise.all(
        [validators.read(), context.api.get<Committee>('api/v1/committee?slots=1').catch(() => null)]);
      const costs = owners.map(({ owner, paidWei, returnedWei, maxEther }) =>
        [plain(owner), ether(paidWei), ether(returnedWei), maxEther === null ? 'no limit' : `${maxEther} ETH`]);
      const adding = form(context, fields, 'Register and pay the stake', register, { question });
      const [rows, keys] = [all.map((one) => row(one, committee)), all.map(({ validator }) => validator)];
      return html`${panel('Validators', list('Validators', columns, rows, 'This key has no validator.', keys))}
        ${all.map(callView)}
        ${context.canRegister() ? panel('New validator', adding) : nothing}
        ${panel('Costs', list('Costs', ['Key', 'Paid', 'Returned', 'Limit'], costs, 'No key has added a validator.'))}`;
    },
  };

  function row(one: HostedValidator, committee: Committee | null): View[] {
    const { validator, status, text, stakeWei, withdrawer, mustSign } = one;
    const step = stepOf(one);
    const change = () => validators.change(validator, step!).then(outcome);
    const seat = committee?.members.findIndex(({ address }) => address === validator);
    return [
      copyable(validator, "the validator's address"),
      status === 'none' ? text : html`<span title=${text}>${status}${mustSign === true ? ', must sign' : ''}</span>
        ${status === 'exiting' ? html`<p class="note">${text}</p>` : nothing}`,
      seat === undefined ? 'unknown' : `${seat < 0 ? 'none' : seat} in epoch ${committee!.epoch}`,
      ether(stakeWei),
      status === 'none' ? none : html`<code title=${withdrawer}>${short(withdrawer)}</code>`,
      step === null ? nothing : step === 'exit' ? button(context, 'Exit', change, exitQuestion(validator))
        : button(context, 'Withdraw stake', change),
    ];
  }
}

function outcome({ validator, text, warnings }: HostedValidator): View {
  return html`<p>${validator}: ${text}.</p>${warned(warnings)}`;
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
