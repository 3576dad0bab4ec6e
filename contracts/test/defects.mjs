// Plants defects in copies of the contracts, one at a time. Exits with 0 only if the invariant tests catch each.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import solc from 'solc';
import { compileTests, contracts, depth, fail, runCampaign, withFolder } from './campaign.mjs';

// Each defect replaces one text in a contract's source. It counts as caught only by the rule that it names.
const defects = [
  {
    name: 'The portal forgets that it has paid a withdrawal',
    contract: 'Portal',
    text: 'finalizedWithdrawals[id] = true;',
    replacement: '',
    rule: /withdrawal was paid twice/,
  },
  {
    name: 'The portal refunds the last deposit that the L2 consumed',
    contract: 'Portal',
    text: 'index <= last.depositCount',
    replacement: 'index < last.depositCount',
    rule: /refunded that the L2 has/,
  },
  {
    name: 'A veto stops only the proofs after the vetoed one',
    contract: 'ProofModule',
    text: 'if (index >= count) revert RootVetoed',
    replacement: 'if (index > count) revert RootVetoed',
    rule: /payment under a vetoed root/,
  },
  {
    name: 'A proof can be vetoed after a later one has paid',
    contract: 'ProofModule',
    text: ' || index < _proofsPaid',
    replacement: '',
    rule: /vetoed after it had paid/,
  },
  {
    name: 'A quorum is one signature smaller',
    contract: 'AttestationJudge',
    text: '(committee.length * 2) / 3 + 1',
    replacement: '(committee.length * 2) / 3',
    rule: /without a (quorum|lock)/,
  },
  {
    name: 'One prover is enough for a proof',
    contract: 'AttestedVerifier',
    text: '>= threshold;',
    replacement: '!= 0;',
    rule: /too few provers/,
  },
  {
    name: 'A view-change message denies the very vote that it reports',
    contract: 'FaultJudge',
    text: 'slot < unlockedFrom',
    replacement: 'slot + 1 < unlockedFrom',
    rule: /honest validator was slashed|true entry was slashed/,
  },
  {
    name: "Anybody's signature shows that a proposer withheld data",
    contract: 'EvidenceModule',
    text: 'Signatures.recover(digest, r, vs) != proposer',
    replacement: 'Signatures.recover(digest, r, vs) == address(0)',
    rule: /honest validator was slashed|data that it had not signed for/,
  },
  {
    name: 'A stake is sent before its record is deleted',
    contract: 'ValidatorModule',
    text: /(delete _validators\[validator\];)([^}]+_send\(withdrawer, amount\);)/,
    replacement: '$2 $1',
    rule: /stake was paid twice/,
  },
  {
    name: 'The guardian can make changes without the governor',
    contract: 'GovernanceModule',
    text: 'if (msg.sender != _governor)',
    replacement: 'if (msg.sender != _governor && msg.sender != _guardian)',
    rule: /without its delay/,
  },
];
// The campaign of ./test.sh.
const campaign = { runs: 100_000 / depth, seed: '1' };

const read = (file) => readFileSync(join(contracts, file.startsWith('@') ? 'node_modules' : 'src', file), 'utf8');

function plant({ name, contract, text, replacement }) {
  const source = read(`${contract}.sol`);
  const planted = source.replace(text, replacement);
  if (planted === source || planted.replace(text, replacement) !== planted) {
    fail(`${contract}.sol no longer has ${text} exactly once; update the defect "${name}" in defects.mjs`);
  }

  return planted;
}

function compile(contract, content) {
  const file = `${contract}.sol`;
  const settings = {
    // Far quicker than the full optimizer, and enough to keep variables within the stack's reach.
    viaIR: true,
    optimizer: { enabled: false, details: { yul: true, yulDetails: { stackAllocation: true, optimizerSteps: 'u:' } } },
    evmVersion: 'cancun',
    outputSelection: { [file]: { [contract]: ['evm.bytecode.object'] } },
  };
  const input = JSON.stringify({ language: 'Solidity', sources: { [file]: { content } }, settings });
  const output = JSON.parse(solc.compile(input, { import: (path) => ({ contents: read(path) }) }));
  const errors = (output.errors ?? []).filter(({ severity }) => severity === 'error');
  if (errors.length > 0) {
    fail(`${file} does not compile with its defect:\n${errors.map((error) => error.formattedMessage).join('\n')}`);
  }

  return `0x${output.contracts[file][contract].evm.bytecode.object}`;
}

// A defect that no longer applies shows before anything is compiled.
const sources = defects.map(plant);
await compileTests();
let caught = 0;
for (const [index, { name, contract, rule }] of defects.entries()) {
  const bytecode = compile(contract, sources[index]);
  const result = await withFolder((artifacts) => {
    cpSync(join(contracts, 'artifacts'), artifacts, { recursive: true });
    writeFileSync(join(artifacts, `${contract}.json`), JSON.stringify({ bytecode }));
    return runCampaign({ ...campaign, artifacts });
  });
  const isCaught = rule.test(result.rule ?? '');
  caught += isCaught ? 1 : 0;
  const run = Math.floor(result.calls / depth) + 1;
  const outcome = result.rule === undefined ? 'no violation' : `run ${run}: ${result.rule}`;
  console.log(`${isCaught ? 'caught' : 'MISSED'}: ${name} (${outcome})`);
}

console.log(`${caught} of ${defects.length} defects were caught.`);
process.exitCode = caught === defects.length ? 0 : 1;
