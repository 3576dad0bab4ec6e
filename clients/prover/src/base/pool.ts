import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

/** A job has crashed its thread or run out of time. That says nothing about the job's input. */
export class Crashed extends Error {}

/** Threads that start on demand, and answer each message with one message. */
export class Pool<Job, Result> {
  private readonly idle: Worker[] = [];
  private readonly waiting: (() => void)[] = [];
  private busy = 0;

  constructor(private readonly script: URL, readonly size: number, private readonly workerData?: unknown) {}

  /** The time counts from when a thread takes the job. */
  async run(job: Job, timeoutMs: number): Promise<Result> {
    if (this.busy < this.size) this.busy++;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), Math.min(timeoutMs, 2 ** 31 - 1));
    let worker: Worker | undefined;
    try {
      worker = this.idle.pop() ?? new Worker(this.script, { workerData: this.workerData, execArgv: [] });
      worker.postMessage(job);
      const [result] = await once(worker, 'message', { signal: deadline.signal }) as [Result];
      this.idle.push(worker);
      return result;
    } catch (cause) {
      await worker?.terminate();
      throw deadline.signal.aborted
        ? new Crashed(`a thread has not finished in ${Math.round(timeoutMs / 1000)} s`)
        : new Crashed('a thread has crashed', { cause });
    } finally {
      clearTimeout(timer);
      const next = this.waiting.shift();
      if (next) next();
      else this.busy--;
    }
  }

  /** Ends the threads that have no job. */
  async close(): Promise<void> {
    await Promise.all(this.idle.splice(0).map((worker) => worker.terminate()));
  }
}
