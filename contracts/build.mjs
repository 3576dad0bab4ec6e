// Compiles src/*.sol and writes artifacts/*.json. A contract whose sources are unchanged keeps its code.
// With --check, compiles all and compares with what is there instead. With --sizes, prints the sizes of the code.
// With --types, stops after the checks of types, selectors and storage layouts.
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync, existsSync, rmSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import solc from 'solc';
import { describeEnums, describeLayout, findMoved } from './layouts.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const modules = ['ValidatorModule', 'InboxModule', 'ProofModule', 'EvidenceModule', 'GovernanceModule'];
const deployable = ['Rollup', ...modules, 'RollupFactory', 'RollupCreator', 'UpgradeableProxy', 'Governor',
  'AttestationJudge', 'FaultJudge', 'FeeVault', 'Treasury', 'GasPriceOracle',
  'PublicationFund', 'AttestedVerifier', 'Portal', 'MessagePasser', 'L1StandardBridge', 'L2StandardBridge', 'BridgedToken'];
// Under Amsterdam a byte of code costs 1,530 gas, and no transaction of a deployment may need more than 30 million.
const maxCodeBytes = 16_384;
// The code behind the proxies is optimised for size, so that it has room to grow, and so is the treasury, which is
// seldom called. The others keep their setting: the addresses of a token bridge and its tokens depend on their code.
const compact = ['Rollup', ...modules, 'Portal', 'Treasury'];
const optimizerOf = (name) => ({ enabled: true, runs: compact.includes(name) ? 500 : 100_000 });
const folder = join(here, 'artifacts');
const isCheck = process.argv.includes('--check');
const sources = {};

// A file and all that it imports, by the compiler's names for them. Names of libraries begin with @.
function closureOf(file, found = new Set()) {
  if (!found.has(file)) {
    found.add(file);
    sources[file] ??= { content: readFileSync(join(here, file.startsWith('@') ? 'node_modules' : 'src', file), 'utf8') };
    for (const [, path] of sources[file].content.matchAll(/^import .*"(.+)";$/gm)) {
      closureOf(path.startsWith('.') ? posix.join(posix.dirname(file), path) : path, found);
    }
  }

  return found;
}

// What an artifact is built from: a reader can tell without a compiler whether it is stale.
const digestsOf = (name) => Object.fromEntries([...closureOf(`${name}.sol`)].sort()
  .map((file) => [file, createHash('sha256').update(sources[file].content).digest('hex')]));

// The artifact that is there, if it was built from the same sources by the same compiler.
function freshArtifact(name) {
  const path = join(folder, `${name}.json`);
  const digests = JSON.stringify(digestsOf(name));
  const old = !isCheck && existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined;
  return old?.compiler === solc.version() && old.optimizer.runs === optimizerOf(name).runs
    && JSON.stringify(old.sources) === digests ? old : undefined;
}

const fresh = new Map(deployable.map((name) => [name, freshArtifact(name)]));
const settings = { viaIR: true, evmVersion: 'cancun', metadata: { bytecodeHash: 'none', appendCBOR: false } };

function compile(names, outputs) {
  const outputSelection = Object.fromEntries(names.map((name) => [`${name}.sol`, { [name]: outputs }]));
  const output = JSON.parse(solc.compile(JSON.stringify({
    language: 'Solidity', sources, settings: { ...settings, optimizer: optimizerOf(names[0]), outputSelection },
  })));
  const problems = (output.errors ?? [])
    .filter(({ severity, sourceLocation }) => severity === 'error' || !sourceLocation?.file.startsWith('@'));
  if (problems.length > 0) {
    fail(problems.map((problem) => problem.formattedMessage).join('\n'));
  }

  return new Map(names.map((name) => [name, output.contracts[`${name}.sol`][name]]));
}

// This takes seconds, and code takes minutes. So every check that needs no code comes first.
const described = compile(deployable, ['abi', 'storageLayout', 'evm.methodIdentifiers']);
const compiled = (name) => described.get(name);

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

for (const file of readdirSync(join(here, 'released')).filter((name) => name.startsWith('layouts.'))) {
  for (const [name, released] of Object.entries(JSON.parse(readFileSync(join(here, 'released', file), 'utf8')))) {
    const enums = [...closureOf(`${name}.sol`)].flatMap((source) => describeEnums(sources[source].content));
    const [moved] = findMoved(released, [...describeLayout(compiled(name).storageLayout), ...enums]);
    if (moved) {
      fail(`${name} lacks "${moved}" of released/${file}; only append variables, and only to the last contract`);
    }
  }
}

if (process.argv.includes('--types')) {
  process.exit(0);
}

const unbuilt = deployable.filter((name) => !fresh.get(name));
const built = new Map([true, false].map((wanted) => unbuilt.filter((name) => compact.includes(name) === wanted))
  .filter((names) => names.length > 0)
  .flatMap((names) => [...compile(names, ['evm.bytecode.object', 'evm.deployedBytecode.object'])]));
const wanted = new Map();
for (const name of deployable) {
  const contract = compiled(name);
  const artifact = {
    contract: name,
    compiler: solc.version(),
    evmVersion: settings.evmVersion,
    optimizer: { ...optimizerOf(name), viaIR: settings.viaIR },
    sources: digestsOf(name),
    abi: name === 'Rollup' ? rollupAbi() : contract.abi,
    storageLayout: layoutOf(name),
    bytecode: fresh.get(name)?.bytecode ?? `0x${built.get(name).evm.bytecode.object}`,
    deployedBytecode: fresh.get(name)?.deployedBytecode ?? `0x${built.get(name).evm.deployedBytecode.object}`,
  };
  const size = artifact.deployedBytecode.length / 2 - 1;
  if (size > maxCodeBytes) {
    fail(`${name} has ${size} bytes of code, and the limit is ${maxCodeBytes}; move functions to another contract`);
  }

  if (process.argv.includes('--sizes')) {
    console.log(`${name}: ${size} bytes of code`);
  }

  wanted.set(`${name}.json`, `${JSON.stringify(artifact, null, 2)}\n`);
}

const present = existsSync(folder) ? readdirSync(folder) : [];
if (isCheck) {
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
