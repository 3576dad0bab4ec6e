// Starts forge on the tests, and reads its results.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const contracts = fileURLToPath(new URL('..', import.meta.url));
/** Calls in one run, which starts from a new rollup. */
export const depth = 500;
const platform = `${process.platform}-${process.arch === 'x64' ? 'amd64' : process.arch}`;
const forge = join(contracts, 'node_modules', '@foundry-rs', `forge-${platform}`, 'bin', 'forge');

export function fail(message) {
  console.error(`error: ${message}`);
  process.exit(1);
}

/** Calls a function with a temporary folder that foundry.toml lets the tests use. */
export async function withFolder(use) {
  const parent = join(contracts, '..', 'artifacts', 'invariants');
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, 'run-'));
  try {
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function runForge(args, env = {}) {
  const options = { cwd: contracts, env: { ...process.env, ...env }, maxBuffer: 1 << 28 };
  return new Promise((resolve) => execFile(forge, [...args, '--color', 'never'], options,
    (error, stdout, stderr) => resolve({ hasPassed: error === null, output: stdout + stderr })));
}

/** Compiles the tests once, so that campaigns can run side by side. */
export async function compileTests() {
  if (!existsSync(forge)) {
    fail(`forge is not installed at ${forge}; on Linux with x64, run: npm ci (in contracts/)`);
  }

  const { hasPassed, output } = await runForge(['build']);
  if (!hasPassed) {
    fail(`the tests do not compile:\n${output}`);
  }
}

/** Runs the tests that are no campaign, and returns their number. */
export async function runMishaps() {
  const { hasPassed, output } = await runForge(['test', '--no-match-contract', 'Invariants', '--threads', '1'],
    { INVARIANTS_ARTIFACTS: join(contracts, 'artifacts') });
  const passed = Number(/(\d+) tests passed/.exec(output)?.[1]);
  return hasPassed && passed > 0 ? passed : fail(`a test of Mishaps.t.sol failed:\n${output}`);
}

/**
 * Returns `calls`, the number that forge made in whole runs, and `counts`, how often they reached each state.
 * After a violation it also returns its `rule`, and the `sequence` of calls that led to it.
 */
export function runCampaign({ runs, seed, artifacts = join(contracts, 'artifacts'), shrinks = 0 }) {
  return withFolder(async (folder) => {
    const countsFile = join(folder, 'counts');
    const { hasPassed, output } = await runForge(['test', '--match-contract', 'Invariants', '--fuzz-seed', seed], {
      INVARIANTS_ARTIFACTS: artifacts,
      INVARIANTS_COUNTS: countsFile,
      FOUNDRY_INVARIANT_RUNS: runs,
      FOUNDRY_INVARIANT_DEPTH: depth,
      FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT: shrinks,
      // Forge would replay a failure that an earlier command left.
      FOUNDRY_INVARIANT_FAILURE_PERSIST_DIR: folder,
    });
    const calls = Number(/\(runs: \d+, calls: (\d+), reverts: \d+\)/.exec(output)?.[1]);
    if (hasPassed && calls === runs * depth) {
      return { calls, counts: readCounts(countsFile) };
    }

    const rule = /\[FAIL: Violation\("(.+)"\)\]\n\s*\[Sequence\]/.exec(output)?.[1];
    if (rule === undefined) {
      throw new Error(`The tests themselves failed with seed ${seed}:\n${output}`);
    }

    const steps = output.split('Failing tests:')[0].matchAll(/calldata=(\w+)\(bytes32\) args=\[(\w+)\]/g);
    return { calls, rule, sequence: [...steps].map(([, action, argument]) => `${action}(${argument})`) };
  });
}

function readCounts(file) {
  return [...readFileSync(file, 'utf8').matchAll(/([^,\n]+)=(\d+),/g)]
    .reduce((counts, [, name, count]) => counts.set(name, (counts.get(name) ?? 0) + Number(count)), new Map());
}
