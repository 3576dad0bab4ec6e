import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeAbiParameters, encodeErrorResult, pad, parseAbi, stringToHex, toEventSelector, toHex } from 'viem';
import { decodeCall, functionOf, tokenTransfers } from '../../src/chain/decoding.js';
import { frameReason, revertData, revertReason } from '../../src/chain/failure.js';
import { flatten, type CallFrame } from '../../src/chain/gateway.js';
import { textIn } from '../../src/chain/tokens.js';
import { plain, units } from '../../src/text.js';

const [token, alice, bob] = [`0x${'c'.repeat(40)}`, `0x${'a'.repeat(40)}`, `0x${'b'.repeat(40)}`] as const;
const abi = parseAbi(['error Error(string)', 'error Panic(uint256)', 'error CallFailed(address, bytes)']);

test('text from a contract cannot hide or reorder its surroundings, and has a length limit', () => {
  assert.equal(plain('a\u202eb\u200b\n\u001b[0m <b>é'), 'a\\u202eb\\u200b\\u000a\\u001b[0m <b>é');
  assert.equal(plain('😀'.repeat(100_000), 3), '😀😀😀…');
  assert.equal(plain('😀😀😀', 3), '😀😀😀');
});

test('amounts keep every digit', () => {
  assert.deepEqual(
    [units(1n, 18), units(1_234_500_000n, 6), units(7000n, 0), units(10n ** 40n + 1n, 18)],
    ['0.000000000000000001', '1,234.5', '7,000', '10,000,000,000,000,000,000,000.000000000000000001']);
});

test('a failure has a reason, whatever its data is', () => {
  const error = encodeErrorResult({ abi, errorName: 'Error', args: ['too little'] });
  assert.equal(revertReason(error, ''), 'too little');
  const panic = encodeErrorResult({ abi, errorName: 'Panic', args: [18n] });
  assert.equal(revertReason(panic, ''), 'panic: division by zero');
  assert.match(
    revertReason(encodeErrorResult({ abi, errorName: 'CallFailed', args: [bob, error] }), ''),
    /^0xb{40} rejects the call \(too little\)$/i);
  assert.equal(revertReason('0x08c379a0ff', ''), 'an unknown error with data 0x08c379a0ff');
  assert.equal(revertReason(`0x${'ee'.repeat(100_000)}`, '').length, 301);
  assert.equal(frameReason({ error: 'out of gas' }), 'out of gas');
  assert.equal(frameReason({ error: 'execution reverted' }), 'the contract gave no reason');
});

test('revert data is found where nodes and wallets nest it', () => {
  const inner = { data: '0x12' };
  const errors = [inner, { cause: { data: inner } }, { data: { originalError: inner } }];
  assert.deepEqual(errors.map((error) => revertData(error)), ['0x12', '0x12', '0x12']);
  const circular: { cause?: unknown } = {};
  circular.cause = circular;
  assert.equal(revertData(circular), undefined);
});

test('transfers of ERC-20, ERC-721 and WETH are read, and malformed ones are not', () => {
  const transfer = toEventSelector('Transfer(address,address,uint256)');
  const seven = pad(toHex(7));
  assert.deepEqual(tokenTransfers([
    { address: token, topics: [transfer, pad(alice), pad(bob)], data: seven },
    { address: token, topics: [transfer, pad('0x00'), pad(bob), seven], data: '0x' },
    { address: token, topics: [toEventSelector('Withdrawal(address,uint256)'), pad(alice)], data: seven },
    { address: token, topics: [transfer, pad(alice), pad(bob)], data: '0x' },
    { address: token, topics: [transfer], data: seven },
    { address: token, topics: [], data: '0x' },
  ]), [
    { token, from: alice, to: bob, amount: 7n, isNft: false },
    { token, from: null, to: bob, amount: 7n, isNft: true },
    { token, from: alice, to: null, amount: 7n, isNft: false },
  ]);
});

test('a known function is decoded, and any other shows its selector', () => {
  const seven = pad(toHex(7)).slice(2);
  assert.deepEqual(decodeCall(`0x2e1a7d4d${seven}`), { name: 'withdraw', args: [['amount', 7n]] });
  assert.deepEqual([functionOf('0x'), functionOf('0x2e1a7d4d01'), functionOf('0x01')], [null, '0x2e1a7d4d', '0x01']);
});

test('a symbol is a string, bytes32 or absent', () => {
  const answers = [encodeAbiParameters([{ type: 'string' }], ['DAI']), stringToHex('MKR', { size: 32 }), '0x'] as const;
  assert.deepEqual(answers.map((data) => textIn(data, 16)), ['DAI', 'MKR', null]);
  assert.equal(textIn(`0x${'ff'.repeat(64)}`, 16), null);
});

test('calls are listed in the order of execution', () => {
  const frame = (type: string, ...calls: CallFrame[]): CallFrame =>
    ({ type, from: alice, gasUsed: '0x0', input: '0x', calls });
  const listed = flatten(frame('a', frame('b', frame('c')), frame('d')));
  assert.deepEqual(listed.map((entry) => `${entry.frame.type}${entry.depth}`), ['a0', 'b1', 'c2', 'd1']);
});
