import { encodeFunctionData, isAddressEqual, type Address, type Hex } from 'viem';
import { buildProveWithdrawal, getWithdrawals } from 'viem/op-stack';
import { api, read } from '../api/client.js';
import type { Network, Withdrawals } from '../api/types.js';
import { messagePasser, messagePasserAbi, portalAbi } from '../chain/abi.js';
import { readToken } from '../chain/tokens.js';
import { dayTime, short } from '../format.js';
import { exactEther, Refusal } from '../text.js';
import type { Chain } from './chain.js';
import { failureOnL2, followUnmined } from './inclusion.js';
import { checkTakesWithdrawal } from './receivers.js';
import { findPortal, l2, type BeforePrompt, type Session } from './session.js';
import { amountOf } from './token.js';
import { opening, type Transfer } from './transfers.js';

/** A risk that the user may accept. */
export class Warning extends Refusal {}

type Progress = Withdrawals['withdrawals'][number];

// Gas of the call that pays on L1: the default and the maximum of contracts/src/MessagePasser.sol.
const leastCallGas = 100_000n;
const mostCallGas = 10_000_000n;

// How long the wallet's node may take to learn of a transaction, before the page offers to send it again.
const propagationMs = 120_000;

/** Simulates the payment on L1 and the start on L2, and starts the withdrawal. */
export async function withdraw(
  session: Session, to: Address, wei: bigint, isWarned: boolean, before: BeforePrompt,
): Promise<Hex> {
  const { l1, portal } = session;
  await session.checkRuns();
  await session.checkFunds(l2, 'the withdrawal', wei);
  checkTakesWithdrawal(session, to);
  await session.checkReceiver(l2, l1, to);

  const held = await l1.balance(portal);
  const payment = (await l1.code(to)) === undefined ? { gas: 0n }
    : await l1.simulate(portal, { to, value: wei }, held < wei ? wei : undefined);
  if ('failure' in payment || payment.gas > mostCallGas) {
    const reason = 'failure' in payment ? payment.failure : `it needs more than ${mostCallGas} gas`;
    throw new Refusal(`The receiver takes no ETH on L1: ${reason}. Name another receiver.`);
  }

  // Balances of block 0 have no deposit behind them.
  if (held < wei && !isWarned) {
    throw new Warning(
      `The portal on L1 holds only ${exactEther(held)}. It pays this withdrawal once deposits cover it.`);
  }
  const wanted = payment.gas + payment.gas / 2n;
  const gas = wanted < leastCallGas ? leastCallGas : wanted > mostCallGas ? mostCallGas : wanted;
  const data = encodeFunctionData({ abi: messagePasserAbi, functionName: 'initiateWithdrawal', args: [to, gas, '0x'] });
  return session.send(l2, 'the withdrawal', { to: messagePasser, data, value: wei }, 'Check the amount.', before);
}

/** Sends the step that is due on L1: the proof, or the payment. */
export async function advance(
  session: Session, hash: Hex, stage: 'provable' | 'payable',
): Promise<{ hash: Hex; withdrawal: Hex }> {
  const { l1, portal } = session;
  const progress = await findProgress(hash);
  const receipt = await l2.receipt(hash);
  const logs = receipt?.logs.filter((log) => isAddressEqual(log.address, messagePasser)) ?? [];
  const withdrawal = getWithdrawals({ logs }).find(({ withdrawalHash }) => withdrawalHash === progress?.hash);
  if (receipt === null || withdrawal === undefined || progress?.step !== stage) {
    throw new Refusal('The withdrawal is at another step now.');
  }
  const command = `cloud withdraw --transaction ${hash}`;
  const send = async (purpose: string, data: Hex, remedy: string) => ({
    hash: await session.send(l1, purpose, { to: portal, data, value: 0n }, `The withdrawal stays valid. ${remedy}`),
    withdrawal: withdrawal.withdrawalHash,
  });

  if (stage === 'payable') {
    const held = await l1.balance(portal);
    if (held < withdrawal.value) {
      throw new Refusal(`The portal on L1 holds ${exactEther(held)}, less than the withdrawal. `
        + 'The withdrawal stays valid; finalize it once deposits cover it.');
    }
    const data = encodeFunctionData(
      { abi: portalAbi, functionName: 'finalizeWithdrawalTransaction', args: [withdrawal] });
    const redirect = `If the receiver rejects ETH, the sender can run: ${command} --redirect ADDRESS`;
    return send('the payment', data, withdrawal.value === 0n ? '' : redirect);
  }

  const contract = { address: portal, abi: portalAbi };
  const proveAgainst = async (outputIndex: bigint) => {
    const found = await l1.ask(
      (client) => client.readContract({ ...contract, functionName: 'getL2Output', args: [outputIndex] }));
    const output = { ...found, outputIndex };
    return l2.ask((client) => buildProveWithdrawal(client, { chain: null, output, withdrawal }));
  };
  const [first, count] = await l1.ask((client) => Promise.all([
    client.readContract({ ...contract, functionName: 'getL2OutputIndexAfter', args: [receipt.blockNumber] }),
    client.readContract({ ...contract, functionName: 'nextOutputIndex' }),
  ]));
  const otherwise = `Try again later, or run: ${command}`;

  // The first output's challenge period ends soonest. A gateway that has pruned its state may have the newest one's.
  const proof = await proveAgainst(first).catch(() => proveAgainst(count - 1n)).catch((error: Refusal) => {
    throw new Refusal(`${error.message} ${otherwise}`, { cause: error });
  });
  const args = [withdrawal, proof.l2OutputIndex, proof.outputRootProof, proof.withdrawalProof] as const;
  const data = encodeFunctionData({ abi: portalAbi, functionName: 'proveWithdrawalTransaction', args });
  return send('the proof', data, otherwise);
}

/** Milliseconds from a withdrawal's proof to its payment; null for a rollup without withdrawals. */
export async function readDelay(l1: Chain, network: Network): Promise<number | null> {
  const address = await findPortal(l1, network);
  return address === null ? null : 1000 * Number(await l1.ask(
    (client) => client.readContract({ address, abi: portalAbi, functionName: 'FINALIZATION_PERIOD_SECONDS' })));
}

/** The first withdrawal of an L2 transaction that is not finalized, or else a refused one, or else its last one. */
export async function findProgress(hash: Hex): Promise<Progress | undefined> {
  const { withdrawals } = await read(
    (signal) => api.GET('/api/v1/transactions/{hash}/withdrawals', { params: { path: { hash } }, signal }));
  const unpaid = withdrawals.filter(({ step }) => step !== 'paid');
  return unpaid.find(({ step }) => step !== 'refused') ?? unpaid[0] ?? withdrawals.at(-1);
}

/** What has changed about a withdrawal. `l1` is null while the wallet is not on L1. */
export async function followWithdrawal(transfer: Transfer, l1: Chain | null): Promise<Partial<Transfer>> {
  const { hash, pending } = transfer;
  const receipt = await l2.receipt(hash);
  if (receipt === null) {
    return followUnmined(l2, transfer, 'If it was sped up, follow the new transaction\'s hash below.');
  }
  if (receipt.status !== 'success') {
    const reason = await failureOnL2(hash);
    return { stage: 'failed', note: `The withdrawal failed on L2: ${reason}. The funds are still there.` };
  }
  const progress = await findProgress(hash);
  if (progress === undefined) {
    return { stage: 'failed', note: 'The transaction succeeded on L2, but withdraws nothing.' };
  }

  // The target of a token's withdrawal is the bridge.
  const { payment } = progress;
  const to = (payment?.to ?? progress.target) as Address;
  const tokens = transfer.tokens === undefined && payment?.l2Token != null
    ? { tokens: await readAmount(payment.l2Token as Address, BigInt(payment.amount)) } : {};
  const seen = { ...describe(progress), to, wei: progress.value, ...tokens };
  if (transfer.tokens === opening && seen.stage === 'paid') {
    seen.note = 'It is finalized on L1. Deposit the tokens now.';
  }
  if (pending === null) {
    return seen;
  }
  if (pending.stage !== seen.stage || pending.withdrawal !== progress.hash) {
    return { ...seen, pending: null };
  }
  const purpose = pending.stage === 'provable' ? 'proof' : 'payment';
  if (l1 === null) {
    return { ...seen, note: `The ${purpose} is sent. If nothing changes, switch the wallet to L1.` };
  }
  const status = (await l1.receipt(pending.hash))?.status;
  const isLost = status === undefined && Date.now() - pending.at > propagationMs
    && (await l1.transaction(pending.hash)) === null;
  if (status === 'reverted' || isLost) {
    const fate = isLost ? 'is unknown to L1' : 'failed on L1';
    return { ...seen, pending: null, setback: `The ${purpose} in transaction ${pending.hash} ${fate}. Send it again.` };
  }
  return { ...seen, note: `The ${purpose} is sent. Waiting for L1 to include it.` };
}

async function readAmount(token: Address, amount: bigint): Promise<string> {
  const { symbol, decimals } = await readToken(token);
  const name = symbol ?? short(token);
  return amountOf(decimals === null ? { symbol: `units of ${name}`, decimals: 0 } : { symbol: name, decimals }, amount);
}

const holds = {
  delay: '',
  challenge: ' Until then verifiers can challenge the state that it is proven against.',
  pause: ' Until then the guardian has paused payouts.',
} as const;

/** A withdrawal's stage, and what it waits for. */
function describe({ step, payableAt, waitsFor, next }: Progress): Pick<Transfer, 'stage' | 'note'> {
  if (waitsFor === 'veto') {
    return {
      stage: 'started',
      note: 'A verifier\'s veto stops payouts. It goes on when the veto is lifted. '
        + 'If the chain ends instead, the command cloud claim recovers the ETH.',
    };
  }
  switch (step) {
    case 'sent': return { stage: 'started', note: 'It has left L2. Waiting for its block to reach L1.' };
    case 'checkpointed': return { stage: 'started', note: 'Its block is on L1. Waiting for the proof of its epoch.' };
    case 'proven': return { stage: 'started', note: 'Its epoch is proven. Waiting for the portal to get that state.' };
    case 'provable': return { stage: step, note: 'It can be proven on L1 now.' };
    case 'delayed': return {
      stage: step,
      note: `It is proven, and can be finalized from ${dayTime(payableAt)}.${holds[waitsFor ?? 'delay']}`,
    };
    case 'payable': return { stage: step, note: 'The delay is over. Finalizing it pays the receiver.' };
    case 'refused': return { stage: step, note: `Not paid: ${next}` };
    case 'paid': return { stage: step, note: 'It is paid on L1.' };
  }
}
