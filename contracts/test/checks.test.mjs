// The checks of the build and of the invariant tests that need no code.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import solc from 'solc';
import { describeEnums, describeLayout, findMoved } from '../layouts.mjs';
import { contracts } from './campaign.mjs';
import { findUncalled, readHandler } from './writers.mjs';

const read = (file) => readFileSync(join(contracts, file.startsWith('@') ? 'node_modules' : 'src', file), 'utf8');
const released = JSON.parse(readFileSync(join(contracts, 'released', 'layouts.4.json'), 'utf8'));

/** What the portal has moved of the released storage, with a variable behind the given one of a file. */
function movedByVariableAfter(file, declaration) {
  assert.ok(read(file).includes(declaration), `${file} lacks ${declaration}`);
  const content = read(file).replace(declaration, `${declaration} uint256 private _appended;`);
  const input = {
    language: 'Solidity',
    sources: { 'Portal.sol': { content: read('Portal.sol') }, [file]: { content } },
    settings: { outputSelection: { 'Portal.sol': { Portal: ['storageLayout'] } } },
  };
  const output = JSON.parse(solc.compile(JSON.stringify(input), { import: (path) => ({ contents: read(path) }) }));
  return findMoved(released.Portal, describeLayout(output.contracts['Portal.sol'].Portal.storageLayout));
}

test('a variable appended to OutputOracle moves what the portal has paid, and is refused', () => {
  const moved = movedByVariableAfter('OutputOracle.sol', 'uint256 private _stored;');
  assert.deepEqual(moved.map((line) => line.split(':')[0]), ['_proven', 'finalizedWithdrawals', '_paid']);
});

test('a variable appended to the portal itself moves nothing', () => {
  assert.deepEqual(movedByVariableAfter('Portal.sol', 'mapping(bytes32 => bool) private _paid;'), []);
});

test('a term in front of the released ones is refused', () => {
  const terms = released.Rollup.filter((line) => line.startsWith('Term.'));
  assert.notEqual(terms.length, 0);
  assert.deepEqual(findMoved(terms, describeEnums(read('Term.sol'))), []);
  assert.deepEqual(findMoved(terms, describeEnums(read('Term.sol').replace('Stake,', 'First, Stake,'))), terms);
});

test('the handler calls every function that writes', () => {
  assert.deepEqual(findUncalled(readHandler()), []);
});

test('a function that the handler does not call is found', () => {
  assert.deepEqual(findUncalled(readHandler().replaceAll('RollupCreator.create', '')), ['RollupCreator.create']);
});
