import { ponder } from 'ponder:registry';
import { row, total } from 'ponder:schema';
import { stringify } from 'viem';

const record = (name, kind, describe) => ponder.on(name, async ({ event, context: { db } }) => {
  const id = `${name} ${event.id}`;
  const place = { kind, height: Number(event.block.number), block: event.block.hash, hash: event.transaction?.hash };
  await db.insert(row).values({ id, json: stringify({ id, ...place, ...(await describe(event, db)) }) });
});

// Ponder loads only the fields that a handler reads by name.
const call = ({ trace: { type, from, to, value, input, gasUsed } }) => ({ type, from, to, value, input, gasUsed });
const receipt = ({ transactionReceipt: { status, gasUsed } }) => ({ status, gasUsed });

record('Every:block', 'block', ({ block }) => ({ stateRoot: block.stateRoot }));
record('Depositor:transaction:from', 'transaction', receipt);
record('Depositor:transfer:from', 'trace', call);
record('Weth.deposit()', 'trace', call);
record('Weth.withdraw()', 'trace', call);

// The running total is wrong for ever if a log counts twice.
record('Weth:Deposit', 'log', async ({ args, log }, db) => {
  const { wei } = await db.insert(total).values({ id: 'all', wei: args.value })
    .onConflictDoUpdate((before) => ({ wei: before.wei + args.value }));
  return { logIndex: log.logIndex, to: args.to, value: args.value, total: wei };
});
