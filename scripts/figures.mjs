// Runs the command in each console block of a page, and puts its output there: node figures.mjs PAGE FOLDER.
// The folder keeps finished outputs, so that an interrupted run goes on. The page changes only if all have run.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [page, folder] = process.argv.slice(2);
const block = /^```console\n\$ (.+)\n[^]*?^```$/gm;
const missedGoals = /^error: Missed: .*$/gm;
const fileOf = (command) => join(folder, createHash('sha256').update(command).digest('hex').slice(0, 16));

/** A report in JSON gets a line for each figure, and loses its series of samples. */
const shortened = (output) => output.replace(/^\{\n[^]*?^\}$/gm, (json) => Object.entries(JSON.parse(json))
  .filter(([, value]) => !Array.isArray(value))
  .map(([name, value]) => name.padEnd(24) + JSON.stringify(value).replace(/["{}]/g, '').replace(/[:,]/g, '$& '))
  .join('\n'));

/** A missed goal is a result too. */
function measure(command) {
  const log = `${fileOf(command)}.log`;
  console.error(`== ${command}; its log is ${log}`);
  const { status, stdout } = spawnSync(
    'bash', ['-o', 'pipefail', '-c', `exec 2>"$0"; ${command}`, log], { encoding: 'utf8', timeout: 4 * 3_600_000 });
  const missed = readFileSync(log, 'utf8').match(missedGoals) ?? [];
  const output = [shortened(stdout).trimEnd(), ...missed].join('\n');
  console.log(output);
  if (status === 0 || missed.length > 0) writeFileSync(fileOf(command), output);
}

const unmeasured = () => [...readFileSync(page, 'utf8').matchAll(block)]
  .map(([, command]) => command).filter((command) => !existsSync(fileOf(command)));

mkdirSync(folder, { recursive: true });
unmeasured().forEach(measure);
if (unmeasured().length > 0) {
  console.error(`error: these failed: ${unmeasured().join('; ')}\n       read their logs, and run this command again`);
  process.exit(1);
}
writeFileSync(page, readFileSync(page, 'utf8').replace(
  block, (_, command) => ['```console', `$ ${command}`, readFileSync(fileOf(command), 'utf8'), '```'].join('\n')));
rmSync(folder, { recursive: true });
