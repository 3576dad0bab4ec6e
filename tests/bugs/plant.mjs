// Builds copies of the node and the second prover with the bugs of bugs.json, into artifacts/planted.
// A bug acts while the file that PLANTED_BUG names holds its name, from the block timestamp behind that name.
//   node plant.mjs PROGRAMS    the folder with the built preconf-cloud.dll and cloud.dll
import { appendFileSync, cpSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { apply, buildChanged, root } from './copies.mjs';

const planted = join(root, 'artifacts/planted');
const [prover, programs] = ['prover', 'programs/release'].map((name) => join(planted, name));
const copy = (from, to) => cpSync(resolve(root, from), to, { recursive: true });

rmSync(planted, { recursive: true, force: true });
copy(process.argv[2], programs);
for (const name of ['dist', 'package.json']) copy(`clients/prover/${name}`, join(prover, name));
symlinkSync(join(root, 'clients/prover/node_modules'), join(prover, 'node_modules'));

const bugs = JSON.parse(readFileSync(join(root, 'tests/bugs/bugs.json'), 'utf8'));
for (const bug of bugs.filter(({ file }) => !file.endsWith('.cs'))) apply(join(prover, 'dist'), bug);

appendFileSync(join(prover, 'dist/evm/executor.js'), `
import * as files from 'node:fs';
function planted(name, timestamp) {
  const file = process.env.PLANTED_BUG;
  const order = files.existsSync(file) ? files.readFileSync(file, 'utf8').split(' ') : undefined;
  return order?.[0] === name && timestamp >= BigInt(order[1]);
}
`);
buildChanged('Execution', bugs.filter(({ file }) => file.endsWith('.cs')), programs, `
static class Planted
{
    static readonly string? Path = Environment.GetEnvironmentVariable("PLANTED_BUG");
    static string[]? Order => File.Exists(Path) ? File.ReadAllText(Path).Split(' ') : null;
    public static bool Is(string name) => Order?[0] == name;
    public static bool At(string name, ulong timestamp) => Is(name) && timestamp >= ulong.Parse(Order![1]);
}
`);
