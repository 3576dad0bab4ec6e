// A thread that executes blocks. An exception ends it, and the pool starts another.
import { parentPort, workerData } from 'node:worker_threads';
import type { Hex } from '../base/bytes.js';
import { Executor, type Mismatch, type Task } from '../evm/executor.js';
import type { Genesis } from '../rules/genesis.js';
import { Store } from '../state/store.js';
import { MissingPreimage, preimagesOf, type Changes } from '../state/trie.js';

export type Setup = Pick<Genesis, 'chainId' | 'vault'> & { folder: string };

export interface Job {
  task: Task;
  /** Trie nodes and codes in hex, from anybody. */
  witness: string[];
}

export interface Outcome {
  /** Absent if neither the witness nor the store has `lacking`. */
  result?: Changes | Mismatch;
  /** A trie node or code that the witness does not have. */
  lacking: Hex | undefined;
}

const setup = workerData as Setup;
const store = new Store(setup.folder);
const executor = new Executor(setup);

async function run({ task, witness }: Job): Promise<Outcome> {
  store.refresh();
  let lacking: Hex | undefined;
  const preimages = preimagesOf(witness.map((text) => Buffer.from(text.slice(2), 'hex')), (hash) => {
    lacking ??= hash;
    return store.preimages(hash);
  });
  try {
    return { result: await executor.verify(task, preimages), lacking };
  } catch (error) {
    if (error instanceof MissingPreimage) return { lacking: error.hash };
    throw error;
  }
}

parentPort!.on('message', (job: Job) => void run(job).then((outcome) => parentPort!.postMessage(outcome)));
