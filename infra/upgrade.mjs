#!/usr/bin/env node
// Starts the apps on Azure, or replaces them after a change of the image, a secret or a setting.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runProgram } from './upgrade/azure.mjs';
import { upgrade } from './upgrade/steps.mjs';

const world = {
  environment: process.env, run: runProgram, fetch, now: () => performance.now(), sleep, say: console.log,
};
try {
  const { values } = parseArgs({ options: { discard: { type: 'string', multiple: true, default: [] } } });
  await upgrade(world, values.discard.flatMap((names) => names.split(',')));
} catch (error) {
  console.error(`error: ${error.message}\nMend the cause, and repeat: infra/upgrade.mjs [--discard APP,APP]`);
  process.exitCode = 1;
}
