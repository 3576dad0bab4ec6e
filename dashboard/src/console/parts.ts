import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { readAddress } from '../chain/address.js';
import { readDecimal, readInstant, readWhole } from '../input.js';
import { plain } from '../text.js';
import { row, table, type View } from '../view/parts.js';
import type { Context } from './page.js';

/** A form's field as the API takes it; undefined where it is empty, so that JSON leaves it out. */
export type Values = (name: string) => string | undefined;

const kinds: [(text: string, what: string) => string, string[]][] = [
  [readDecimal, ['perSecond', 'maxEther', 'budgetEther']],
  [readWhole, ['perDay', 'perMonth', 'perAddress', 'chainId', 'committee', 'threshold', 'secondThreshold']],
  [readInstant, ['expiresAt']],
  [readAddress, ['owner', 'guardian', 'council', 'withdrawer', 'feeRecipient']],
];

/** What is typed for a field of the API, in the form that the API takes. */
export function readField(name: string, text: string, label: string): string {
  return kinds.find(([, names]) => names.includes(name))?.[0](text, label) ?? text;
}

function valuesOf(element: HTMLFormElement): Values {
  const values = new Map([...new FormData(element)].flatMap(([name, typed]) => {
    const label = element.querySelector(`[name=${name}]`)!.closest('label')!.dataset['name'] ?? name;
    return typeof typed !== 'string' || typed.trim() === '' ? [] : [[name, readField(name, typed.trim(), label)]];
  }));
  return (name) => values.get(name);
}

/** Some fields of a form, as those of a request. */
export function pick(of: Values, names: string[]): Record<string, string | undefined> {
  return Object.fromEntries(names.map((name) => [name, of(name)]));
}

export function choice(name: string, label: string, options: string[]): View {
  return html`<label>${label}<select name=${name} required><option></option>
    ${repeat(options, (one) => one, (one) => html`<option>${one}</option>`)}</select></label>`;
}

export function field(name: string, label: string, hint = '', isRequired = false, preset = ''): View {
  return html`<label data-name=${label}>${label}<input name=${name} value=${preset} ?required=${isRequired}
    autocomplete="off" autocapitalize="off" spellcheck="false" />${
    hint === '' ? nothing : html`<span class="note">${hint}</span>`}</label>`;
}

type Submit = (of: Values) => Promise<View>;

interface FormOptions {
  /** Tries the change, and keeps the values. */
  check?: Submit | undefined;
  /** What the user must confirm first. A form that pays has one, since Enter in any field submits it. */
  question?: ((of: Values) => Promise<string> | string) | undefined;
}

/** A form that is reset when its change has succeeded. */
export function form(
  context: Context, fields: View[], action: string, submit: Submit, { check, question }: FormOptions = {},
): View {
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    const element = event.target as HTMLFormElement;
    context.act(async () => {
      const of = valuesOf(element);
      if (check !== undefined && event.submitter?.hasAttribute('data-check') === true) {
        return check(of);
      }
      if (question !== undefined && !confirm(await question(of))) {
        return nothing;
      }
      const result = await submit(of);
      element.reset();
      return result;
    });
  };
  return html`<form class="fields" @submit=${onSubmit}>${fields}
    <div class="whole">${check === undefined ? nothing
      : html`<button class="button" data-check>Check first</button>`}
      <button class="button primary">${action}</button></div></form>`;
}

/** A button for a change; with a question, it asks first. */
export function button(context: Context, label: string, change: () => Promise<View>, question?: string): View {
  const onClick = () => context.act(async () => (question === undefined || confirm(question) ? change() : nothing));
  return html`<button type="button" class="button" @click=${onClick}>${label}</button>`;
}

/** Has the browser save a file, and gives a link that does so again. */
export function save(content: Blob, name: string): View {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  return html`<a href=${href} download=${name}>${name}</a>`;
}

/** The key that has made something. `known` are the present keys; null where they cannot be read. */
export function maker(id: string, known: { id: string }[] | null): string {
  return `${plain(id)}${known?.some((key) => key.id === id) === false ? ' (revoked)' : ''}`;
}

export function copyable(text: string, label: string): View {
  return html`<span class="copyable"><code>${text}</code><button class="copy" type="button"
    aria-label=${`Copy ${label}`} @click=${() => void navigator.clipboard?.writeText(text)}></button></span>`;
}

export function secretOnce(what: string, secret: string): View {
  return html`<p>${what} is shown only once. Store it now.</p><p data-secret>${copyable(secret, 'the secret')}</p>`;
}

export function notice(tone: 'bad' | 'warn', text: string): View {
  return html`<p class=${`notice ${tone}`}>${plain(text, 1000)}</p>`;
}

export function warned(warnings: string[]): View {
  return html`${warnings.map((warning) => html`<p class="tone-warn">${plain(warning, 1000)}</p>`)}`;
}

/** A table whose cells carry their column's name, for a phone. A column is of `[name, class]`. */
export function list(
  label: string, columns: (string | [string, string])[], rows: View[][], empty: string, keys: string[] = [],
): View {
  const head = columns.map((one) => (typeof one === 'string' ? [one, ''] : one))
    .map(([text = '', className = '']) => ({ text, className }));
  const cell = (content: View, i: number) =>
    html`<td class=${head[i]!.className} data-label=${head[i]!.text}><div>${content}</div></td>`;
  return table(label, head, rows.map((cells, i) => row(keys[i])`<tr>${cells.map(cell)}</tr>`), empty);
}
