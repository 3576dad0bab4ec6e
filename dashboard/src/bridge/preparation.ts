import { encodeFunctionData, type Address, type Hex } from 'viem';
import { tokenBridgeAbi } from '../chain/abi.js';
import { Refusal } from '../text.js';
import type { Chain } from './chain.js';
import { l2, NextStep, type Session } from './session.js';
import type { Token } from './token.js';
import { isFinished, newTransfer, opening, type Transfers } from './transfers.js';

const creationTimeoutMs = 300_000;
const pollEveryMs = 1000;

/**
 * Creates what a token's first deposit lacks, and refuses while the bridge is not open. The chains decide each step,
 * so a repetition resumes, also after somebody else's steps.
 */
export async function prepareCrossing(session: Session, token: Token, transfers: Transfers): Promise<void> {
  const { l1 } = session;
  const { bridge, bridgeOnL2, creation } = token;
  if ((await l2.code(token.onL2)) === undefined && (await l2.balance(session.account)) === 0n) {
    throw new Refusal('A token\'s first deposit creates its contract on L2, which costs gas there. Deposit ETH first.');
  }
  const follow = (hash: Hex) =>
    transfers.save({ ...newTransfer('withdrawal', hash, bridge, 0n, Date.now()), tokens: opening });

  await create(l1, 'the bridge', bridge, creation.deployer, creation.bridge);
  await create(l2, 'the bridge', bridgeOnL2, creation.deployer, creation.bridgeOnL2, follow);
  await create(l2, 'the token', token.onL2, bridgeOnL2, creation.token);
  await session.switchToL1();
  if (await l1.ask((client) => client.readContract({ address: bridge, abi: tokenBridgeAbi, functionName: 'isOpen' }))) {
    return;
  }

  // Whoever created the bridge may never finish its first message, and any later one opens it too.
  if (!transfers.all().some((transfer) => transfer.tokens === opening && !isFinished(transfer))) {
    const data = encodeFunctionData({ abi: tokenBridgeAbi, functionName: 'announce' });
    follow(await session.send(l2, 'the opening of the bridge', { to: bridgeOnL2, data, value: 0n }, ''));
  }
  throw new NextStep('The token bridge is not open yet, so no tokens have moved. '
    + 'Prove and finalize the withdrawal that opens it, under Transfers, and deposit again.');

  async function create(
    chain: Chain, what: string, address: Address, to: Address, data: Hex, sent?: (hash: Hex) => void,
  ): Promise<void> {
    if ((await chain.code(address)) !== undefined) {
      return;
    }

    // That deployer comes from a signed transaction without a chain id, which wallets do not pass on.
    if ((await chain.code(to)) === undefined) {
      throw new Refusal(`${chain.name} lacks the deployer ${to}. This creates it: cloud deposit --token ${token.onL1}`);
    }
    const purpose = `the creation of ${what} on ${chain.name}`;
    const hash = await session.send(chain, purpose, { to, data, value: 0n }, 'Try again.');
    sent?.(hash);
    session.report(`Waiting for ${purpose}…`);
    for (const end = Date.now() + creationTimeoutMs; (await chain.code(address)) === undefined;) {
      if (Date.now() > end || (await chain.receipt(hash))?.status === 'reverted') {
        throw new Refusal(`Transaction ${hash} has not created ${what} on ${chain.name}. Try again.`);
      }
      await new Promise((resolve) => setTimeout(resolve, pollEveryMs));
    }
  }
}
