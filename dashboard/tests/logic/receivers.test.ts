import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Address } from 'viem';
import { checkTakesTokens, checkTakesWithdrawal } from '../../src/bridge/receivers.js';
import { Refusal } from '../../src/wallet.js';

const of = (digit: string): Address => `0x${digit.repeat(40)}`;
const contracts =
  { rollup: of('1'), portal: of('2'), onL1: of('3'), onL2: of('4'), bridge: of('a'), bridgeOnL2: of('b') };

const file = new URL('../../../tests/vectors/bridge/receivers.json', import.meta.url);
const { cases } = JSON.parse(readFileSync(file, 'utf8')) as
  { cases: { name: string; to?: Address; tokens: boolean; etherWithdrawal: boolean }[] };

for (const { name, to = contracts[name as keyof typeof contracts], tokens, etherWithdrawal } of cases) {
  test(`the page judges a receiver as the CLI does: ${name}`, () => {
    expect(tokens, () => checkTakesTokens(contracts, contracts, to));
    expect(etherWithdrawal, () => checkTakesWithdrawal(contracts, to));
  });
}

function expect(isAccepted: boolean, check: () => void): void {
  if (isAccepted) {
    check();
  } else {
    assert.throws(check, Refusal);
  }
}
