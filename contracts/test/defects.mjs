// Plants defects in copies of the contracts, one at a time. Exits with 0 only if the invariant tests catch each.
// Arguments choose the defects whose names contain one of them.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import solc from 'solc';
import { compileTests, contracts, depth, fail, runCampaign, withFolder } from './campaign.mjs';

// Each defect replaces one text in a contract's source, or in the `file` of one of its bases. It counts as caught only
// by the rule that it names.
const defects = [
  {
    name: 'The portal forgets that it has paid a withdrawal',
    contract: 'Portal',
    text: 'finalizedWithdrawals[id] = true;',
    replacement: '',
    rule: /withdrawal was paid twice|portal forgot a proof or a payment/,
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
    text: 'if (index >= _unvetoed()) revert RootVetoed',
    replacement: 'if (index > _unvetoed()) revert RootVetoed',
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
    text: '>= threshold - secondThreshold',
    replacement: '!= 0',
    rule: /too few provers|dropped that provers could prove|verdict of too few/,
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
    file: 'Authority',
    text: 'if (msg.sender != _governor)',
    replacement: 'if (msg.sender != _governor && msg.sender != _guardian)',
    rule: /without its delay/,
  },
  {
    name: 'A withdrawal may call the rollup, and so mint',
    contract: 'Portal',
    text: ' || target == address(rollup)',
    replacement: '',
    rule: /withdrawal called the rollup/,
  },
  {
    name: 'Batches escape forced inclusion',
    contract: 'Rollup',
    text: '_checkMessages(tipSlot, (tips_ >> 80) & FIELD_MASK, deposits, inHash);',
    replacement: '',
    rule: /left an old message behind/,
  },
  {
    name: 'Claims are paid during a pause',
    contract: 'Portal',
    file: 'ProvenStates',
    text: 'rollup.releasePayouts(0);',
    replacement: '',
    rule: /payment during a pause/,
  },
  {
    name: 'No new exit window follows a stall',
    contract: 'ProofModule',
    text: 'if (_isStalled()) _exitsResumedAt = uint64(block.timestamp);',
    replacement: '',
    rule: /exit window/,
  },
  {
    name: "The portal's storage shifts by one slot",
    contract: 'Portal',
    file: 'OutputOracle',
    text: 'uint256 private _stored;',
    replacement: '$& uint256 private _appended;',
    rule: /portal forgot a proof or a payment/,
  },
  {
    name: 'No event names the blobs that were posted ahead',
    contract: 'Rollup',
    text: 'if (ahead.length != 0) emit',
    replacement: 'if (ahead.length == 1) emit',
    rule: /no event names the blobs/,
  },
  {
    name: 'A locked rival takes a called place in the window of the call',
    contract: 'Rollup',
    text: '? _currentSlot() : h.slot',
    replacement: '? type(uint40).max : h.slot',
    rule: /took a reserved place/,
  },
  {
    name: 'A call never yields to a locked rival',
    contract: 'Rollup',
    text: '? _currentSlot() : h.slot',
    replacement: '? 0 : h.slot',
    rule: /no recovery: a call/,
  },
  {
    name: 'A rival of an earlier slot drops a checkpoint',
    contract: 'EvidenceModule',
    text: ' || h.slot < wrong.slot',
    replacement: '',
    rule: /committee had not given up/,
  },
  {
    name: 'One prover of three blocks a proof',
    contract: 'AttestedVerifier',
    text: 'first < threshold',
    replacement: 'first <= threshold',
    rule: /dropped that provers could prove|verdict of too few/,
  },
  {
    name: 'The standby takes over at any time',
    contract: 'ProofModule',
    text: '!_isStandbyDue() || ',
    replacement: '',
    rule: /took over before its delay/,
  },
  {
    name: 'The former provers lose their veto in a take-over',
    contract: 'ProofModule',
    file: 'Challenges',
    text: ' || (_isTakenOver && _standby.mayVeto(account))',
    replacement: '',
    rule: /could not veto in the challenge period/,
  },
  {
    name: 'An older change names a standby after a mend',
    contract: 'GovernanceModule',
    text: /\{\s+_checkGovernedMend\(\);/,
    replacement: 'governed {',
    rule: /older change undid a mend/,
  },
  {
    name: 'The council acts on a chain without trouble',
    contract: 'GovernanceModule',
    file: 'Authority',
    text: ' && _mayCouncilAct()',
    replacement: '',
    rule: /without trouble/,
  },
  {
    name: 'A growing ring leaves the tip behind',
    contract: 'GovernanceModule',
    text: 'number <= tips_ & FIELD_MASK;',
    replacement: 'number < tips_ & FIELD_MASK;',
    rule: /ring has lost a checkpoint/,
  },
  {
    name: 'A registration uses no seat up',
    contract: 'ValidatorModule',
    text: 'if (!_isAdmitted(msg.sender, validator)) --_seats[msg.sender];',
    replacement: '',
    rule: /without a seat|kept or lost a seat/,
  },
  {
    name: 'A stranger can replay a registration',
    contract: 'ValidatorModule',
    text: '_retired[validator] = true;',
    replacement: '',
    rule: /replayed a registration/,
  },
  {
    name: 'A skip covers the whole of its first slot',
    contract: 'FaultJudge',
    text: '(uint256(slot) << 32) | index < from',
    replacement: 'slot < skip.slot',
    rule: /honest validator was slashed|no skip covers/,
  },
  {
    name: 'The portal ignores revocations',
    contract: 'Portal',
    text: 'if (provenAt <= all[i].time && proven.checkpoint > all[i].kept) return false;',
    replacement: '',
    rule: /proof against a revoked state/,
  },
  {
    name: 'A revocation leaves the vetoed outputs',
    contract: 'ProofModule',
    text: '_portal.deleteVetoedOutputs();',
    replacement: '',
    rule: /revoked output/,
  },
  {
    name: 'One report makes a validator absent',
    contract: 'ValidatorModule',
    text: '3 * reports.count >=',
    replacement: '9 * reports.count >=',
    rule: /less than a third|it removed a validator/,
  },
  {
    name: 'A payer can raise its own seats',
    contract: 'ValidatorModule',
    text: 'seats >= _seats[msg.sender]',
    replacement: 'seats == _seats[msg.sender]',
    rule: /gave itself seats/,
  },
  {
    name: 'An upheld proof stands against two vetoes',
    contract: 'ProofModule',
    file: 'Challenges',
    text: 'Math.min(Math.max(lowest, _upheld), second)',
    replacement: 'Math.max(lowest, _upheld)',
    rule: /vetoes hold other proofs|wrong checkpoint|under a vetoed root/,
  },
  {
    name: 'A held proof is revoked without a verdict',
    contract: 'ProofModule',
    text: 'count + 1 != _refuted || ',
    replacement: '',
    rule: /under a young veto/,
  },
  {
    name: 'Former provers cannot judge without the key that vetoes',
    contract: 'ProofModule',
    text: '(isTrue && _isTakenOver && _standby.isBlocking(statement, proof))',
    replacement: 'false',
    rule: /one key: the standby cannot judge/,
  },
  {
    name: 'A veto in the last second holds changes back',
    contract: 'ProofModule',
    file: 'Challenges',
    text: 'block.timestamp > due + _provingTime',
    replacement: 'block.timestamp > due',
    rule: /exit window|owner cannot replace/,
  },
  {
    name: 'Periods pass without blocks',
    contract: 'ProofModule',
    file: 'Clock',
    text: 'return Math.max(time, blockTime);',
    replacement: 'return time;',
    rule: /while L1 stood still|could not veto/,
  },
  {
    name: 'Provers of one implementation earn the short period',
    contract: 'ProofModule',
    text: 'isUnanimous && _hasSecondProvers()',
    replacement: 'isUnanimous',
    rule: /in the challenge period/,
  },
  {
    name: 'A replaced prover keeps its veto',
    contract: 'GovernanceModule',
    text: '_liftStaleVetoes();',
    replacement: '',
    rule: /vetoes are not the model/,
  },
  {
    name: 'A held proof takes no second veto after its challenge period',
    contract: 'ProofModule',
    text: 'isOver && index < _unvetoed()',
    replacement: 'isOver',
    rule: /could not veto/,
  },
  {
    name: 'A notice takes half the governance delay',
    contract: 'ValidatorModule',
    text: 'uint40(block.timestamp + _governanceDelay)',
    replacement: 'uint40(block.timestamp + _governanceDelay / 2)',
    rule: /faster than the governance delay/,
  },
  {
    name: 'A slash ejects at the floor',
    contract: 'EvidenceModule',
    file: 'Stakes',
    text: '? !_isAtFloor() :',
    replacement: '? true :',
    rule: /below the floor without notice/,
  },
];
// The campaign of ./test.sh.
const campaign = { runs: 100_000 / depth, seed: '1' };

const read = (file) => readFileSync(join(contracts, file.startsWith('@') ? 'node_modules' : 'src', file), 'utf8');

function plant({ name, contract, file = contract, text, replacement }) {
  const source = read(`${file}.sol`);
  const found = text instanceof RegExp ? source.match(new RegExp(text, 'g'))?.length : source.split(text).length - 1;
  if (found !== 1) {
    fail(`${file}.sol no longer has ${text} exactly once; update the defect "${name}" in defects.mjs`);
  }

  return { [`${file}.sol`]: { content: source.replace(text, replacement) } };
}

function compile(contract, planted) {
  const file = `${contract}.sol`;
  const settings = {
    // Far quicker than the full optimizer, and enough to keep variables within the stack's reach.
    viaIR: true,
    optimizer: { enabled: false, details: { yul: true, yulDetails: { stackAllocation: true, optimizerSteps: 'u:' } } },
    evmVersion: 'cancun',
    outputSelection: { [file]: { [contract]: ['evm.bytecode.object'] } },
  };
  const sources = { [file]: { content: read(file) }, ...planted };
  const input = JSON.stringify({ language: 'Solidity', sources, settings });
  const output = JSON.parse(solc.compile(input, { import: (path) => ({ contents: read(path) }) }));
  const errors = (output.errors ?? []).filter(({ severity }) => severity === 'error');
  if (errors.length > 0) {
    fail(`${file} does not compile with its defect:\n${errors.map((error) => error.formattedMessage).join('\n')}`);
  }

  return `0x${output.contracts[file][contract].evm.bytecode.object}`;
}

// A defect that no longer applies shows before anything is compiled.
const plantings = new Map(defects.map((defect) => [defect.name, plant(defect)]));
const words = process.argv.slice(2);
const chosen = defects.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)));
if (chosen.length === 0) {
  fail(`no defect's name contains: ${words.join(', ')}`);
}

await compileTests();
let caught = 0;
for (const { name, contract, rule } of chosen) {
  const bytecode = compile(contract, plantings.get(name));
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

console.log(`${caught} of ${chosen.length} defects were caught.`);
process.exitCode = caught === chosen.length ? 0 : 1;
