import { mkdirSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { describe, Fatal } from './base/errors.js';
import { info, printable, warn } from './base/log.js';
import { Loops } from './base/loops.js';
import { Endpoints } from './l1/endpoints.js';
import { Sender } from './l1/sender.js';
import { serve } from './monitor.js';
import { Prover } from './prover.js';
import { establish, type Identity } from './start/identity.js';
import { openKeystore } from './start/key.js';
import type { Options } from './start/options.js';
import { Store } from './state/store.js';
import { implementation } from './version.js';

const retryMs = 2000;

function openStore(folder: string): Store {
  try {
    mkdirSync(folder, { recursive: true });
    return new Store(folder).claim();
  } catch (cause) {
    throw new Fatal(`The data folder ${folder} cannot be opened`, { cause });
  }
}

/** Waits for L1, and then runs until a fatal error. */
export async function main(options: Options): Promise<never> {
  const wallet = options.keystore === undefined ? undefined : openKeystore(options.keystore, options.passwordFile);
  const loops = new Loops();
  let prover: Prover | undefined;
  info(`${implementation} serves /health and /metrics at ${await serve(options.listen, loops, () => prover)}`);
  const store = openStore(options.data);
  const l1 = new Endpoints(options.l1, store.get<Identity>('identity')?.l1ChainId);
  // It outlasts a new start, because it knows what waits in the mempool.
  let sender: Sender | undefined;
  for (;;) {
    try {
      const identity = await establish(options, l1, store);
      sender ??= wallet && new Sender(l1, wallet, identity.l1ChainId, options.feeCeiling);
      prover = new Prover(options, identity, l1, store, wallet, sender, loops);
    } catch (error) {
      if (error instanceof Fatal) throw error;
      const problem = printable(describe(error));
      if (problem !== loops.problems.get('start')) warn(`start: ${problem}`);
      loops.problems.set('start', problem);
      await setTimeout(retryMs);
      continue;
    }
    loops.problems.delete('start');
    info(`following the rollup ${options.rollup}${wallet ? '' : ' without a key'}`);
    await prover.run();
    prover = undefined;
    store.clear();
  }
}
