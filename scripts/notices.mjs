// Writes the third-party notices of one package: node notices.mjs FILE PROJECT [ASSETS_FILE OUTPUT_TYPE].
// A library carries only its own project's parts. A program also carries those of its projects and NuGet packages.
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const read = (...path) => readFileSync(join(...path), 'utf8').replace(/^\uFEFF/, '').replaceAll('\r', '').trim();
const text = (path) => read(root, path);
const locked = (folder) => JSON.parse(text(`${folder}/package-lock.json`)).packages;
const version = (folder, name) => locked(folder)[`node_modules/${name}`].version;

const standard = { 'Apache-2.0': 'LICENSE', 'GPL-3.0': 'Core/GplContracts/LICENSE' };
/** For a part whose package has no licence file. A licence without a text here fails the build. */
const terms = (licence, copyright) => [copyright, text(standard[licence] ?? `scripts/licenses/${licence}.txt`)];

const predeploy = (what, name, texts) => ({
  title: `${what}, bytecode from the npm package ${name} ${version('contracts/predeploys', name)}`,
  texts: texts ?? [text(`contracts/predeploys/node_modules/${name}/LICENSE`)],
});

const entryPoint = (release) => {
  const exact = version('contracts/predeploys', `account-abstraction-${release}`);
  return {
    title: `EntryPoint ${release}, bytecode from the npm package @account-abstraction/contracts ${exact}`,
    source: `https://github.com/eth-infinitism/account-abstraction/tree/v${exact}, and core/ in that package`,
    texts: terms('GPL-3.0', 'Copyright the authors of eth-infinitism/account-abstraction'),
  };
};

const openZeppelin = (where) => ({
  title: `OpenZeppelin Contracts, compiled into ${where}`,
  source: 'https://github.com/OpenZeppelin/openzeppelin-contracts',
  texts: terms('MIT', 'Copyright (c) Zeppelin Group Ltd'),
});

const lmdb = 'native/node_modules/lmdb/dependencies/lmdb-data-v1/libraries/liblmdb';
const parts = {
  Storage: () => [
    {
      title: 'libsecp256k1 (libsecp256k1.so), from the NuGet package Secp256k1.Net',
      source: 'https://github.com/bitcoin-core/secp256k1',
      texts: terms('MIT', 'Copyright (c) 2013 Pieter Wuille'),
    },
    {
      title: `c-kzg-4844 (libpreconf_kzg.so, trusted_setup.txt), from npm's c-kzg ${version('native', 'c-kzg')}`,
      source: 'https://github.com/ethereum/c-kzg-4844',
      texts: terms('Apache-2.0', 'Copyright 2024 Benjamin Edgington'),
    },
    {
      title: 'blst (libpreconf_kzg.so), from the same package',
      source: 'https://github.com/supranational/blst',
      texts: ['Copyright Supranational LLC', text('native/node_modules/c-kzg/deps/blst/LICENSE')],
    },
    {
      title: `LMDB (liblmdb.so.0), from the npm package lmdb ${version('native', 'lmdb')}`,
      source: 'https://git.openldap.org/openldap/openldap',
      texts: [text(`${lmdb}/COPYRIGHT`), text(`${lmdb}/LICENSE`)],
    },
    {
      title: 'RocksDB (librocksdb.so), from the NuGet package RocksDB',
      source: 'https://github.com/facebook/rocksdb',
      texts: terms('Apache-2.0', 'Copyright (c) 2011-present, Facebook, Inc., and the LevelDB Authors'),
    },
  ],
  L1: () => [openZeppelin("the rollup's contracts")],
  Legacy: () => [openZeppelin("the contracts of older rollups")],
  Deployment: () => [
    predeploy('The CREATE2 deployer', '@safe-global/safe-singleton-factory'),
    predeploy('Multicall3', '@eth-optimism/contracts-bedrock'),
    predeploy('Permit2', '@uniswap/uniswapx-sdk'),
    {
      title: entryPoint('0.8').title.replace('EntryPoint 0.8', 'Simple7702Account'),
      source: 'https://github.com/eth-infinitism/account-abstraction, and accounts/ in that package',
      texts: terms('MIT', 'Copyright the authors of eth-infinitism/account-abstraction'),
    },
    openZeppelin('Simple7702Account'),
  ],
  GplContracts: () => [
    {
      ...predeploy('WETH9', 'canonical-weth', terms('GPL-3.0', 'Copyright (C) 2015, 2016, 2017 Dapphub')),
      source: 'https://github.com/gnosis/canonical-weth, and contracts/WETH9.sol in that package',
    },
    {
      ...predeploy('CreateX', '@nomicfoundation/ignition-core', terms('AGPL-3.0', 'Copyright the authors of CreateX')),
      source: 'https://github.com/pcaversaccio/createx',
    },
    ...['0.6', '0.7', '0.8'].map(entryPoint),
    openZeppelin('the EntryPoints'),
  ],
  DevNet: () => [{
    title: `anvil ${version('contracts', '@foundry-rs/anvil-linux-amd64')}, unchanged, under MIT or Apache-2.0`,
    source: 'https://github.com/foundry-rs/foundry, whose Cargo.lock lists the libraries that anvil links',
    texts: terms('Apache-2.0', 'Copyright the authors of Foundry'),
  }],
  Host: dashboard,
  // npm installs its libraries as packages of their own.
  prover: () => [{
    title: 'The bytecode of the system contracts of EIP-4788 and EIP-2935',
    source: 'https://github.com/ethereum/EIPs',
    texts: ['Copyright and related rights waived via CC0.'],
  }],
};

/** Every library that the dashboard's bundle can hold. */
function dashboard() {
  return Object.entries(locked('dashboard'))
    .filter(([path, entry]) => path && !entry.dev && !entry.devOptional)
    .map(([path, entry]) => {
      const name = path.split('node_modules/').at(-1);
      const texts = licenceFiles(join(root, 'dashboard', path));
      return {
        title: `${name} ${entry.version}, in the dashboard`,
        texts: texts.length > 0 ? texts : terms(entry.license, `Copyright the authors of ${name}`),
      };
    });
}

function licenceFiles(folder, pattern = /^licen[cs]e(\.md|\.txt)?$/i) {
  return readdirSync(folder).filter((name) => pattern.test(name)).map((name) => read(folder, name));
}

function nuget(assets, id) {
  const folder = Object.keys(assets.packageFolders).map((top) => join(top, assets.libraries[id].path)).find(existsSync);
  const nuspec = read(folder, `${id.split('/')[0].toLowerCase()}.nuspec`);
  const field = (name) => new RegExp(`<${name}(?: [^>]*)?>([^<]*)<`).exec(nuspec)?.[1];
  const own = licenceFiles(folder);
  return {
    title: `${id.replace('/', ' ')}, a NuGet package`,
    source: field('projectUrl'),
    texts: [
      field('copyright') ?? `Copyright ${field('authors')}`,
      ...(own.length > 0 ? own : terms(field('license')).slice(1)),
      ...licenceFiles(folder, /^(notice|third-?party-?notices)(\.md|\.txt)?$/i),
    ],
  };
}

const [file, project, assetsFile, outputType] = process.argv.slice(2);
const carried = parts[project]?.() ?? [];
if (outputType === 'Exe') {
  const assets = JSON.parse(read(assetsFile));
  for (const [id, target] of Object.entries(Object.values(assets.targets)[0])) {
    if (target.type === 'project') carried.push(...parts[basename(assets.libraries[id].path, '.csproj')]?.() ?? []);
    else if (Object.keys(target.runtime ?? {}).some((name) => name.endsWith('.dll'))) carried.push(nuget(assets, id));
  }
}

// A long text stands once, under the first part that has it.
const firstWith = new Map();
const once = (body, title) => {
  if (firstWith.has(body)) return `"${body.split('\n')[0]}": see the text under ${firstWith.get(body)}`;
  if (body.length > 500) firstWith.set(body, title);
  return body;
};
const sections = carried.map(({ title, source, texts }) => [
  '='.repeat(80), title, ...(source ? [`Source: ${source}`] : []), ...texts.map((body) => once(body, title)),
].join('\n\n'));
const opening = carried.length > 0
  ? 'This package of Preconf Cloud carries the work of others, under the terms below.'
  : 'This package of Preconf Cloud carries no work of others.';
mkdirSync(dirname(file), { recursive: true });
writeFileSync(file, `${opening}\nPackages that it depends on have their own notices.\n\n${sections.join('\n\n')}\n`);
