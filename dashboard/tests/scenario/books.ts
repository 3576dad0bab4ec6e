import type { BookedCheckpoint, BookedSums, Books } from '../../src/api/types.js';

const milli = (ether: number): string => `${BigInt(ether) * 10n ** 15n}`;

const sums = (income: number, publisher: number): BookedSums => ({
  income: milli(income),
  cost: milli(publisher + 5),
  margin: milli(income - publisher - 5),
  publisher: milli(publisher),
  keeper: milli(2),
  prover: milli(3),
  tips: milli(1),
  repaid: '0',
  others: '0',
});

/** A day with a loss after one with a gain. */
export const books: Books = {
  openedAt: '2026-12-31T08:00:00.000Z',
  updatedAt: '2027-01-01T12:00:00.000Z',
  incomeThrough: '2027-01-01T11:00:00.000Z',
  total: sums(910, 125),
  days: [{ date: '2027-01-01', sums: sums(10, 20) }, { date: '2026-12-31', sums: sums(900, 100) }],
  keys: [
    {
      role: 'publisher',
      address: `0x${'a'.repeat(40)}`,
      balance: milli(300),
      dailyCost: milli(100),
      runwayMs: 3 * 86_400_000,
    },
    { role: 'keeper', address: `0x${'b'.repeat(40)}`, balance: milli(9000), dailyCost: null, runwayMs: null },
  ],
};

export const bookedCheckpoints: BookedCheckpoint[] = [
  { number: 7, slot: 9, builtAt: '2027-01-01T11:00:00.000Z', income: milli(3), cost: milli(1), margin: milli(2) },
];
