import { getAddress, isAddress, parseUnits, zeroAddress, type Address, type Hex } from 'viem';
import { Refusal } from '../wallet.js';

/** The smallest units of an amount. Nothing is rounded, and a comma is not guessed at. */
export function readAmount(text: string, symbol = 'ETH', decimals = 18): bigint {
  const amount = text.trim();
  if (!/^(\d{1,20}(\.\d*)?|\.\d+)$/.test(amount) || (amount.split('.')[1] ?? '').length > decimals) {
    throw new Refusal(
      `The amount is not a number of ${symbol}. Write it like 0.5, with a point and at most ${decimals} decimals.`);
  }
  const units = parseUnits(amount, decimals);
  if (units === 0n) {
    throw new Refusal(`The amount is zero. Enter how much ${symbol} to move.`);
  }
  return units;
}

/** The receiver in lower case; null for an empty field, which stands for the sender. */
export function readReceiver(text: string): Address | null {
  const address = text.trim();
  if (address === '') {
    return null;
  }
  if (!isAddress(address, { strict: false })) {
    throw new Refusal('The receiver is not an address. An address is 0x and 40 hex digits.');
  }
  if (/[a-f]/.test(address) && /[A-F]/.test(address) && getAddress(address) !== address) {
    throw new Refusal('The receiver has a wrong checksum (EIP-55), so it is probably mistyped. Copy it again.');
  }
  if (address === zeroAddress) {
    throw new Refusal('The receiver is the zero address, where the ETH would be lost. Name another receiver.');
  }
  return address.toLowerCase() as Address;
}

export function readHash(text: string): Hex {
  const hash = text.trim().toLowerCase();
  if (!/^0x[0-9a-f]{64}$/.test(hash)) {
    throw new Refusal('That is not a transaction hash. A hash is 0x and 64 hex digits.');
  }
  return hash as Hex;
}
