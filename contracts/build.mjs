// Compiles src/*.sol and writes artifacts/*.json; with --check, compares with what is there instead. With --sizes, prints the sizes of the code.
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync, existsSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import solc from 'solc';

const here = dirname(fileURLToPath(import.meta.url));
const modules = ['ValidatorModule', 'InboxModule', 'ProofModule', 'EvidenceModule'];
const deployable = ['Rollup', ...modules, 'RollupFactory', 'AttestationJudge', 'FaultJudge',
  'PublicationFund', 'AttestedVerifier', 'Portal', 'MessagePasser', 'L1StandardBridge', 'L2StandardBridge', 'BridgedToken'];
// Under Amsterdam a byte of code costs 1,530 gas, and no transaction of a deployment may need more than 30 million.
const maxCodeBytes = 16_384;
const outputs = ['abi', 'storageLayout', 'evm.methodIdentifiers', 'evm.bytecode.object', 'evm.deployedBytecode.object'];
const settings = {
  optimizer: { enabled: true, runs: 100_000 },
  viaIR: true,
  evmVersion: 'cancun',
  metadata: { bytecodeHash: 'none', appendCBOR: false },
  outputSelection: Object.fromEntries(deployable.map((name) => [`${name}.sol`, { [name]: outputs }])),
};

const sources = {};
for (const file of readdirSync(join(here, 'src')).filter((name) => name.endsWith('.sol')).sort()) {
  sources[file] = { content: readFileSync(join(here, 'src', file), 'utf8') };
}

const output = JSON.parse(solc.compile(JSON.stringify({ language: 'Solidity', sources, settings })));
const problems = output.errors ?? [];
for (const problem of problems) {
  console.error(problem.formattedMessage);
}

if (problems.length > 0) {
  process.exit(1);
}

const compiled = (name) => output.contracts[`${name}.sol`][name];

function fail(message) {
  console.error(message);
  process.exit(1);
}

// Type names of the compiler hold ids of its syntax tree, which change with every edit. Labels do not.
function layoutOf(name) {
  const { storage, types } = compiled(name).storageLayout;
  return storage.map(({ label, slot, offset, type }) => ({ label, slot, offset, type: types[type].label }));
}

// What the rollup's address answers: the core's own interface, and that of the modules without what only they answer.
function rollupAbi() {
  const ownToModule = ['partId', 'OnlyThroughRollup'];
  const entries = [
    ...compiled('Rollup').abi.filter(({ type }) => type !== 'fallback' && type !== 'receive'),
    ...modules.flatMap((name) => compiled(name).abi).filter(({ name }) => name && !ownToModule.includes(name)),
  ];
  return [...new Map(entries.map((entry) => [JSON.stringify(entry), entry])).values()];
}

const owners = new Map();
for (const name of ['Rollup', ...modules]) {
  if (JSON.stringify(layoutOf(name)) !== JSON.stringify(layoutOf('Rollup'))) {
    fail(`${name} has another storage layout than Rollup; declare state variables in RollupStorage only`);
  }

  for (const [signature, selector] of Object.entries(compiled(name).evm.methodIdentifiers)) {
    if (signature !== 'partId()' && owners.has(selector)) {
      fail(`${name}.${signature} has the selector of ${owners.get(selector)}; rename one of them`);
    }

    owners.set(selector, `${name}.${signature}`);
  }
}

// What the artifacts were built from: a reader can tell without a compiler whether they are stale.
const digests = Object.fromEntries(Object.entries(sources).map(([file, { content }]) => [file, createHash('sha256').update(content).digest('hex')]));
const wanted = new Map();
for (const name of deployable) {
  const contract = compiled(name);
  const artifact = {
    contract: name,
    compiler: solc.version(),
    evmVersion: settings.evmVersion,
    optimizer: { ...settings.optimizer, viaIR: settings.viaIR },
    sources: digests,
    abi: name === 'Rollup' ? rollupAbi() : contract.abi,
    storageLayout: layoutOf(name),
    bytecode: `0x${contract.evm.bytecode.object}`,
    deployedBytecode: `0x${contract.evm.deployedBytecode.object}`,
  };
  const size = contract.evm.deployedBytecode.object.length / 2;
  if (size > maxCodeBytes) {
    fail(`${name} has ${size} bytes of code, and the limit is ${maxCodeBytes}; move functions to another contract`);
  }

  if (process.argv.includes('--sizes')) {
    console.log(`${name}: ${size} bytes of code`);
  }

  wanted.set(`${name}.json`, `${JSON.stringify(artifact, null, 2)}\n`);
}

const folder = join(here, 'artifacts');
const present = existsSync(folder) ? readdirSync(folder) : [];
if (process.argv.includes('--check')) {
  const stale = [...wanted.keys()].filter((name) => !present.includes(name) || readFileSync(join(folder, name), 'utf8') !== wanted.get(name));
  const extra = present.filter((name) => !wanted.has(name));
  if (stale.length + extra.length > 0) {
    console.error(`artifacts do not match the sources: ${[...stale, ...extra].join(', ')}; run: npm run build (in contracts/)`);
    process.exit(1);
  }
} else {
  mkdirSync(folder, { recursive: true });
  for (const name of present.filter((name) => !wanted.has(name))) {
    rmSync(join(folder, name));
  }

  for (const [name, text] of wanted) {
    writeFileSync(join(folder, name), text);
  }
}
