import {
  concat, encodeFunctionData, isAddressEqual, keccak256, parseEventLogs, zeroHash, type Address, type Hex, type Log,
} from 'viem';
import { serializeTransaction } from 'viem/op-stack';
import { rollupAbi, tokenBridgeAbi } from '../chain/abi.js';
import { Refusal } from '../text.js';
import type { Chain } from './chain.js';
import { failureOnL2, followUnmined } from './inclusion.js';
import { l2, type BeforePrompt, type Session } from './session.js';
import type { Transfer } from './transfers.js';

// Of contracts/src/InboxModule.sol: a message pays for at least this much gas, and has at most that much.
const prepaidGas = 125_000n;
const mostGas = 1_000_000n;

/** Simulates a deposit on both chains, and sends it to L1. */
export async function deposit(session: Session, to: Address, wei: bigint, before: BeforePrompt): Promise<Hex> {
  const { account, l1 } = session;
  await session.checkRuns();
  await session.checkProving();
  await session.checkBacked();
  await session.checkFunds(l1, 'the deposit', wei);
  await session.checkReceiver(l1, l2, to);

  // On L2 the ETH is first minted to the sender, and then sent.
  const simulation = await l2.simulate(account, { to, value: wei }, (await l2.balance(account)) + wei);
  if ('failure' in simulation) {
    throw new Refusal(`L2 rejects the deposit: ${simulation.failure}. Name another receiver.`);
  }
  if (simulation.gas > mostGas) {
    throw new Refusal(`L2 needs ${simulation.gas} gas to pay the receiver, and a deposit has at most ${mostGas}. `
      + 'Deposit to your own account, and send the ETH on from there.');
  }

  // The state can change in the slots before the deposit runs, hence the margin.
  const wanted = simulation.gas + simulation.gas / 2n;
  const gas = wanted < prepaidGas ? prepaidGas : wanted > mostGas ? mostGas : wanted;
  const data = encodeFunctionData({ abi: rollupAbi, functionName: 'deposit', args: [to, gas, '0x'] });
  return session.send(l1, 'the deposit', { to: session.rollup, data, value: wei }, 'Try again later.', before);
}

/** What has changed about a deposit. `l1` is null while the wallet is not on L1. */
export async function followDeposit(transfer: Transfer, rollup: Address, l1: Chain | null): Promise<Partial<Transfer>> {
  const { hash, arrival } = transfer;
  const arrived = arrival === null ? null : await l2.receipt(arrival);
  if (arrived !== null && transfer.tokens !== undefined) {
    const returned = parseEventLogs({ abi: tokenBridgeAbi, eventName: 'DepositReturned', logs: arrived.logs });
    return arrived.status === 'success' && returned.length === 0
      ? { stage: 'arrived', note: `The tokens are on L2 since block ${arrived.blockNumber}.` }
      : { stage: 'failed', note: 'L2 has not minted the tokens. Follow its transaction as a withdrawal.' };
  }
  if (arrived?.status === 'success') {
    return { stage: 'arrived', note: `The ETH is on L2 since block ${arrived.blockNumber}.` };
  }
  if (arrived !== null) {
    const reason = await failureOnL2(arrived.transactionHash);
    return { stage: 'failed', note: `The deposit failed on L2: ${reason}. The ETH is in ${arrived.from} on L2.` };
  }
  if (l1 === null) {
    return arrival === null ? { note: 'Switch the wallet to L1 to follow this deposit. It arrives either way.' } : {};
  }

  // Read on every poll: after a reorganisation of L1 the message can have another place, and so another hash.
  const receipt = await l1.receipt(hash);
  if (receipt === null) {
    return followUnmined(l1, transfer, 'A deposit that was sped up still arrives; see the receiver\'s history.');
  }
  const queued = arrivalOf(receipt.logs, rollup);
  return queued === null
    ? { stage: 'failed', note: `The deposit failed on L1 in block ${receipt.blockNumber}. Only its fee is paid.` }
    : { stage: 'queued', note: 'L1 has the deposit. It reaches L2 within a few slots.', arrival: queued };
}

/** The L2 transaction of the deposit in an L1 receipt, as Core/Protocol/Deposits/InboxMessage.cs derives it. */
function arrivalOf(logs: Log[], rollup: Address): Hex | null {
  const own = logs.filter((log) => isAddressEqual(log.address, rollup));
  const [queued] = parseEventLogs({ abi: rollupAbi, eventName: 'DepositQueued', logs: own });
  if (queued === undefined) {
    return null;
  }
  const { sender, to, value, gasLimit, data, inHash } = queued.args;
  const sourceHash = keccak256(concat([zeroHash, inHash]));
  return keccak256(
    serializeTransaction({ type: 'deposit', sourceHash, from: sender, to, mint: value, value, gas: gasLimit, data }));
}
