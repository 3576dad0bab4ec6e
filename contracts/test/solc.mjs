#!/usr/bin/env node
// The pinned solc-js behind the two options that forge calls a native solc with.
import { readFileSync } from 'node:fs';

if (process.argv.includes('--version')) {
  // Loading the compiler takes a second, and an artifact names the same one.
  const { compiler } = JSON.parse(readFileSync(new URL('../artifacts/Rollup.json', import.meta.url), 'utf8'));
  console.log(`solc, the solidity compiler commandline interface\nVersion: ${compiler}`);
} else {
  const { default: solc } = await import('solc');
  const input = JSON.parse(readFileSync(0, 'utf8'));
  // The tests import the contracts for their types, and deploy the committed bytecode. So only tests need code.
  const tests = Object.keys(input.sources).filter((file) => file.startsWith('test/'));
  input.settings.outputSelection = Object.fromEntries(tests.map((file) => [file, { '*': ['abi', 'evm.bytecode.object',
    'evm.deployedBytecode.object', 'evm.methodIdentifiers'] }]));
  process.stdout.write(solc.compile(JSON.stringify(input)));
}
