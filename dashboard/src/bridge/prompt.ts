import { getAbiItem, isAddressEqual, toHex, type Address, type Hex, type PublicClient } from 'viem';
import { messagePasserAbi, rollupAbi, tokenBridgeAbi } from '../chain/abi.js';
import type { Chain } from './chain.js';
import { newTransfer, type Prompt, type Transfer, type Transfers } from './transfers.js';

// A wallet's prompt outlives the page, and its answer then reaches nobody. So a transfer is listed before the wallet
// asks, and its transaction is looked for in the chain's logs.

// One poll searches so many blocks. Most providers allow that.
const searchedBlocks = 1000;

// A reorganisation can put the transaction into a block that was searched, so the newest ones are searched again.
const reorganisedBlocks = 64;

const note = 'The wallet was asked to send this, and the page has no answer. If you confirm it or have done so, it '
  + 'goes on here once it is in a block. If you have rejected it, remove it from the list.';

/** A transfer whose transaction has no hash yet. */
export type Draft = Pick<Transfer, 'kind' | 'to' | 'wei' | 'tokens'> & { amount: bigint };

export function sentTransfer({ kind, to, wei, tokens }: Omit<Draft, 'amount'>, hash: Hex, at: number): Transfer {
  return { ...newTransfer(kind, hash, to, BigInt(wei), at), ...(tokens === undefined ? {} : { tokens }) };
}

/** The list's entry for a transfer that the wallet is about to be asked for. */
export async function askedTransfer(draft: Draft, chain: Chain, from: Address, contract: Address): Promise<Transfer> {
  const [fromBlock, nonce] = await chain.ask((client) =>
    Promise.all([headOf(client), client.getTransactionCount({ address: from, blockTag: 'pending' })]));
  const id = toHex(crypto.getRandomValues(new Uint8Array(32)));
  const prompt = { from, nonce, contract, amount: String(draft.amount), fromBlock };
  return { ...sentTransfer(draft, id, Date.now()), stage: 'asked', note, prompt };
}

/** Replaces the entry by its transaction, if the chain has one. `chain` is null while the wallet is not on L1. */
export async function followPrompt(transfer: Transfer, chain: Chain | null, transfers: Transfers): Promise<void> {
  const prompt = transfer.prompt!;
  if (chain === null) {
    transfers.update(transfer.hash, { note: 'The wallet may have sent this. Switch it to L1 to find out.' });
    return;
  }
  const head = await chain.ask(headOf);
  const toBlock = Math.min(head, prompt.fromBlock + searchedBlocks - 1);
  const found = toBlock < prompt.fromBlock ? [] : await chain.ask((client) => search(client, transfer, toBlock));
  for (const hash of found.filter((one) => transfers.find(one) === null)) {
    if (!(await isEarlier(chain, hash, prompt))) {
      transfers.save(sentTransfer(transfer, hash, transfer.at));
      transfers.remove(transfer.hash);
      return;
    }
  }
  const fromBlock = Math.max(prompt.fromBlock, Math.min(toBlock + 1, head - reorganisedBlocks));
  transfers.update(transfer.hash, { note, prompt: { ...prompt, fromBlock } });
}

async function headOf(client: PublicClient): Promise<number> {
  return Number(await client.getBlockNumber({ cacheTime: 0 }));
}

/** The transactions in which the account has sent this amount to this receiver. */
async function search(client: PublicClient, { kind, to, tokens, prompt }: Transfer, toBlock: number): Promise<Hex[]> {
  const { from, contract, amount, fromBlock } = prompt!;
  const filter = { address: contract, fromBlock: BigInt(fromBlock), toBlock: BigInt(toBlock), strict: true } as const;
  if (tokens !== undefined) {
    const event = getAbiItem({ abi: tokenBridgeAbi, name: 'ERC20BridgeInitiated' });
    return (await client.getLogs({ ...filter, event, args: { from } }))
      .filter(({ args }) => isAddressEqual(args.to, to) && args.amount === BigInt(amount))
      .map((log) => log.transactionHash);
  }
  const [queued, passed] = [
    getAbiItem({ abi: rollupAbi, name: 'DepositQueued' }), getAbiItem({ abi: messagePasserAbi, name: 'MessagePassed' }),
  ];
  const logs = kind === 'deposit' ? await client.getLogs({ ...filter, event: queued, args: { sender: from, to } })
    : await client.getLogs({ ...filter, event: passed, args: { sender: from, target: to } });
  return logs.filter(({ args }) => args.value === BigInt(amount)).map((log) => log.transactionHash);
}

/** An equal transfer that was on its way already. A wallet that sends through a relayer uses no nonce of its own. */
async function isEarlier(chain: Chain, hash: Hex, { from, nonce }: Prompt): Promise<boolean> {
  const sent = await chain.transaction(hash);
  return sent === null || (isAddressEqual(sent.from, from) && sent.nonce < nonce);
}
