// The rules and the limits that the forks on L1 give.
import { hexToBytes, type PrefixedHexString as Hex } from '@ethereumjs/util';
import { type Genesis, timestampOf } from './header.js';

export interface Fork { name: Hex; time: number }

const LIMIT_FORK = /^(gas|data)-([1-9]\d{0,4})(-[a-z]+)?$/;
const nameOf = ({ name }: Fork): string => new TextDecoder().decode(hexToBytes(name)).replace(/\0+$/, '');

export function rulesAt(timestamp: number, osakaTime: number | null, forks: Fork[]): string {
  const begun = forks.filter(({ time }) => time <= timestamp).map(nameOf);
  if (begun.some((name) => !['cancun', 'prague', 'osaka'].includes(name) && !LIMIT_FORK.test(name))) return 'unknown';
  return begun.includes('osaka') || (osakaTime ?? Infinity) <= timestamp ? 'osaka' : 'prague';
}

/** The genesis file with the limits that hold in a slot. */
export function limitsIn(genesis: Genesis, slot: number, forks: Fork[]): Genesis {
  const start = Number(timestampOf(genesis, { slot, index: 0 }));
  const valueOf = (kind: string): number | undefined => forks
    .map((fork) => ({ time: fork.time, parts: LIMIT_FORK.exec(nameOf(fork)) }))
    .filter(({ time, parts }) => time <= start && parts?.[1] === kind)
    .map(({ time, parts }) => ({ time, value: Number(parts![2]) }))
    .sort((a, b) => b.time - a.time || a.value - b.value)[0]?.value;
  const over = (seconds: number, rate: number): number =>
    Math.min(Math.round(seconds * 1000) * rate, Number.MAX_SAFE_INTEGER);
  const { timing, fees } = genesis, slotLimits = { ...genesis.slotLimits };
  const gas = valueOf('gas'), data = valueOf('data');
  if (data !== undefined) slotLimits.dataBytes = Math.min(Math.max(over(timing.slot, data), 262_144), 11_520_000);
  if (gas === undefined) return { ...genesis, slotLimits };
  const gasLimit = Math.max(over(timing.chunk, gas * 1000 * fees.elasticity), 8_000_000);
  slotLimits.gas = Math.max(over(timing.slot, gas * 1000 * fees.elasticity), gasLimit);
  slotLimits.transactions = Math.floor(slotLimits.gas / 21_000);
  return { ...genesis, gasLimit, slotLimits };
}
