import { encodeFunctionData, erc20Abi, isAddressEqual, size, zeroHash, type Address, type Hex } from 'viem';
import { api, read } from '../api/client.js';
import { rebasingAbi, tokenBridgeAbi } from '../chain/abi.js';
import { readAddress } from '../chain/address.js';
import { plain, Refusal, sentenceOf, units } from '../text.js';
import type { Chain } from './chain.js';
import { readGetters } from './getters.js';
import { prepareCrossing } from './preparation.js';
import { checkTakesTokens, type TokenContracts } from './receivers.js';
import { absent, l2, NextStep, Uncertain, type BeforePrompt, type Session } from './session.js';
import type { Transfers } from './transfers.js';

export type Token = TokenContracts & {
  symbol: string;
  decimals: number;
  /** False where the token does not state them. Its amounts are then in its smallest unit. */
  hasDecimals: boolean;
  creation: { deployer: Address } & Record<'bridge' | 'bridgeOnL2' | 'token', Hex>;
};

// Of the gas that a withdrawal has on L1 (contracts/src/L2StandardBridge.sol), what is left for the token.
const transferGas = 150_000n;
const approvalTimeoutMs = 300_000;

/** Finds a token by its address on either chain. */
export async function findToken(l1: Chain, typed: string): Promise<Token> {
  const address = readAddress(typed, 'The token');
  const remote = (await l2.code(address)) === undefined ? null : await l2.ask(
    (client) => client.readContract({ address, abi: tokenBridgeAbi, functionName: 'remoteToken' }).catch(absent));
  const onL1 = remote ?? address;
  const params = { path: { address: onL1 }, query: await readGetters(l1, onL1) };
  const token = await read((signal) => api.GET('/api/v1/tokens/{address}', { params, signal })) as Token;

  // Any contract can name a token of L1. Only the bridge's own has the address that follows from it.
  if (remote !== null && !isAddressEqual(token.onL2, address)) {
    throw new Refusal('The bridge has not made this token, or it was renamed on L1. The cloud commands can tell.');
  }
  const hasDecimals = size(params.query.decimals) >= 32 && BigInt(params.query.decimals.slice(0, 66)) <= 255n;
  return { ...token, symbol: plain(token.symbol, 16).trim() || 'tokens', hasDecimals };
}

export function amountOf({ symbol, decimals }: Pick<Token, 'symbol' | 'decimals'>, amount: bigint): string {
  return `${units(amount, decimals)}\u00a0${symbol}`;
}

/** Prepares a first crossing, approves exactly the amount, and deposits it. */
export async function depositToken(
  session: Session, token: Token, to: Address, amount: bigint, transfers: Transfers, before: BeforePrompt,
): Promise<Hex> {
  const { account, l1, sent } = session;
  await check(session, l1, token, to, amount);
  await session.checkProving();
  await checkRebasing(session, token);
  try {
    await prepareCrossing(session, token, transfers);
    const allowed = await l1.ask((client) => client.readContract(
      { address: token.onL1, abi: erc20Abi, functionName: 'allowance', args: [account, token.bridge] }));

    // Some tokens change an allowance only from or to zero.
    for (const sum of allowed >= amount ? [] : allowed === 0n ? [amount] : [0n, amount]) {
      const data = encodeFunctionData({ abi: erc20Abi, functionName: 'approve', args: [token.bridge, sum] });
      const hash = await session.send(l1, 'the approval', { to: token.onL1, data, value: 0n }, '');
      session.report('Waiting for L1 to include the approval…');
      await l1.ask((client) => client.waitForTransactionReceipt({ hash, timeout: approvalTimeoutMs }));
    }
    const call = { to: token.bridge, data: crossing(token.onL1, token.onL2, to, amount, 0n), value: 0n };
    const remedy = 'The bridge takes only tokens that it can transfer in full.';
    return await session.send(l1, 'the deposit', call, remedy, before);
  } catch (error) {
    const Kind = error instanceof NextStep ? NextStep : Uncertain;
    throw sent.length === 0 ? error : new Kind(`Sent: ${sent.join(', ')}. ${sentenceOf(error)}`);
  }
}

/** Simulates the payment on L1, and starts the withdrawal. */
export async function withdrawToken(
  session: Session, token: Token, to: Address, amount: bigint, before: BeforePrompt,
): Promise<Hex> {
  const { l1 } = session;
  await check(session, l2, token, to, amount);
  const data = encodeFunctionData({ abi: erc20Abi, functionName: 'transfer', args: [to, amount] });
  const call = { to: token.onL1, data, value: 0n };
  const payment = await l1.simulate(token.bridge, call);
  if ('failure' in payment || (await l1.ask((one) => one.call({ ...call, account: token.bridge }))).data === zeroHash) {
    const reason = 'failure' in payment ? payment.failure : 'it answers false';
    throw new Refusal(`The token on L1 rejects the payment: ${reason}. Name another receiver.`);
  }
  const extra = payment.gas + payment.gas / 2n - transferGas;
  const start = crossing(token.onL2, token.onL1, to, amount, extra > 0n ? extra : 0n);
  return session.send(
    l2, 'the withdrawal', { to: token.bridgeOnL2, data: start, value: 0n }, 'Check the amount.', before);
}

async function check(session: Session, source: Chain, token: Token, to: Address, amount: bigint): Promise<void> {
  await session.checkRuns();
  checkTakesTokens(session, token, to);
  await session.checkReceiver(source, source === l2 ? session.l1 : l2, to);

  // The L2 address follows from the token's name, so a renamed token would get a second one.
  if ((await l2.code(token.onL2)) === undefined && (await balanceOf(session.l1, token.onL1, token.bridge)) > 0n) {
    throw new Refusal('The bridge holds this token already, so it may have been renamed. The cloud commands can tell.');
  }
  const held = await balanceOf(source, source === l2 ? token.onL2 : token.onL1, session.account);
  if (held < amount) {
    throw new Refusal(`The account has only ${amountOf(token, held)} on ${source.name}.`);
  }
}

/** The L2 token keeps its amount, so a balance that changes by itself would be lost, or taken. */
async function checkRebasing({ l1, account }: Session, { onL1, onL2, bridge }: Token): Promise<void> {
  const shares = await Promise.all(rebasingAbi.map(({ name }) => l1.ask((client) =>
    client.readContract({ address: onL1, abi: rebasingAbi, functionName: name, args: [account] }).catch(absent))));
  const owed = await l1.ask((client) => client.readContract(
    { address: bridge, abi: tokenBridgeAbi, functionName: 'deposits', args: [onL1, onL2] }).catch(absent));
  if (shares.some((answer) => answer !== null) || await balanceOf(l1, onL1, bridge) < (owed ?? 0n)) {
    throw new Refusal('The token on L1 rebases: its balances change without a transfer, which the bridge cannot '
      + 'carry. Deposit a wrapped form of it, whose balances stay.');
  }
}

export async function balanceOf(chain: Chain, address: Address, holder: Address): Promise<bigint> {
  return (await chain.code(address)) === undefined ? 0n : chain.ask(
    (client) => client.readContract({ address, abi: erc20Abi, functionName: 'balanceOf', args: [holder] }));
}

function crossing(local: Address, remote: Address, to: Address, amount: bigint, extraGas: bigint): Hex {
  const args = [local, remote, to, amount, Number(extraGas), '0x'] as const;
  return encodeFunctionData({ abi: tokenBridgeAbi, functionName: 'bridgeERC20To', args });
}
