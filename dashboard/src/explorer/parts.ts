import { html, nothing } from 'lit-html';
import { isAddress, size, type Address, type Hex } from 'viem';
import { Resource } from '../api/resource.js';
import type { Decoded } from '../chain/decoding.js';
import { readToken, type TokenInfo } from '../chain/tokens.js';
import { count, short } from '../format.js';
import { rooted } from '../root.js';
import { plain, units } from '../text.js';
import { addressLink, moreButton, type View } from '../view/parts.js';

const maxShownBytes = 4096;

/** Shows a long list in parts, since a transaction can have thousands of logs or calls. */
export class Pager {
  #shown: number;

  constructor(private readonly step: number, private readonly refresh: () => void) {
    this.#shown = step;
  }

  show<T>(items: readonly T[], view: (shown: T[]) => View): View {
    const more = () => {
      this.#shown += this.step;
      this.refresh();
    };
    const rest = items.length - this.#shown;
    return html`${view(items.slice(0, this.#shown))}${rest > 0 ? moreButton(`More (${count(rest)})`, more) : nothing}`;
  }
}

/** Names and decimals of the tokens on a page, each read when it is first shown. */
export class TokenNames {
  readonly #known = new Map<Address, Resource<TokenInfo>>();

  constructor(private readonly refresh: () => void) {}

  /** Null while it is read. */
  of(token: Address): TokenInfo | null {
    if (!this.#known.has(token)) {
      this.#known.set(token, new Resource(() => readToken(token), this.refresh));
    }
    return this.#known.get(token)!.value;
  }

  /** Any contract can take any symbol, so the address always stands beside it. */
  link(token: Address): View {
    const symbol = this.of(token)?.symbol ?? null;
    return html`<a href=${rooted(`/address/${token}`)} title=${token}>${
      symbol === null ? nothing : html`<bdi class="untrusted">${symbol}</bdi> `
    }<span class="mono quiet">${short(token, 4)}</span></a>`;
  }

  amount(token: Address, amount: bigint, isNft = false): View {
    const info = this.of(token);
    const text = isNft ? `#${amount}` : info === null && this.#known.get(token)!.error === null ? '…'
      : info?.decimals == null ? `${units(amount, 0)} units of` : units(amount, info.decimals);
    return html`<span class="num untrusted">${text}</span> ${this.link(token)}`;
  }
}

/** Bytes as hex. The copy button has all of them, also where only the start is shown. */
export function rawData(data: Hex, what: string): View {
  const length = size(data);
  const cut = length > maxShownBytes ? `, of which the first ${count(maxShownBytes)} are shown` : '';
  return html`<p class="note hex">${count(length)} bytes${cut}
      <button class="copy" type="button" data-copy=${data} aria-label=${`Copy the ${what}`}></button></p>
    <pre class="code raw" tabindex="0"><code>${data.slice(0, 2 + 2 * maxShownBytes)}</code></pre>`;
}

export function fields(entries: Decoded['args']): View {
  const rows = entries.map(([name, value]) => html`<dt>${name}</dt><dd>${valueOf(value)}</dd>`);
  return html`<dl class="fields">${rows}</dl>`;
}

function valueOf(value: unknown): View {
  if (Array.isArray(value)) {
    return html`${value.slice(0, 16).map((item) => html`<p>${valueOf(item)}</p>`)}${value.length > 16 ? '…' : nothing}`;
  }
  const text = String(value);
  return isAddress(text, { strict: false }) ? addressLink(text.toLowerCase()) : html`<code>${plain(text, 514)}</code>`;
}
