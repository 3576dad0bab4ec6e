import type { Governance } from '../../src/api/types.js';

const address = (digit: string): string => `0x${digit.repeat(40)}`;

/** A rollup with a pause, a waiting change and a fork that the node does not know. */
export const governance: Governance = {
  governor: address('a'),
  readAt: '2027-01-01T12:00:00.000Z',
  owner: address('b'),
  delayMs: 864_000_000,
  exitMs: 264_240_000,
  guardian: address('c'),
  pausedUntil: '2027-01-04T12:00:00.000Z',
  changes: [
    {
      id: `0x${'d'.repeat(64)}`,
      description: 'The term stake becomes 2 ETH.',
      state: 'waiting',
      readyAt: '2027-01-11T12:00:00.000Z',
      expiresAt: '2027-01-25T12:00:00.000Z',
      to: address('e'),
      data: '0x',
    },
  ],
  forks: [{ name: 'amsterdam', time: '2027-03-01T12:00:00.000Z', isKnown: false }],
};
