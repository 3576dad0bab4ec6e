import { html } from 'lit-html';
import type { Block, Transaction } from 'viem';
import { Resource } from '../api/resource.js';
import { gateway } from '../chain/gateway.js';
import { compact, count, dayTime } from '../format.js';
import { exactEther } from '../text.js';
import { addressLink, blockLink, inOrder, panel, right, row, table, txLink, type View } from '../view/parts.js';

const pollEveryMs = 4000;
const searchedBlocks = 50;
const shown = 12;

interface Listing {
  blocks: Block<bigint, false, 'latest'>[];
  transactions: Transaction[];
}

/** The newest blocks and transactions. Each is read once, since the page spends the quota of clients without a key. */
export class Newest {
  readonly #listing: Resource<Listing>;

  constructor(refresh: () => void) {
    this.#listing = new Resource((known) => read(known ?? { blocks: [], transactions: [] }), refresh, pollEveryMs);
  }

  view(): View {
    const head = ['Block', 'Time', right('Transactions'), right('Gas')];
    return this.#listing.show('the blocks', ({ blocks, transactions }) => html`
      ${panel('Newest blocks', table('Blocks', head, blocks.slice(0, shown).map(blockRow)))}
      ${panel('Newest transactions', transactions.length === 0
        ? html`<p class="empty">The newest ${blocks.length} blocks have none.</p>`
        : html`<ol class="rows history">${inOrder(transactions.map(transactionRow))}</ol>`)}`);
  }
}

async function read(known: Listing): Promise<Listing> {
  const head = await gateway.getBlock();
  const older = await Promise.allSettled(Array.from({ length: Math.min(searchedBlocks - 1, Number(head.number)) },
    async (_, index) => {
      const blockNumber = head.number - BigInt(index + 1);
      return known.blocks.find(({ number }) => number === blockNumber) ?? await gateway.getBlock({ blockNumber });
    }));

  // The list ends at a pruned block, or at one that a reorganisation has replaced. The next poll asks for it again.
  const blocks = [head];
  for (const answer of older) {
    if (answer.status === 'rejected' || answer.value.hash !== blocks.at(-1)!.parentHash) {
      break;
    }
    blocks.push(answer.value);
  }
  const newest = blocks.flatMap((block) => block.transactions.slice(-shown).reverse().map((hash) => ({ block, hash })));
  const transactions = await Promise.all(newest.slice(0, shown).map(async ({ block, hash }) =>
    known.transactions.find((one) => one.hash === hash && one.blockHash === block.hash)
      ?? await gateway.getTransaction({ hash })));
  return { blocks, transactions };
}

function blockRow({ number, timestamp, transactions, gasUsed }: Listing['blocks'][number]): View {
  return row(number)`<tr><th scope="row">${blockLink(Number(number))}</th>
    <td class="num">${dayTime(new Date(Number(timestamp) * 1000).toISOString())}</td>
    <td class="right num">${count(transactions.length)}</td>
    <td class="right num">${compact(Number(gasUsed))}</td></tr>`;
}

function transactionRow({ hash, blockNumber, from, to, value }: Transaction): View {
  return row(hash)`<li><div>${txLink(hash)}<span class="note">block ${blockLink(Number(blockNumber))}</span></div>
    <div>${addressLink(from)} ${to === null ? 'deploys a contract' : html`to ${addressLink(to)}`}</div>
    <div class="amounts num">${value === 0n ? '' : exactEther(value)}</div></li>`;
}
