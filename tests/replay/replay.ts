// Executes a node's blocks again with preconf-prover, and compares each header. Then it holds the ether of both chains
// against each other.
// Usage: node --import tsx replay.ts GENESIS_FILE NODE_URL LAST_BLOCK L1_URL PORTAL
import { readFileSync } from 'node:fs';
import { quantity, type Hex } from '../../clients/prover/dist/base/bytes.js';
import { hashOf } from '../../clients/prover/dist/base/crypto.js';
import { Server } from '../../clients/prover/dist/base/http.js';
import { Executor } from '../../clients/prover/dist/evm/executor.js';
import { fieldsOfReceipt } from '../../clients/prover/dist/evm/receipts.js';
import { Gateway } from '../../clients/prover/dist/gateway/gateway.js';
import { Contract, eventsOf, topicOf } from '../../clients/prover/dist/l1/contracts.js';
import { Endpoints } from '../../clients/prover/dist/l1/endpoints.js';
import { messageOfEvent } from '../../clients/prover/dist/l1/ledger.js';
import { forksOf } from '../../clients/prover/dist/l1/watcher.js';
import { blockZero } from '../../clients/prover/dist/rules/block-zero.js';
import { depositOf, isDeposit } from '../../clients/prover/dist/rules/deposits.js';
import { parseGenesis } from '../../clients/prover/dist/rules/genesis.js';
import { firstDifference, type Difference, type Fields } from '../../clients/prover/dist/rules/header.js';
import { plan, tipAt } from '../../clients/prover/dist/rules/plan.js';
import { placeOf } from '../../clients/prover/dist/rules/schedule.js';
import { State } from '../../clients/prover/dist/state/state.js';
import { noPreimages } from '../../clients/prover/dist/state/trie.js';

const MESSAGE_PASSER = '0x4200000000000000000000000000000000000016';

const [genesisFile, nodeUrl, lastBlock, l1Url, portal] = process.argv.slice(2) as [string, string, string, string, Hex];
const genesis = parseGenesis(readFileSync(genesisFile, 'utf8'));
const [node, l1] = [new Gateway(new Server(nodeUrl)), new Endpoints([l1Url])];

function fail(fault: string): never {
  console.error(fault);
  process.exit(1);
}

function differs(number: bigint, { field }: Difference): never {
  const isForeign = field === 'deposit.sourceHash';
  fail(isForeign ? `block ${number} has a deposit that L1 does not have` : `block ${number} differs in ${field}`);
}

/** The data of the message passer's logs. */
function withdrawalsIn(receipt: Uint8Array): Hex[] {
  const fields = fieldsOfReceipt(receipt);
  return Object.keys(fields)
    .filter((name) => name.endsWith('.address') && fields[name] === MESSAGE_PASSER)
    .map((name) => fields[name.replace('.address', '.data')]!);
}

const wordAt = (data: Hex, index: number): string => data.slice(2 + 64 * index, 2 + 64 * (index + 1));
const sum = (amounts: bigint[]): bigint => amounts.reduce((total, amount) => total + amount, 0n);

// L1 goes on, so all its answers are of one block.
const l1Block = (await l1.block('latest')).number;
const inbox = eventsOf(await l1.logs({ address: genesis.rollup, topics: [topicOf('DepositQueued')] }, 0, l1Block))
  .flatMap((event) => event.name === 'DepositQueued' ? [depositOf(messageOfEvent(event))] : []);
const held = BigInt(await l1.call<Hex>('eth_getBalance', portal, quantity(l1Block)));
const rules = { genesis, forks: await forksOf(new Contract(l1, genesis.rollup, l1Block)) };

const first = blockZero(genesis);
const atStart = firstDifference((await node.block(0n)).header, first.header);
if (atStart) differs(0n, atStart);

const executor = new Executor(genesis);
const preimages = new Map(first.changes.added);
const balances = new Map([...genesis.alloc].map(([address, { balance }]) => [address, balance]));
const withdrawals: Hex[] = [];
let tip = tipAt([first.header]);
for (let number = 1n; number <= BigInt(lastBlock); number++) {
  const block = await node.block(number);
  const place = placeOf(genesis, tip, block.header);
  const consumed = tip.depositCount + (place.index === 0 ? block.transactions.filter(isDeposit).length : 0);
  if (consumed > inbox.length) fail(`block ${number} has a deposit that L1 does not have`);
  const planned = plan(rules, tip, block, place, inbox.slice(tip.depositCount, consumed));
  if ('field' in planned) differs(number, planned);
  const state = new State(tip.header.stateRoot, (hash) => preimages.get(hash) ?? noPreimages(hash));
  const receipts: Uint8Array[] = [];
  const results = await executor.execute(planned, state, receipts);
  const difference = 'field' in results ? results : firstDifference<Fields>(block.header, results);
  if (difference) differs(number, difference);
  for (const [hash, bytes] of state.changes.added) preimages.set(hash, new Uint8Array(bytes));
  for (const { address, account } of state.touched()) balances.set(address, account?.balance ?? 0n);
  withdrawals.push(...receipts.flatMap(withdrawalsIn));
  tip = planned.tip;
}

// Withdrawn ether stays in the message passer, so the L2 holds all that was ever deposited.
const [supply, minted] = [sum([...balances.values()]), sum(inbox.slice(0, tip.depositCount).map(({ mint }) => mint))];
if (supply !== minted) fail(`the L2 has ${supply} wei, and its deposits were ${minted}`);

let paid = 0n;
const selector = hashOf(Buffer.from('finalizedWithdrawals(bytes32)')).slice(0, 10);
for (const data of withdrawals) {
  const call = { to: portal, data: selector + wordAt(data, 3) };
  if (BigInt(await l1.call<Hex>('eth_call', call, quantity(l1Block)))) paid += BigInt(`0x${wordAt(data, 0)}`);
}
const owed = sum(inbox.map(({ mint }) => mint)) - paid;
if (held !== owed) fail(`the portal holds ${held} wei, and deposits less paid withdrawals are ${owed}`);
