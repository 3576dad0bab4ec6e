// Compares the functions that write, by the artifacts, with those that the handler's sources call.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { contracts } from './campaign.mjs';

// Other types by which the handler names a contract's functions.
const aliases = {
  Rollup: ['ValidatorModule', 'InboxModule', 'ProofModule', 'EvidenceModule', 'GovernanceModule'],
  Portal: ['portal'],
  L1StandardBridge: ['StandardBridge'],
  L2StandardBridge: ['StandardBridge'],
  Governor: ['IAccessControl', 'IERC721Receiver', 'IERC1155Receiver'],
  Treasury: ['Repayments'],
};

const readAll = (folder, ending) => readdirSync(join(contracts, folder)).filter((file) => file.endsWith(ending))
  .map((file) => readFileSync(join(contracts, folder, file), 'utf8'));

export const readHandler = () => readAll('test', '.sol').join('');

/** The writing functions that a handler's source does not call. */
export function findUncalled(handler) {
  const called = new Set([...handler.matchAll(/abi\.encodeCall\(\s*(\w+\.\w+)/g)].map(([, name]) => name));
  return readAll('artifacts', '.json').map((text) => JSON.parse(text)).flatMap(({ contract, abi }) => abi
    .filter(({ type, stateMutability }) => type === 'function' && stateMutability.endsWith('payable'))
    .filter(({ name }) => ![contract, ...aliases[contract] ?? []].some((type) => called.has(`${type}.${name}`)))
    .map(({ name }) => `${contract}.${name}`));
}
