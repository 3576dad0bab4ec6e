import type { Governance, Proving } from '../../src/api/types.js';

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

/** A second prover that disagrees. */
export const proving: Proving = {
  l1Block: 900,
  verifier: address('f'),
  provers: [address('1'), address('2')],
  threshold: 2,
  secondThreshold: 1,
  challengePeriodSeconds: 259_200,
  shortChallengePeriodSeconds: 3_600,
  newestProof: null,
  vetoes: [],
  endedAt: null,
  silentStandby: [],
  standby: null,
  roster: [
    { address: address('1'), implementation: 'first', balance: `${3e18}`, endorsed: 12, objected: null, report: null },
    {
      address: address('2'),
      implementation: 'second',
      balance: `${5e17}`,
      endorsed: 8,
      objected: 11,
      report: {
        program: 'preconf-prover <b>0.2.0</b>',
        at: '2027-01-01T12:00:00.000Z',
        verified: 63,
        disagreement: {
          block: 64,
          hash: `0x${'3'.repeat(64)}`,
          transaction: `0x${'4'.repeat(64)}`,
          field: `the balance of ${address('5')}`,
          chain: '1',
          prover: '2',
        },
      },
    },
  ],
};
