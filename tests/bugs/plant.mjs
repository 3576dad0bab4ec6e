// Builds copies of the node and the second prover with the bugs of bugs.json, into artifacts/planted.
// A bug acts while the file that PLANTED_BUG names holds its name, from the block timestamp behind that name.
//   node plant.mjs PROGRAMS    the folder with the built preconf-cloud.dll and cloud.dll
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const planted = join(root, 'artifacts/planted');
const [execution, prover, programs] = ['Execution', 'prover', 'programs/release'].map((name) => join(planted, name));
const copy = (from, to) => cpSync(resolve(root, from), to, { recursive: true });

rmSync(planted, { recursive: true, force: true });
copy(process.argv[2], programs);
copy('Core/Execution', execution);
for (const name of ['dist', 'package.json']) copy(`clients/prover/${name}`, join(prover, name));
symlinkSync(join(root, 'clients/prover/node_modules'), join(prover, 'node_modules'));

for (const { name, file, text, replacement } of JSON.parse(readFileSync(join(root, 'tests/bugs/bugs.json'), 'utf8'))) {
  const path = file.endsWith('.cs') ? join(execution, file) : join(prover, 'dist', file);
  const parts = readFileSync(path, 'utf8').split(text);
  if (parts.length !== 2) throw new Error(`${name}: ${file} does not have exactly once: ${text}`);
  writeFileSync(path, parts.join(replacement));
}

appendFileSync(join(prover, 'dist/evm/executor.js'), `
import * as files from 'node:fs';
function planted(name, timestamp) {
  const file = process.env.PLANTED_BUG;
  const order = files.existsSync(file) ? files.readFileSync(file, 'utf8').split(' ') : undefined;
  return order?.[0] === name && timestamp >= BigInt(order[1]);
}
`);
writeFileSync(join(execution, 'Planted.cs'), `
static class Planted
{
    static readonly string? Path = Environment.GetEnvironmentVariable("PLANTED_BUG");
    static string[]? Order => File.Exists(Path) ? File.ReadAllText(Path).Split(' ') : null;
    public static bool Is(string name) => Order?[0] == name;
    public static bool At(string name, ulong timestamp) => Is(name) && timestamp >= ulong.Parse(Order![1]);
}
`);

const project = join(execution, 'Execution.csproj');
const reference = (_, name) => `<Reference Include="${root}artifacts/bin/${name}/release/Cloud.${name}.dll" />`;
const references = /<ProjectReference .*\/(\w+)\.csproj" \/>/g;
writeFileSync(project, readFileSync(project, 'utf8').replaceAll(references, reference));
const options = ['-c', 'Release', '-v', 'q', '--tl:off', '-p:RunAnalyzers=false', `-p:ArtifactsPath=${planted}/build`];
execFileSync('dotnet', ['build', project, ...options], { stdio: 'inherit' });
copy(join(planted, 'build/bin/Execution/release/Cloud.Execution.dll'), join(programs, 'Cloud.Execution.dll'));
