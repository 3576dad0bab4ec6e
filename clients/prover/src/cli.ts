#!/usr/bin/env node
import { describe } from './base/errors.js';
import { printable } from './base/log.js';
import { parseOptions, usage, type Options } from './start/options.js';
import { implementation } from './version.js';

function fail(code: number, text: string): never {
  console.error(`error: ${printable(text)}`);
  process.exit(code);
}

function readOptions(args: string[]): Options {
  try {
    return parseOptions(args);
  } catch (error) {
    fail(2, `${describe(error)}. See preconf-prover --help.`);
  }
}

const args = process.argv.slice(2);
if (args.includes('--help') || args.includes('-h')) {
  console.log(usage);
} else if (args.includes('--version')) {
  console.log(implementation);
} else {
  const options = readOptions(args);
  // Each write is durable when it returns, so nothing needs closing.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(0));
  const { main } = await import('./main.js');
  await main(options).catch((error: unknown) => fail(1, describe(error)));
}
