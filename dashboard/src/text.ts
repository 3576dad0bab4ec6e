/** Something that was not done, with the cause and the remedy in words for the user. */
export class Refusal extends Error {}

/**
 * Text from a contract or a wallet, safe to show: control and invisible characters become escapes, so that they cannot
 * reorder or hide what stands around them.
 */
export function plain(text: string, maxLength = 300): string {
  const characters = [...text.slice(0, 2 * maxLength + 1)];
  const kept = characters.slice(0, maxLength).join('');
  const escaped = kept.replaceAll(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (found) => {
    return `\\u${found.codePointAt(0)!.toString(16).padStart(4, '0')}`;
  });
  return characters.length > maxLength ? `${escaped}…` : escaped;
}

/** What a node, a wallet or the page said, without viem's additions and a last full stop. */
export function wordsOf(error: unknown, maxLength = 300): string {
  const { details, shortMessage, message } = Object(error) as Record<string, unknown>;
  return plain(String(details || shortMessage || message || error), maxLength).replace(/\.$/, '');
}

export function sentenceOf(error: unknown): string {
  return `${wordsOf(error, 1000)}.`;
}

/** An amount in its smallest unit as a decimal number with all its digits. */
export function units(amount: bigint, decimals: number): string {
  const one = 10n ** BigInt(decimals);
  const fraction = (amount % one).toString().padStart(decimals, '0').replace(/0+$/, '');
  return `${(amount / one).toLocaleString('en-GB')}${fraction === '' ? '' : `.${fraction}`}`;
}

/** Wei as ETH with all its digits. */
export function exactEther(wei: bigint | string): string {
  return `${units(BigInt(wei), 18)}\u00a0ETH`;
}
