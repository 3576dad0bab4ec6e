import { max, min, type Hex } from '../base/bytes.js';
import type { Genesis } from './genesis.js';
import type { Fields } from './header.js';

type Parent = Pick<Fields, 'baseFeePerGas' | 'gasUsed' | 'gasLimit' | 'extraData'>;

export const isFeeTarget = (extraData: Hex): boolean => /^0x01.{16}$/.test(extraData);

export function baseFeeAfter({ fees }: Genesis, { baseFeePerGas: fee, gasUsed, gasLimit, extraData }: Parent): bigint {
  const goal = gasLimit / fees.elasticity;
  const byGas = gasUsed > goal
    ? fee + max(fee * (gasUsed - goal) / goal / fees.denominator, 1n)
    : fee - fee * (goal - gasUsed) / goal / fees.denominator;
  if (!fees.hasTarget) return max(byGas, fees.least);
  const target = isFeeTarget(extraData) ? BigInt.asUintN(64, BigInt(extraData)) : 0n;
  const highest = min(fee + max(fee / fees.denominator, 1n), 2n ** 64n - 1n);
  return min(max(max(byGas, fees.least), target), highest);
}
