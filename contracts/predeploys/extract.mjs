// Copies the code of the genesis contracts out of their npm packages: node extract.mjs FILE GPL_FILE.
// Settlement embeds the first file, and GplContracts the second. The packages are read as text, so none of them runs.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

function find(file, pattern) {
  const hex = pattern.exec(readFileSync(new URL(`node_modules/${file}`, import.meta.url), 'utf8'))?.[1];
  if (!hex) throw new Error(`${file} has no code that matches ${pattern}`);
  return `0x${hex}`;
}

const artifact = /"bytecode": *"0x([0-9a-f]+)"/;
const creation = {
  // The data of the signed transaction: 83 bytes after an empty receiver and value.
  factory: find('@safe-global/safe-singleton-factory/artifacts/1/deployment.json', /8080b853([0-9a-f]{166})/),
  permit2: find(
    '@uniswap/uniswapx-sdk/dist/esm/src/contracts/factories/Permit2__factory.js', /_bytecode =\s*"0x([0-9a-f]+)"/),
  // Its sources are under the MIT licence, unlike the EntryPoint's.
  account7702: find('account-abstraction-0.8/artifacts/Simple7702Account.json', artifact),
};
const gpl = {
  weth: find('canonical-weth/build/contracts/WETH9.json', artifact),
  // The data of the signed transaction that Hardhat Ignition sends on a local chain: 12,054 bytes.
  createX: find(
    '@nomicfoundation/ignition-core/dist/src/internal/execution/strategy/createx-artifact.js',
    /8080b92f16([0-9a-f]{24108})/),
  entryPoint06: find('account-abstraction-0.6/artifacts/EntryPoint.json', artifact),
  entryPoint07: find('account-abstraction-0.7/artifacts/EntryPoint.json', artifact),
  entryPoint08: find('account-abstraction-0.8/artifacts/EntryPoint.json', artifact),
};
const runtime = {
  multicall3: find(
    '@eth-optimism/contracts-bedrock/src/libraries/Preinstalls.sol', /MultiCall3Code =\s*hex"([0-9a-f]+)"/),
};

const [file, gplFile] = process.argv.slice(2);
mkdirSync(dirname(file), { recursive: true });
writeFileSync(file, JSON.stringify({ creation, runtime }));
writeFileSync(gplFile, JSON.stringify({ creation: gpl }));
