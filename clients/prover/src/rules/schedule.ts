// What follows from a block's place and from the forks.
import { fixed, fromHex, type Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import type { Genesis, Resources } from './genesis.js';
import type { Header } from './header.js';

export interface Place {
  slot: number;
  index: number;
}

export interface Fork {
  name: string;
  /** In seconds. */
  time: number;
}

export interface Rules {
  genesis: Genesis;
  forks: readonly Fork[];
}

// Only the committee weighs gas, so the prefix changes no limit.
const limitName = /^(?:weighed-(?=gas))?(gas|data)-([1-9]\d{0,4})(-[a-z]+)?$/;

export const forkName = (name: Hex): string => fromHex(name).toString('latin1').replace(/\0+$/, '');
export const epochOf = (genesis: Genesis, slot: number): number => Math.floor(slot / genesis.slotsPerEpoch);

export function timestampAt({ timing }: Genesis, { slot, index }: Place): number {
  return Math.max(Math.floor((timing.genesis + slot * timing.slot + index * timing.chunk - timing.ahead) / 1000), 0);
}

export function prevRandaoAt(parentHash: Hex, { slot, index }: Place): Hex {
  return hashOf(fromHex(parentHash), fixed(slot, 8), fixed(index, 4));
}

/** The place of a block that comes without its checkpoint. For a wrong header it is the place that fits best. */
export function placeOf(genesis: Genesis, parent: Place, header: Header): Place {
  const { timing } = genesis;
  const near = Math.floor((Number(header.timestamp) * 1000 + timing.ahead - timing.genesis) / timing.slot);
  const slots = [parent.slot + 1, near - 1, near, near + 1].filter((slot) => slot > parent.slot && slot < 2 ** 40);
  const places = slots.map((slot) => ({ slot, index: 0 }));
  if (parent.slot >= 0) places.push({ slot: parent.slot, index: parent.index + 1 });
  return places.find((place) => prevRandaoAt(header.parentHash, place) === header.prevRandao)
    ?? places.find((place) => timestampAt(genesis, place) === Number(header.timestamp))
    ?? places[0]!;
}

export function isOsaka({ genesis, forks }: Rules, timestamp: number): boolean {
  return timestamp >= genesis.osakaTime || forks.some(({ name, time }) => name === 'osaka' && timestamp >= time);
}

export function unknownFork(forks: readonly Fork[], timestamp: number): Fork | undefined {
  const isKnown = (name: string): boolean => ['cancun', 'prague', 'osaka'].includes(name) || limitName.test(name);
  return forks.find(({ name, time }) => time <= timestamp && !isKnown(name));
}

export function requireKnownRules({ genesis, forks }: Rules, slot: number): void {
  const fork = unknownFork(forks, timestampAt(genesis, { slot, index: genesis.maxChunksPerSlot - 1 }));
  if (fork) throw new Error(`slot ${slot} has the rules of the unknown fork "${fork.name}"; upgrade preconf-prover`);
}

export function limitsOf({ genesis, forks }: Rules, slot: number): { gasLimit: number; slotLimits: Resources } {
  const start = timestampAt(genesis, { slot, index: 0 });
  const latest = (kind: string): number | undefined => forks
    .flatMap(({ name, time }) => {
      const match = limitName.exec(name);
      return match?.[1] === kind && time <= start ? [{ time, value: Number(match[2]) }] : [];
    })
    .sort((a, b) => b.time - a.time || a.value - b.value)[0]?.value;
  const times = (a: number, b: number): number => Math.min(a * b, Number.MAX_SAFE_INTEGER);
  const [gas, data] = [latest('gas'), latest('data')];
  const slotLimits = { ...genesis.slotLimits };
  let { gasLimit } = genesis;
  if (gas !== undefined) {
    const rate = times(gas * 1000, Number(genesis.fees.elasticity));
    gasLimit = Math.max(times(rate, genesis.timing.chunk), 8_000_000);
    slotLimits.gas = Math.max(times(rate, genesis.timing.slot), gasLimit);
    slotLimits.transactions = Number(BigInt(slotLimits.gas) / 21_000n);
  }
  if (data !== undefined) slotLimits.dataBytes = Math.min(Math.max(data * genesis.timing.slot, 262_144), 11_520_000);
  return { gasLimit, slotLimits };
}
