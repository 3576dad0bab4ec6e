// Runs the contracts' forge tests. Exits with 0 only if all pass and the campaign has reached every deep state.
import { parseArgs } from 'node:util';
import { compileTests, depth, fail, runCampaign, runMishaps } from './campaign.mjs';
import { findUncalled, readHandler } from './writers.mjs';

const usage = `Usage: node contracts/test/run.mjs [--calls N] [--seed N] [--jobs N]

  --calls N   random calls, at least 100000 (the default)
  --seed N    the same seed gives the same calls (default 1)
  --jobs N    forge processes at a time (default 1); it does not change the calls`;
const fewestCalls = 100_000;
// Forge keeps every call in memory, so a long campaign runs in batches, each in a process of its own.
const runsPerProcess = 500;
// A campaign that misses one of these has not tested the rules behind it.
const required = [
  'registrations', 'exits', 'stakes paid', 'roll calls', 'absentees removed', 'restores', 'draws below the floor',
  'notices', 'exits after a notice', 'slashes at the floor',
  'checkpoints', 'late checkpoints', 'calls for checkpoints', 'prunes',
  'proofs', 'proofs without quorum rejected', 'proofs of few provers rejected', 'approvals', 'confirmations',
  'vetoes', 'vetoes lifted', 'vetoes after payment rejected', 'false roots vetoed', 'pauses',
  'proofs upheld', 'upheld proofs held by two', 'payments past a lone veto', 'proofs refuted', 'revocations at once',
  'late vetoes of held proofs', 'vetoes dropped with their prover',
  'payments in a halt rejected', 'closes in a halt rejected', 'closes under a veto', 'closes without a veto',
  'true proofs revoked', 'false proofs revoked', 'revoked numbers proven again', 'revoked payments rejected',
  'revoked withdrawals proven again', 'withdrawals of a new chain paid', 'closes in place of a revocation',
  'deposits', 'outputs', 'withdrawals proven', 'withdrawals paid', 'withdrawals redirected',
  'balances paid', 'deposits refunded', 're-entered payments',
  'second payments rejected', 'vetoed payments rejected', 'paused payments rejected',
  'equivocations slashed', 'withholdings slashed', 'publications slashed', 'invalidations',
  'accusations of honest rejected', 'changes executed', 'changes cancelled',
  'batches', 'censoring batches rejected', 'blobs named', 'mends', 'drops', 'batches dropped', 'roll-backs',
  'calls ended by a locked rival', 'skipped commits slashed', 'calls of the rollup rejected',
  'stalls ended', 'take-overs', 'vetoes of former provers', 'holds', 'changes of the council',
  'ejections', 'seats taken', 'seats given up', 'rings grown', 'portals upgraded',
  'refills', 'surpluses paid', 'rewards', 'validators repaid', 'provers repaid',
  'bridge deposits', 'bridge deposits returned', 'bridge withdrawals', 'bridge claims collected',
  'bridge deposits refunded', 'tokens claimed', 'fees withdrawn',
  'recoveries', 'recoveries by the standby', 'recoveries by a verdict', 'recoveries by the council',
  'recoveries in the short period', 'recoveries by a revocation', 'recoveries by a refutation',
  'recoveries without a standby', 'no second revocation',
  'a first prover survived', 'a second prover survived', 'a standby key survived', 'a validator survived',
  'the withdrawer survived', 'the guardian survived',
];

function readOptions() {
  const options = {
    calls: { type: 'string', default: `${fewestCalls}` },
    seed: { type: 'string', default: '1' },
    jobs: { type: 'string', default: '1' },
    help: { type: 'boolean', short: 'h' },
  };
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return fail(`${error.message}\n${usage}`);
  }
}

const { calls: wanted, seed, jobs, help } = readOptions();
if (help) {
  console.log(usage);
  process.exit(0);
}

if (![wanted, seed, jobs].every((value) => /^\d{1,12}$/.test(value)) || wanted < fewestCalls || jobs < 1) {
  fail(`the options take whole numbers, --calls from ${fewestCalls} and --jobs from 1\n${usage}`);
}

const totals = new Map(required.map((name) => [name, 0]));
const allRuns = Math.ceil(wanted / depth);
const batches = Math.ceil(allRuns / runsPerProcess);
const begun = Date.now();
let nextBatch = 0;
let made = 0;
let violation;

async function runBatches() {
  while (nextBatch < batches && violation === undefined) {
    const batch = nextBatch++;
    const runs = Math.min(runsPerProcess, allRuns - batch * runsPerProcess);
    const result = await runCampaign({ runs, seed: `${BigInt(seed) + (BigInt(batch) << 64n)}`, shrinks: 300 });
    if (result.rule !== undefined) {
      violation ??= { ...result, batch };
      return;
    }

    made += result.calls;
    result.counts.forEach((count, name) => totals.set(name, (totals.get(name) ?? 0) + count));
    console.log(`${made} calls in ${Math.round((Date.now() - begun) / 1000)} s`);
  }
}

const uncalled = findUncalled(readHandler());
if (uncalled.length > 0) {
  fail(`the handler never calls: ${uncalled.join(', ')}; add an action`);
}

await compileTests();
console.log(`${await runMishaps()} tests of Mishaps.t.sol passed`);
await Promise.all(Array.from({ length: Math.min(jobs, batches) }, runBatches));
if (violation !== undefined) {
  const { rule, sequence, batch } = violation;
  fail(`${rule} (seed ${seed}, batch ${batch}), after these calls of Handler.sol:\n${sequence.join('\n')}`);
}

totals.forEach((count, name) => console.log(`${String(count).padStart(10)} ${name}`));
const missed = required.filter((name) => totals.get(name) === 0);
if (missed.length > 0) {
  fail(`no run reached: ${missed.join(', ')}; adjust the weights in Invariants.t.sol or the odds in the actions`);
}

console.log(`All invariants held in ${made} calls with seed ${seed}.`);
