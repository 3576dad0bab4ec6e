// Compares the functions that write, by the artifacts, with those that the handler's sources call.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { contracts } from './campaign.mjs';

/** What the handler does not call, by contract. The tests in tests/Settlement.Tests/Contracts do. */
export const gaps = {
  // Only the factory calls it, once.
  RollupCreator: ['create'],
  // They are the library's, and return a constant.
  Governor: ['onERC1155BatchReceived', 'onERC1155Received', 'onERC721Received'],
};
// Other types by which the handler names a contract's functions.
const aliases = {
  Rollup: ['ValidatorModule', 'InboxModule', 'ProofModule', 'EvidenceModule', 'GovernanceModule'],
  Portal: ['portal'],
  L1StandardBridge: ['StandardBridge'],
  L2StandardBridge: ['StandardBridge'],
  Governor: ['IAccessControl'],
  Treasury: ['Repayments'],
};

const readAll = (folder, ending) => readdirSync(join(contracts, folder)).filter((file) => file.endsWith(ending))
  .map((file) => readFileSync(join(contracts, folder, file), 'utf8'));

/** The writing functions that are neither called nor in `known`, and the entries of `known` that are no gaps. */
export function compareWriters(known = gaps) {
  const calls = readAll('test', '.sol').join('').matchAll(/abi\.encodeCall\(\s*(\w+\.\w+)/g);
  const called = new Set([...calls].map(([, name]) => name));
  const uncalled = readAll('artifacts', '.json').map((text) => JSON.parse(text)).flatMap(({ contract, abi }) => abi
    .filter(({ type, stateMutability }) => type === 'function' && stateMutability.endsWith('payable'))
    .filter(({ name }) => ![contract, ...aliases[contract] ?? []].some((type) => called.has(`${type}.${name}`)))
    .map(({ name }) => `${contract}.${name}`));
  const listed = Object.entries(known).flatMap(([contract, names]) => names.map((name) => `${contract}.${name}`));
  return {
    missing: uncalled.filter((name) => !listed.includes(name)),
    stale: listed.filter((name) => !uncalled.includes(name)),
  };
}
