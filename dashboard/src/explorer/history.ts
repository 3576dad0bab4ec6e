import { html, nothing } from 'lit-html';
import { toHex, type Address, type RpcTransaction } from 'viem';
import { Resource } from '../api/resource.js';
import { functionOf, tokenTransfers, type TokenTransfer } from '../chain/decoding.js';
import { ask, gateway, type HistoryPage } from '../chain/gateway.js';
import { dayTime } from '../format.js';
import { joinRows, maxCatchUpPages } from '../state/rows.js';
import { exactEther } from '../text.js';
import { addressLink, blockLink, inOrder, moreButton, row, txLink, type View } from '../view/parts.js';
import type { TokenNames } from './parts.js';

const pageSize = 25;
const maxTransfersInRow = 4;

interface Entry {
  transaction: RpcTransaction;
  receipt: HistoryPage['receipts'][number];
}

interface Listing {
  rows: (Entry & { transfers: TokenTransfer[] })[];
  /** Read but not shown yet: the gateway's pages end with a whole block, however many transactions that is. */
  held: Entry[];
  isLast: boolean;
}

/** What an address sent and received, newest first, in pages. */
export class History {
  readonly #listing: Resource<Listing>;
  #callsFrom = 0;

  constructor(private readonly address: Address, private readonly tokens: TokenNames, refresh: () => void) {
    this.#listing = new Resource((shown) => this.#readNewest(shown), refresh);
  }

  get newest(): string | undefined {
    return this.#listing.value?.rows[0]?.transaction.hash;
  }

  /** Reads the first page again. Older rows that the reader has asked for stay. */
  stale(afterMs: number): void {
    this.#listing.stale(afterMs);
  }

  view(): View {
    return this.#listing.show('the history', (listing) => {
      const older = () => void this.#listing.load((shown) => this.#extend(shown!));
      const gap = this.#callsFrom === 0 ? nothing : html`<p class="note">Before block ${blockLink(this.#callsFrom)},
        this gateway does not know where a contract has paid or called this address.</p>`;
      return listing.rows.length === 0 ? html`<p class="empty">No block has a transaction of this address.</p>${gap}`
        : html`<ol class="rows history">${inOrder(listing.rows.map((one) => this.#row(one)))}</ol>
          ${listing.isLast && listing.held.length === 0 ? nothing : moreButton('Older', older)}${gap}`;
    });
  }

  async #readNewest(shown: Listing | null): Promise<Listing> {
    let newest = await this.#extend({ rows: [], held: [], isLast: false });
    for (let pages = 1; shown !== null && shown.rows.length > pageSize && pages <= maxCatchUpPages; pages++) {
      const rows = joinRows(newest.rows, shown.rows, ({ transaction }) => transaction.hash);
      if (rows !== null) {
        return { ...shown, rows };
      }
      newest = await this.#extend(newest);
    }
    return newest;
  }

  async #extend({ rows, held, isLast }: Listing): Promise<Listing> {
    if (held.length < pageSize && !isLast) {
      const bound = (held.at(-1) ?? rows.at(-1))?.transaction.blockNumber ?? toHex(0);
      try {
        const page = await ask('ots_searchTransactionsBefore', this.address, bound, pageSize);
        held = [...held, ...page.txs.map((transaction, index) => ({ transaction, receipt: page.receipts[index]! }))];
        isLast = page.lastPage;
        this.#callsFrom = Math.max(this.#callsFrom, Number(page.internalCallsFrom ?? 0));
      } catch (error) {
        // The held ones are shown first, as before pruned blocks. The next click then shows the error.
        if (held.length === 0) {
          throw error;
        }
      }
    }
    const added = await Promise.all(held.slice(0, pageSize).map((entry) => this.#withTransfers(entry)));
    return { rows: [...rows, ...added], held: held.slice(pageSize), isLast };
  }

  /** A page's receipts come without logs. */
  async #withTransfers(entry: Entry): Promise<Listing['rows'][number]> {
    const { hash, blockHash } = entry.transaction;
    const known = this.#listing.value?.rows.find(
      ({ transaction }) => transaction.hash === hash && transaction.blockHash === blockHash);
    if (known !== undefined) {
      return known;
    }
    const { logs } = await gateway.getTransactionReceipt({ hash });
    const { address } = this;
    return { ...entry, transfers: tokenTransfers(logs).filter(({ from, to }) => from === address || to === address) };
  }

  #row({ transaction, receipt, transfers }: Listing['rows'][number]): View {
    const { address } = this;
    const hasFailed = BigInt(receipt.status) === 0n;
    const value = hasFailed ? 0n : BigInt(transaction.value);
    const target = transaction.to ?? receipt.contractAddress;

    // A deposit first mints to its sender, even if it then fails.
    const minted = BigInt((transaction as { mint?: string | null }).mint ?? 0);
    const change = (transaction.from === address ? minted - value : 0n) + (target === address ? value : 0n);
    const amounts = [
      ...(change === 0n ? [] : [signed(change > 0n, exactEther(change > 0n ? change : -change))]),
      ...transfers.slice(0, maxTransfersInRow).map(({ token, from, to, amount, isNft }) => {
        const shown = this.tokens.amount(token, amount, isNft);
        return from === to ? html`<p>${shown}</p>` : signed(to === address, shown);
      }),
    ];
    const more = transfers.length - maxTransfersInRow;
    return row(transaction.hash)`<li><div>${txLink(transaction.hash)}<span class="note">${
      dayTime(new Date(receipt.timestamp * 1000).toISOString())}, block ${blockLink(Number(transaction.blockNumber))
    }</span></div>
      <div>${this.#action(transaction, target)} ${hasFailed ? html`<span class="tone-warn">Reverted</span>` : nothing}
        <span class="note mono">${transaction.to === null ? nothing : functionOf(transaction.input)}</span></div>
      <div class="amounts">${amounts}
        ${more > 0 ? html`<span class="note">and ${more} more</span>` : nothing}</div></li>`;
  }

  #action({ from, to, type }: RpcTransaction, target: Address | null): View {
    if ((type as string) === '0x7e') {
      return from === target ? 'From L1' : from === this.address ? html`From L1 to ${addressLink(target)}`
        : html`From L1 by ${addressLink(from)}`;
    }
    if (from === this.address) {
      return to === null ? html`Deploys ${addressLink(target)}` : html`To ${addressLink(to)}`;
    }
    return html`${target !== this.address ? 'Sent by' : to === null ? 'Deployed by' : 'From'} ${addressLink(from)}`;
  }
}

function signed(isIncoming: boolean, amount: View): View {
  return html`<p class=${isIncoming ? 'num tone-good' : 'num'}>${isIncoming ? '+' : '−'}${amount}</p>`;
}
