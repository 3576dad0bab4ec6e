import type { Address } from 'viem';
import { getAddress, isAddress } from 'viem/utils';
import { Refusal } from '../text.js';

/** A typed address, in lower case. Mixed case is a checksum (EIP-55). `what` is the subject of a refusal. */
export function readAddress(text: string, what: string): Address {
  const address = text.trim();
  if (!isAddress(address, { strict: false })) {
    throw new Refusal(`${what} is not an address. An address is 0x and 40 hex digits.`);
  }
  if (/[a-f]/.test(address) && /[A-F]/.test(address) && getAddress(address) !== address) {
    throw new Refusal(`${what} has a wrong checksum (EIP-55), so it is probably mistyped. Copy it again.`);
  }
  return address.toLowerCase() as Address;
}
