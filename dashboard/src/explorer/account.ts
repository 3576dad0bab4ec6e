import { html, nothing } from 'lit-html';
import type { Address, Hex } from 'viem';
import { Resource } from '../api/resource.js';
import { ask, flatten, gateway, trace } from '../chain/gateway.js';
import { readBalance } from '../chain/tokens.js';
import { count } from '../format.js';
import { addressLink, facts, inOrder, moreButton, panel, row, txLink, type View } from '../view/parts.js';
import { History } from './history.js';
import { rawData, TokenNames } from './parts.js';

// EIP-7702: this prefix and an address are the code of an account with a key.
const delegation = '0xef0100';
const updateEveryMs = 4000;

interface Creation {
  hash: Hex;
  creator: Address;
}

interface Holdings {
  tokens: { token: Address; balance: bigint | null }[];
  next: Address | null;
  fromBlock: number;
  pages: number;
}

/** An address's tokens and history, and a contract's code and creator. */
export class Account {
  readonly #names: TokenNames;
  readonly #history: History;
  readonly #holdings: Resource<Holdings>;
  readonly #code: Resource<Hex>;
  #creation: Resource<{ found: Creation | null }> | undefined;
  #newest: string | undefined;

  constructor(private readonly address: Address, private readonly refresh: () => void) {
    this.#names = new TokenNames(refresh);
    this.#history = new History(address, this.#names, () => this.#onHistory());
    this.#holdings = new Resource((shown) => this.#reread(shown?.pages ?? 1), refresh);
    this.#code = new Resource(async () => (await gateway.getCode({ address })) ?? '0x', refresh);
  }

  /** Reads again soon; many calls in a short time are one. */
  stale(): void {
    this.#history.stale(updateEveryMs);
  }

  view(): View {
    const isPlain = this.#code.error === null && (this.#code.value ?? '0x') === '0x';
    const code = () => this.#code.show('the code', (value) => (value === '0x' ? nothing : this.#contract(value)));
    return html`${isPlain ? nothing : panel('Code', code())}
      ${panel('Tokens', this.#holdings.show('the tokens', (holdings) => this.#tokens(holdings)))}
      ${panel('History', this.#history.view())}`;
  }

  /** Tokens and code change only with a transaction of the history. */
  #onHistory(): void {
    if (this.#history.newest !== this.#newest) {
      this.#newest = this.#history.newest;
      [this.#holdings, this.#code].forEach((resource) => resource.stale(0));
    }
    this.refresh();
  }

  /** Any balance can have changed, so every page that is shown is read again. */
  async #reread(pages: number): Promise<Holdings> {
    let holdings = await this.#extend(undefined);
    while (holdings.next !== null && holdings.pages < pages) {
      holdings = await this.#extend(holdings);
    }
    return holdings;
  }

  async #extend(known: Holdings | undefined): Promise<Holdings> {
    const page = await ask('preconf_getTokenContracts', this.address, known?.next ?? null);
    const added = await Promise.all(
      page.tokens.map(async (token) => ({ token, balance: await readBalance(token, this.address) })));
    return {
      tokens: [...(known?.tokens ?? []), ...added.filter(({ balance }) => balance !== 0n)],
      next: page.next,
      fromBlock: Number(page.fromBlock),
      pages: (known?.pages ?? 0) + 1,
    };
  }

  /** The gateway knows what transactions deploy. What a factory deploys is looked for in its first transaction. */
  async #findCreation(): Promise<Creation | null> {
    const deployed = await ask('ots_getContractCreator', this.address);
    if (deployed !== null) {
      return deployed;
    }
    const hash = (await ask('ots_searchTransactionsAfter', this.address, '0x0', 1)).txs.at(-1)?.hash;
    const frames = hash === undefined ? [] : flatten(await trace(hash, false));
    const creating = frames.find(({ frame }) => frame.type.startsWith('CREATE') && frame.to === this.address);
    return creating === undefined ? null : { hash: hash!, creator: creating.frame.from };
  }

  #contract(code: Hex): View {
    if (code.startsWith(delegation)) {
      return facts(['Delegates to', addressLink(`0x${code.slice(delegation.length)}`)]);
    }
    const token = this.#names.of(this.address);
    const text = (value: string | null | undefined) =>
      (value == null ? null : html`<bdi class="untrusted">${value}</bdi>`);
    this.#creation ??= new Resource(async () => ({ found: await this.#findCreation() }), this.refresh);
    return html`${this.#creation.show('the creator', ({ found: creation }) => (creation === null
      ? html`<p class="empty">The creator is unknown: the contract is in block 0, or another contract deployed it.</p>`
      : facts(['Creator', addressLink(creation.creator)], ['Deployed in', txLink(creation.hash)])))}
      ${facts(['Name', text(token?.name)], ['Symbol', text(token?.symbol)], ['Decimals', token?.decimals])}
      ${rawData(code, 'code')}`;
  }

  #tokens({ tokens, next, fromBlock }: Holdings): View {
    const more = () =>
      void this.#holdings.load(async (shown) => (shown!.next === next ? this.#extend(shown!) : shown!));
    const rows = tokens.map(({ token, balance }) => row(token)`<li class="line">
      <span>${balance === null ? html`Unknown amount of ${this.#names.link(token)}`
        : this.#names.amount(token, balance)}
      </span><bdi class="quiet untrusted">${this.#names.of(token)?.name}</bdi></li>`);
    return html`${rows.length > 0 ? html`<ul class="rows">${inOrder(rows)}</ul>`
      : html`<p class="empty">${next === null ? 'None.' : 'None so far.'}</p>`}
      ${fromBlock === 0 ? nothing
        : html`<p class="note">Tokens received before block ${count(fromBlock)} may be missing.</p>`}
      ${next === null ? nothing : moreButton('More', more)}`;
  }
}
