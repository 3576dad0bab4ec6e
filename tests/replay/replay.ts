// Executes a node's blocks again, and compares each header. Then it holds the ether of both chains against each other.
// Usage: node --import tsx replay.ts GENESIS_FILE NODE_URL LAST_BLOCK L1_URL PORTAL
import { readFileSync } from 'node:fs';
import { RLP } from '@ethereumjs/rlp';
import {
  bytesToBigInt, bytesToHex, concatBytes, hexToBytes, type PrefixedHexString as Hex, utf8ToBytes,
} from '@ethereumjs/util';
import { Chain, DEPOSIT_TYPE } from './chain.js';
import { differences, type Genesis, headerOf, keccak, word } from './header.js';

const MESSAGE_PASSER = '0x4200000000000000000000000000000000000016';
const DEPOSIT_QUEUED = 'DepositQueued(uint256,address,address,uint256,uint64,bytes,bytes32)';
const MINT_MASK = 2n ** 128n - 1n;

const [genesisFile, node, lastBlock, l1, portal] = process.argv.slice(2) as [string, string, string, string, Hex];
const genesis = JSON.parse(readFileSync(genesisFile, 'utf8')) as Genesis;

async function ask<T = Hex>(url: string, method: string, ...params: unknown[]): Promise<T> {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
  const answer = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  const { result, error } = await answer.json() as { result: T; error?: { message: string } };
  if (error) throw new Error(`${method}: ${error.message}`);
  return result;
}

function must(holds: boolean, fault: string): void {
  if (holds) return;
  console.error(fault);
  process.exit(1);
}

const wordAt = (data: Uint8Array, index: number): Uint8Array => data.slice(32 * index, 32 * (index + 1));
const selectorOf = (signature: string): Uint8Array => keccak(utf8ToBytes(signature)).slice(0, 4);
const sum = (amounts: bigint[]): bigint => amounts.reduce((total, amount) => total + amount, 0n);

// L1 goes on, so all its answers are of one block.
const l1Block = await ask(l1, 'eth_blockNumber');
const topics = [bytesToHex(keccak(utf8ToBytes(DEPOSIT_QUEUED)))];
const filter = { address: genesis.rollup, topics, fromBlock: '0x0', toBlock: l1Block };
const inbox = (await ask<{ data: Hex }[]>(l1, 'eth_getLogs', filter)).map(({ data }) => ({
  mint: bytesToBigInt(wordAt(hexToBytes(data), 0)) & MINT_MASK,
  source: bytesToHex(keccak(word(0), wordAt(hexToBytes(data), 3))),
}));
const held = BigInt(await ask(l1, 'eth_getBalance', portal, l1Block));

// The answer is an offset, a length, and a name and a time for each fork.
const query = { to: genesis.rollup, data: bytesToHex(selectorOf('forks()')) };
const listed = hexToBytes(await ask(l1, 'eth_call', query, l1Block));
const forks = Array.from({ length: Number(bytesToBigInt(wordAt(listed, 1))) }, (_, i) =>
  ({ name: bytesToHex(wordAt(listed, 2 + 2 * i)), time: Number(bytesToBigInt(wordAt(listed, 3 + 2 * i))) }));

const chain = await Chain.open(genesis, forks);
let consumed = 0;
for (let number = 0; number <= Number(lastBlock); number++) {
  const block = RLP.decode(await ask(node, 'debug_getRawBlock', `0x${number.toString(16)}`));
  const [fields, transactions] = block as [Uint8Array[], Uint8Array[]];
  for (const raw of transactions.filter((one) => one[0] === DEPOSIT_TYPE)) {
    const [source] = RLP.decode(raw.slice(1)) as [Uint8Array];
    must(bytesToHex(source) === inbox[consumed++]?.source, `block ${number} has a deposit that L1 does not have`);
  }
  if (number > 0) await chain.execute(headerOf(fields), transactions);
  const differing = differences(chain.head, headerOf(fields));
  must(differing.length === 0, `block ${number} differs in ${differing.join(', ')}`);
}

// Withdrawn ether stays in the message passer, so the L2 holds all that was ever deposited.
const supply = await chain.supply(), minted = sum(inbox.slice(0, consumed).map(({ mint }) => mint));
must(supply === minted, `the L2 has ${supply} wei, and its deposits were ${minted}`);

let paid = 0n;
const selector = selectorOf('finalizedWithdrawals(bytes32)');
for (const [, , data] of chain.logs.filter(([address]) => bytesToHex(address) === MESSAGE_PASSER)) {
  const call = { to: portal, data: bytesToHex(concatBytes(selector, wordAt(data, 3))) };
  if (BigInt(await ask(l1, 'eth_call', call, l1Block))) paid += bytesToBigInt(wordAt(data, 0));
}
const owed = sum(inbox.map(({ mint }) => mint)) - paid;
must(held === owed, `the portal holds ${held} wei, and deposits less paid withdrawals are ${owed}`);
