// Tests the chaos drill: each fault of stops.json is planted alone, and one of the first 20 seeds must fail.
//   node stops.mjs LOAD PROGRAMS [NAME...]    the drill's assembly, and the folder with the built node
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildChanged, root } from './copies.mjs';

const [load, built, ...names] = process.argv.slice(2);
const programs = join(root, 'artifacts/planted/stops/release');
const stops = JSON.parse(readFileSync(join(root, 'tests/bugs/stops.json'), 'utf8'));
const known = stops.map(({ name }) => name);
if (!names.every((name) => known.includes(name))) {
  console.error(`usage: ./load.sh chaos-stops [${known.join('|')}]...`);
  process.exit(2);
}

const list = execFileSync('dotnet', [load, 'chaos', '--seeds', '1..20', '--list'], { encoding: 'utf8' });
const seeds = [...list.matchAll(/^seed (\d+): (.*)$/gm)].map(([, seed, items]) => ({ seed, items: items.split(' ') }));

/**
 * @param {string} seed
 * @returns {boolean} Whether a check has failed. A seed that does not start, or breaks down, has found nothing.
 */
function fails(seed) {
  const words = ['dotnet', load, 'chaos', '--seeds', seed, '--programs', programs];
  const { stdout, stderr, status } = spawnSync(join(root, 'tests/driven/run.sh'), words, { encoding: 'utf8' });
  process.stdout.write(stdout);
  if (status !== 0 && !/FAILED: (?!Start)/.test(stdout)) throw new Error(`seed ${seed} has no verdict: ${stderr}`);
  return status !== 0;
}

for (const stop of stops.filter(({ name }) => names.length === 0 || names.includes(name))) {
  console.log(`== ${stop.name}: ${stop.cause}`);
  rmSync(programs, { recursive: true, force: true });
  cpSync(built, programs, { recursive: true });
  buildChanged(stop.project, [stop], programs);
  const found = seeds
    .filter(({ items }) => stop.needs.every((need) => need.split('|').some((item) => items.includes(item))))
    .find(({ seed }) => fails(seed));
  console.log(`== ${stop.name} is ${found ? `found by seed ${found.seed}` : 'NOT FOUND'}`);
  if (!found) process.exitCode = 1;
}
