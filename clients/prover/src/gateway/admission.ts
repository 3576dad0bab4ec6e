import { equal } from '../base/bytes.js';
import { messagesOf } from '../l1/ledger.js';
import type { View } from '../l1/watcher.js';
import { decodeDeposit, depositOf, encodeDeposit, isDeposit, mostDeposits } from '../rules/deposits.js';
import type { Genesis } from '../rules/genesis.js';
import type { Block, Difference } from '../rules/header.js';
import { plan, type Plan, type Tip } from '../rules/plan.js';
import { placeOf, requireKnownRules, timestampAt } from '../rules/schedule.js';

/**
 * Applies the rules that need no execution to a block that is not on L1. It throws where the block's hash and L1 do
 * not show a difference for certain, because another gateway would believe the report.
 */
export function admit(genesis: Genesis, view: View, parent: Tip, block: Block): Plan | Difference {
  const { header, transactions } = block;
  const name = `block ${parent.header.number + 1n}`;
  if (header.parentHash !== parent.header.hash) throw new Error(`its ${name} does not follow the one before it`);
  const rules = { genesis, forks: view.terms.forks };
  const place = placeOf(genesis, parent, header);
  requireKnownRules(rules, place.slot);
  if (timestampAt(genesis, place) >= view.head.time + view.terms.forkNotice) {
    throw new Error(`its ${name} is so far ahead of L1 that a new fork could apply`);
  }
  const count = place.index === 0 ? Math.min(transactions.filter(isDeposit).length, mostDeposits + 1) : 0;
  const messages = messagesOf(view.ledger, parent.depositCount, count);
  if (messages.length < count) throw new Error(`its ${name} has a deposit that L1 does not show`);
  const result = plan(rules, parent, block, place, messages.map(depositOf));
  if (!('field' in result)) return result;
  if (result.field === 'transactionsRoot') throw new Error(`its ${name} comes with transactions of another root`);
  if (result.field === 'deposit.sourceHash') {
    const [message, raw] = [messages[result.transaction!]!, transactions[result.transaction!]!];
    const isSame = equal(raw, encodeDeposit({ ...depositOf(message), sourceHash: decodeDeposit(raw).sourceHash }));
    if (!isSame && message.block > view.finalized) {
      throw new Error(`its ${name} has another message ${message.index} than L1, which may be reorganising`);
    }
  }
  return result;
}
