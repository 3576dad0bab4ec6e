import { Refusal } from './text.js';

// How all pages read what people type. `what` is the subject of a refusal, such as "The amount". Addresses are in
// chain/address.ts, since their checksum needs viem. Both pass tests/vectors/bridge/checks.json, as the CLI does.

const grouped = /^[1-9]\d{0,2}([,\s])\d{3}(\1\d{3})*(\.\d*)?$/;

/** A number as digits with at most a point. A comma is a point too, except where it separates thousands. */
export function readDecimal(text: string, what: string): string {
  const typed = text.trim();
  if (/^[1-9]\d{0,2},\d{3}$/.test(typed)) {
    throw new Refusal(
      `${what} can be read in two ways. Write ${typed.replace(',', '')} or ${typed.replace(',', '.')}.`);
  }
  const number = ungroup(typed).replace(',', '.');
  if (!/^(\d+\.?\d*|\.\d+)$/.test(number)) {
    throw new Refusal(`${what} is not a number. Write it like 0.5.`);
  }
  const [whole = '', fraction = ''] = number.split('.');
  return `${BigInt(whole)}${fraction === '' ? '' : `.${fraction}`}`;
}

/** A whole number as digits. */
export function readWhole(text: string, what: string): string {
  const digits = ungroup(text.trim());
  if (!/^\d+$/.test(digits)) {
    throw new Refusal(`${what} is not a whole number. Write it like 1000.`);
  }
  return String(BigInt(digits));
}

/** The smallest units of an amount. Nothing is rounded. */
export function readAmount(text: string, symbol = 'ETH', decimals = 18): bigint {
  const [whole, fraction = ''] = readDecimal(text, 'The amount').split('.');
  const digits = fraction.replace(/0+$/, '');
  if (digits.length > decimals) {
    throw new Refusal(`The amount is too fine: ${symbol} has at most ${decimals} decimals.`);
  }
  const units = BigInt(whole! + digits.padEnd(decimals, '0'));
  if (units === 0n || units >= 2n ** 256n) {
    throw new Refusal(`The amount is ${units === 0n ? 'zero' : 'too large'}. Enter how much ${symbol} to move.`);
  }
  return units;
}

/** An instant in ISO 8601. Without a time it is the start of the day, and without a zone it is in UTC. */
export function readInstant(text: string, what: string): string {
  const [, date = '', time = '00:00', zone = 'Z'] =
    /^([\d./-]+)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))? ?(?:UTC|(Z|[+-]\d\d:\d\d))?$/.exec(text.trim()) ?? [];
  const [first = '', second = '', third = ''] = date.split(/[./-]/).map((part) => part.padStart(2, '0'));

  // Only a date with points has its day first everywhere.
  const orders = first.length === 4 ? [`${first}-${second}-${third}`]
    : [`${third}-${second}-${first}`, ...(date.includes('.') ? [] : [`${third}-${first}-${second}`])];
  const days = [...new Set(orders)].filter((day) => new Date(`${day}T00:00Z`).toJSON()?.startsWith(`${day}T`));
  if (days.length > 1) {
    throw new Refusal(`${what} can be read in two ways. Write ${days.join(' or ')}.`);
  }
  const instant = new Date(`${days[0]}T${time}${zone}`);
  if (days.length === 0 || date.split(/[./-]/).length !== 3 || Number.isNaN(instant.getTime())) {
    throw new Refusal(`${what} is not a date. Write it like 2027-01-31, or 2027-01-31 18:00 for a time in UTC.`);
  }
  return instant.toISOString();
}

export function readHash(text: string): `0x${string}` {
  const hash = text.trim().toLowerCase();
  if (!/^0x[0-9a-f]{64}$/.test(hash)) {
    throw new Refusal('That is not a transaction hash. A hash is 0x and 64 hex digits.');
  }
  return hash as `0x${string}`;
}

/** An API key. A browser sends no header with other characters. */
export function readKey(text: string): string {
  if (/[^ -~]/.test(text.trim())) {
    throw new Refusal('The key has a character that no key has, such as a curly quote. Copy it again.');
  }
  return text.trim();
}

/** Takes the separators of thousands out of a number, and leaves any other text. */
export function ungroup(text: string): string {
  return grouped.test(text) ? text.replaceAll(/[,\s]/g, '') : text;
}
