import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Address } from 'viem';
import { checkTakesTokens, checkTakesWithdrawal } from '../../src/bridge/receivers.js';
import { readAddress } from '../../src/chain/address.js';
import { readAmount, readInstant, readWhole } from '../../src/input.js';
import { Refusal } from '../../src/text.js';

const of = (digit: string): Address => `0x${digit.repeat(40)}`;
const contracts =
  { rollup: of('1'), portal: of('2'), onL1: of('3'), onL2: of('4'), bridge: of('a'), bridgeOnL2: of('b') };

const file = new URL('../../../tests/vectors/bridge/checks.json', import.meta.url);
const { amounts, addresses, receivers } = JSON.parse(readFileSync(file, 'utf8')) as {
  amounts: { text: string; decimals: number; units: string | null }[];
  addresses: { text: string; isValid: boolean }[];
  receivers: { name: string; to?: Address; tokens: boolean; etherWithdrawal: boolean }[];
};

test('an amount is never rounded or guessed', () => {
  for (const { text, decimals, units } of [...amounts, { text: '0.0', decimals: 18, units: null }]) {
    expect(units !== null, () => assert.equal(String(readAmount(text, 'USD', decimals)), units, text));
  }
});

test('the pages accept the spellings of an address that the CLI accepts', () => {
  addresses.forEach(({ text, isValid }) => expect(isValid, () => readAddress(text, 'It')));
});

test('a whole number can have separators of thousands, and no fraction', () => {
  assert.deepEqual(['1,000', '1 000 000', '007'].map((text) => readWhole(text, 'It')), ['1000', '1000000', '7']);
  ['7,5', '1.000', '1 000,500', '-1', ''].forEach((text) => expect(false, () => readWhole(text, 'It')));
});

test('a date is read where it has only one meaning', () => {
  for (const text of ['2027-01-31', '31/01/2027', '1/31/2027', '31.1.2027', '2027-01-31 00:00:00 UTC']) {
    assert.equal(readInstant(text, 'It'), '2027-01-31T00:00:00.000Z', text);
  }
  assert.equal(readInstant('01.02.2027 18:00+02:00', 'It'), '2027-02-01T16:00:00.000Z');
  assert.throws(() => readInstant('01/02/2027', 'It'), /Write 2027-02-01 or 2027-01-02/);
  for (const text of ['2027-02-30', '31/01/27', '2027-01', '2027-01-31-1', '2027-01-31 25:00', 'tomorrow']) {
    assert.throws(() => readInstant(text, 'It'), /is not a date/, text);
  }
});

for (const { name, to = contracts[name as keyof typeof contracts], tokens, etherWithdrawal } of receivers) {
  test(`the page judges a receiver as the CLI does: ${name}`, () => {
    expect(tokens, () => checkTakesTokens(contracts, contracts, to));
    expect(etherWithdrawal, () => checkTakesWithdrawal(contracts, to));
  });
}

function expect(isAccepted: boolean, check: () => unknown): void {
  if (isAccepted) {
    check();
  } else {
    assert.throws(check, Refusal);
  }
}
