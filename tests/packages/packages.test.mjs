// What ./pack.sh makes is installed and used in an empty folder outside the checkout, as others do it.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import { homedir, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { inflateRawSync } from 'node:zlib';

const root = fileURLToPath(new URL('../..', import.meta.url));
const packages = join(root, 'artifacts', 'packages');
const folder = mkdtempSync(join(tmpdir(), 'preconf-packages-'));
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(PRECONF|DOTNET_GC|ANVIL|Gateway__|Silo__)/.test(name)));
const run = (program, args, cwd = folder) => execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'], timeout: 600_000 });

before(() => {
  run(join(root, 'pack.sh'), [], root);
  // A packages folder of its own: the machine's would keep what an earlier build had under the same version.
  const machine = join(homedir(), '.nuget', 'packages');
  writeFileSync(join(folder, 'nuget.config'), `<configuration>
  <config><add key="globalPackagesFolder" value="${join(folder, 'packages')}" /></config>
  <packageSources><add key="built" value="${packages}" /></packageSources>
  ${existsSync(machine) ? `<fallbackPackageFolders><add key="machine" value="${machine}" /></fallbackPackageFolders>` : ''}
</configuration>
`);
});
after(() => rmSync(folder, { recursive: true, force: true }));

const version = run(join(root, 'scripts', 'version.sh'), []).trim();

/** The files of a zip archive by name, from its central directory. */
const unzip = (file) => {
  const zip = readFileSync(file);
  const files = new Map();
  let at = zip.readUInt32LE(zip.lastIndexOf('PK\x05\x06') + 16);
  while (zip.readUInt32LE(at) === 0x02014b50) {
    const [name, extra, comment] = [28, 30, 32].map((field) => zip.readUInt16LE(at + field));
    const header = zip.readUInt32LE(at + 42);
    const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28);
    const data = zip.subarray(start, start + zip.readUInt32LE(at + 20));
    const isStored = zip.readUInt16LE(at + 10) === 0;
    files.set(zip.toString('utf8', at + 46, at + 46 + name), () => isStored ? data : inflateRawSync(data));
    at += 46 + name + extra + comment;
  }
  return files;
};

test('the version comes from the repository, and is above that of the first releases', () => {
  assert.ok(version.localeCompare('0.1.0', 'en', { numeric: true }) > 0, version);
  assert.deepEqual(readdirSync(packages).filter((name) => !name.includes(version)), []);
  const copy = join(folder, 'copy');
  mkdirSync(join(copy, 'scripts'), { recursive: true });
  for (const file of ['scripts/version.sh', 'Directory.Build.props']) copyFileSync(join(root, file), join(copy, file));
  const base = version.replace(/\d+$/, '0');
  assert.equal(run(join(copy, 'scripts', 'version.sh'), ['--with-commit']).trim(), base);
  assert.equal(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version, base);
});

test('each package has its licence and notices, and one with GPL bytecode says so', () => {
  // "Wrapped Ether" in WETH9's constructor.
  const weth = '57726170706564204574686572';
  for (const name of readdirSync(packages).filter((file) => file.endsWith('.nupkg'))) {
    const zip = unzip(join(packages, name));
    const files = [...zip.keys()];
    const text = (file) => zip.get(file)().toString('latin1');
    const notices = text('THIRD-PARTY-NOTICES.txt');
    const isGpl = name.includes('GplContracts');
    assert.match(text('LICENSE'), isGpl ? /GNU GENERAL PUBLIC/ : /Apache License/, name);
    for (const file of files.filter((path) => /\.so(\.\d+)?$|\/anvil$/.test(path))) {
      assert.ok(notices.includes(basename(file)), `the notices of ${name} lack ${file}`);
    }
    const holdsGpl = files.some((file) => /Cloud\..*\.dll$/.test(file) && text(file).includes(weth));
    const nuspec = text(files.find((file) => file.endsWith('.nuspec')));
    assert.equal(holdsGpl, isGpl || /^PreconfCloud(\.Cli)?\.\d/.test(name), name);
    assert.equal(/<license [^>]*>[^<]*GPL-3\.0/.test(nuspec), holdsGpl, name);
    assert.equal(notices.includes('github.com/gnosis/canonical-weth'), holdsGpl, name);
    assert.equal(nuspec.includes('<dependency id="PreconfCloud.GplContracts"'), name.includes('.Testing.'), name);
    assert.equal(notices.includes('viem'), files.some((file) => file.endsWith('index.html')), name);
  }
  for (const name of ['preconf-cloud-verify', 'preconf-prover']) {
    const files = run('tar', ['-tzf', join(packages, `${name}-${version}.tgz`)]);
    assert.match(files, /package\/LICENSE/);
    assert.match(files, /package\/THIRD-PARTY-NOTICES\.txt/);
  }
});

test('the node has precompiled code, and a library has it beside its portable code', () => {
  const isCompiled = (name, path) => {
    const [, read] = [...unzip(join(packages, `${name}.${version}.nupkg`))].find(([file]) => path.test(file));
    return read().includes('RTR\0');
  };
  assert.ok(isCompiled('PreconfCloud', /^tools\/.*\/Orleans\.Runtime\.dll$/));
  assert.ok(isCompiled('PreconfCloud.Silo', /^runtimes\/linux-\w+\/lib\/.*\.dll$/));
  assert.ok(!isCompiled('PreconfCloud.Silo', /^lib\/.*\.dll$/));
});

test('the node and the command line install as tools, and run with L1 and dashboard', async () => {
  for (const name of ['PreconfCloud', 'PreconfCloud.Cli']) {
    run('dotnet', ['tool', 'install', name, '--tool-path', 'tools']);
  }
  const node = spawn(join(folder, 'tools', 'preconf-cloud'), ['--data', 'data', '--listen', 'http://127.0.0.1:0'], { cwd: folder, env, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => node.once('exit', resolve));
  try {
    let said = '';
    for await (const text of node.stdout.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
      said += text;
      if (said.includes('Stop with')) {
        break;
      }
    }
    node.stdout.resume();
    assert.match(said, /Stop with/, said);
    assert.ok(said.includes(version), said);
    const [, url] = said.match(/gateway: (\S+)/);
    const ask = async (method, ...params) => (await (await fetch(url, {
      method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
    })).json()).result;
    assert.ok((await ask('web3_clientVersion')).includes(`/v${version}/`));
    assert.notEqual(await ask('eth_getCode', '0x0000000071727De22E5E9d8BAf0edAc6f37da032', 'latest'), '0x');
    assert.match(await (await fetch(url)).text(), /<script type="module"/);
    assert.match(run(join(folder, 'tools', 'cloud'), ['load', '--tps', '5', '--duration', '2s', '--url', url]), /preconfirmed/i);
  } finally {
    node.kill('SIGTERM');
  }
  assert.equal(await ended, 0);
});

test('the second prover installs as a command, and proves an epoch on a realistic L1', async () => {
  const prefix = join(folder, 'prover');
  const quietly = ['--no-audit', '--no-fund', '--loglevel=error', '--prefer-offline'];
  run('npm', ['install', '--global', '--prefix', prefix, ...quietly, join(packages, `preconf-prover-${version}.tgz`)]);
  // The node of the test above starts the preconf-prover on its PATH.
  const options = '--data proven --listen http://127.0.0.1:0 --committee 1 --realistic-l1 --second-prover'.split(' ');
  const node = spawn(join(root, 'tests', 'driven', 'run.sh'), [join(folder, 'tools', 'preconf-cloud'), ...options],
    { cwd: folder, env: { ...env, PATH: `${join(prefix, 'bin')}:${env.PATH}` }, timeout: 600_000 });
  const ended = new Promise((resolve) => node.once('exit', resolve));
  let said = '';
  for (const stream of [node.stdout, node.stderr]) stream.on('data', (text) => said += text);
  try {
    let proving;
    while (!proving?.newestProof) {
      await setTimeout(500);
      assert.equal(node.exitCode ?? node.signalCode, null, said);
      const url = /gateway: (\S+)\n/.exec(said)?.[1];
      proving = url && await (await fetch(`${url}/api/v1/proving`, { headers: { connection: 'close' } })).json();
    }
    assert.equal(proving.secondThreshold, 1);
    assert.ok(said.includes(`preconf-prover/${version}`), said);
    assert.match(said, /sent the endorsement of checkpoints 1 to/);
  } finally {
    node.kill('SIGTERM');
    await ended;
  }
});

test('the example checkout and the manual\'s program run on the development chain', () => {
  const project = join(folder, 'checkout');
  const quietly = ['--no-audit', '--no-fund', '--loglevel=error', '--prefer-offline'];
  const filter = (path) => basename(path) !== 'node_modules';
  cpSync(join(root, 'examples', 'checkout'), project, { recursive: true, filter });
  run('npm', ['ci', ...quietly], project);
  run('npm', ['install', '--no-save', ...quietly, join(packages, `preconf-cloud-verify-${version}.tgz`)], project);
  const manual = readFileSync(join(root, 'docs', 'build', 'dev-chain.md'), 'utf8');
  writeFileSync(join(project, 'manual.mjs'), /```ts\n([\s\S]*?)```/.exec(manual)[1]);
  const withTools = [`PATH=${join(folder, 'tools')}:${env.PATH}`, 'NO_COLOR=1'];
  assert.match(run('env', [...withTools, 'npm', 'test'], project), /Tests +5 passed/);
  assert.equal(run('env', [...withTools, 'node', 'manual.mjs'], project), '');
});

test('the command of the image for tests serves a chain and its L1 at one port', async () => {
  const [, entry] = /AS dev\n[\s\S]*?^ENTRYPOINT (.*)$/m.exec(readFileSync(join(root, 'Dockerfile'), 'utf8'));
  const options = JSON.parse(entry.replace('0.0.0.0:8080', '127.0.0.1:0')).slice(2);
  const node = spawn(join(folder, 'tools', 'preconf-cloud'), options,
    { cwd: folder, env, stdio: ['ignore', 'pipe', 'inherit'], timeout: 600_000 });
  const ended = new Promise((resolve) => node.once('exit', resolve));
  try {
    const { url } = JSON.parse((await createInterface(node.stdout)[Symbol.asyncIterator]().next()).value);
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_chainId' });
    const idAt = async (path) => Number((await (await fetch(url + path,
      { method: 'POST', headers: { 'content-type': 'application/json' }, body })).json()).result);
    assert.deepEqual([await idAt('/rpc'), await idAt('/l1')], [7357, 31337]);
  } finally {
    node.kill('SIGTERM');
  }
  assert.equal(await ended, 0);
});

test('a new xunit project has a chain and a client after one package', () => {
  const project = join(folder, 'dapp');
  run('dotnet', ['new', 'xunit', '--output', project, '--no-restore']);
  run('dotnet', ['add', 'package', 'PreconfCloud.Testing'], project);
  const manual = readFileSync(join(root, 'docs', 'build', 'test-chain.md'), 'utf8');
  const [, cluster] = /## A cluster[\s\S]*?```csharp\n([\s\S]*?)```/.exec(manual);
  const [, usings, first] = /```csharp\n((?:using .*\n)+)([\s\S]*?)```/.exec(manual);
  writeFileSync(join(project, 'UnitTest1.cs'), `${usings}
public class ChainTests
{
    [Fact]
    public async Task An_account_sends_money()
    {
        await using PreconfCloud cloud = await PreconfCloud.StartAsync();
        var web3 = cloud.CreateWeb3(cloud.Accounts[0]);
        string other = "0x00000000000000000000000000000000000a11ce";
        var receipt = await web3.Eth.GetEtherTransferService().TransferEtherAndWaitForReceiptAsync(other, 1.5m);
        Assert.Equal(1, (int)receipt.Status.Value);
        Assert.NotEqual("0x", await web3.Eth.GetCode.SendRequestAsync("0x0000000071727De22E5E9d8BAf0edAc6f37da032"));
        Assert.Equal(1_500_000_000_000_000_000, (long)(await web3.Eth.GetBalance.SendRequestAsync(other)).Value);
    }

    [Fact]
    public async Task The_first_example_of_the_manual_runs()
    {
${first}
    }

    [Fact]
    public async Task The_cluster_of_the_manual_runs()
    {
${cluster}
    }
}
`);
  const fixture = /```csharp\n([\s\S]*?)```/.exec(readFileSync(join(root, 'docs', 'build', 'dev-chain.md'), 'utf8'));
  writeFileSync(join(project, 'Payments.cs'), fixture[1]);
  copyFileSync(join(root, 'clients', 'verify', 'bench', 'FiveTests.cs'), join(project, 'FiveTests.cs'));
  // The examples of the real timetable take a minute each, so by default they are only compiled, as is the benchmark.
  const [filter, count] = process.env.WITH_CLUSTER ? [[], 9] : [['--filter', 'An_account_sends_money|Payments'], 2];
  assert.match(run('dotnet', ['test', ...filter], project), new RegExp(`(Passed|succeeded):\\s+${count}`));
});

test('the client for .NET verifies a receipt in a new project that has no native library', async (context) => {
  const project = join(folder, 'shop');
  run('dotnet', ['new', 'console', '--output', project, '--no-restore']);
  run('dotnet', ['add', 'package', 'PreconfCloud.Client'], project);
  writeFileSync(join(project, 'Program.cs'), `using Cloud.Client;
var web3 = new Nethereum.Web3.Web3(args[0]);
var client = web3.Preconf(new(new Uri(args[0])) { L1 = web3, Rollup = args[1] });
Console.Write((await client.GetVerifiedReceiptAsync(args[2], PreconfStatus.Locked)).From);
`);
  run('dotnet', ['build', '--output', 'out'], project);
  const native = readdirSync(join(project, 'out'), { recursive: true }).filter((file) => /\.so\b|runtimes/.test(file));
  assert.deepEqual(native, []);

  const { rollup, hash, answers } = JSON.parse(readFileSync(join(root, 'clients/verify/tests/client-vectors.json')));
  const server = createServer(async (request, response) => response.end(JSON.stringify(request.method === 'GET'
    ? answers[request.url.replace('/api/v1/', '').replace(/s\/0x\w+/, '')]
    : { result: answers[(await json(request)).params[0].data.slice(0, 10)] })));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  const words = [join(project, 'out', 'shop.dll'), `http://127.0.0.1:${server.address().port}`, rollup, hash];
  const { stdout } = await promisify(execFile)('dotnet', words, { env, timeout: 120_000 });
  assert.equal(stdout, '0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266');
});

// installVerifier FOLDER SOURCE: from an empty folder, and uses it in each way.
const installVerifier = (name, source) => {
  const project = join(folder, name);
  mkdirSync(project);
  copyFileSync(join(root, 'clients', 'verify', 'tests', 'sample-proof.json'), join(project, 'proof.json'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module", "private": true }');
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', source], project);
  const use = "import { verify } from 'preconf-cloud-verify'; import { readFileSync } from 'node:fs'; console.log(verify(JSON.parse(readFileSync('proof.json', 'utf8'))).committee)";
  const committee = run('node', ['--input-type=module', '--eval', use], project).trim();
  const command = join(project, 'node_modules', '.bin', 'preconf-verify');
  assert.match(run(command, ['proof.json', '--committee', committee], project), /^valid: attested$/m);
  const installed = join(project, 'node_modules', 'preconf-cloud-verify');
  const { exports } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
  for (const entry of Object.values(exports)) assert.ok(existsSync(join(installed, entry.types)));
  return project;
};

test('the verifier installs as a command and as a module with types, and with viem as a client', () => {
  const project = installVerifier('web', join(packages, `preconf-cloud-verify-${version}.tgz`));
  symlinkSync(join(root, 'clients', 'verify', 'node_modules', 'viem'), join(project, 'node_modules', 'viem'));
  const use = "import * as client from 'preconf-cloud-verify/viem'; console.log(client.preconfActions.name)";
  assert.equal(run('node', ['--input-type=module', '--eval', use], project).trim(), 'preconfActions');
});

test('the verifier installs from the repository by its address', { skip: !existsSync(join(root, '.git')) && 'this is no git repository' }, () => {
  installVerifier('web-from-git', `git+file://${root.replace(/\/$/, '')}`);
  const [whole, part] = ['package.json', 'clients/verify/package.json'].map((file) => JSON.parse(readFileSync(join(root, file), 'utf8')));
  for (const field of ['name', 'version', 'dependencies', 'peerDependencies']) assert.deepEqual(whole[field], part[field], `${field} differs between the two package.json`);
});
