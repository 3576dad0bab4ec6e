import { isAddressEqual, zeroAddress, type Address } from 'viem';
import { readAddress } from '../chain/address.js';
import { Refusal } from '../text.js';

// The rules here are those of Cli/Funds/Receivers.cs. Both pass tests/vectors/bridge/checks.json.

export type RollupContracts = Record<'rollup' | 'portal', Address>;
export type TokenContracts = Record<'onL1' | 'onL2' | 'bridge' | 'bridgeOnL2', Address>;

// The addresses at which the OP Stack has its contracts.
const firstReserved = 0x4200000000000000000000000000000000000000n;
const lastReserved = firstReserved + 0x42n;

/** Null for an empty field, which stands for the sender. */
export function readReceiver(text: string): Address | null {
  const address = text.trim() === '' ? null : readAddress(text, 'The receiver');
  if (address === zeroAddress) {
    throw new Refusal('The receiver is the zero address, where the funds would be lost. Name another receiver.');
  }
  return address;
}

/** Refuses tokens for the token's own contracts and the chain's, which never pass them on. */
export function checkTakesTokens({ rollup, portal }: RollupContracts, token: TokenContracts, to: Address): void {
  if ([token.onL1, token.onL2, token.bridge, token.bridgeOnL2, portal, rollup].some((own) => isAddressEqual(own, to))) {
    throw new Refusal('The receiver is the token or a contract of the rollup, where tokens are lost. Name another.');
  }
  if (BigInt(to) >= firstReserved && BigInt(to) <= lastReserved) {
    throw new Refusal('The receiver is reserved for the chain\'s own contracts, where tokens are lost. Name another.');
  }
}

/** Refuses a withdrawal of ETH that the portal would never pay. */
export function checkTakesWithdrawal({ rollup, portal }: RollupContracts, to: Address): void {
  if (isAddressEqual(to, portal) || isAddressEqual(to, rollup)) {
    throw new Refusal('L1 pays no withdrawal to a contract of the rollup. Name another receiver.');
  }
}
