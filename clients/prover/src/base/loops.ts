import { describe, Fatal } from './errors.js';
import { info, printable, warn } from './log.js';

const repeatWarningMs = 60_000;

/** Runs all background work, and keeps what each duty has last failed with. */
export class Loops {
  readonly problems = new Map<string, string>();
  private readonly wakers = new Map<string, () => void>();
  private isStopped = false;

  /** Repeats a step after each pause, or at once if it gives true. Only a fatal error or `stop` ends it. */
  async run(name: string, pauseMs: number, step: () => Promise<boolean | void>): Promise<void> {
    for (let warnedAt = 0; !this.isStopped;) {
      let timer: NodeJS.Timeout | undefined;
      const woken = new Promise<void>((resolve) => this.wakers.set(name, resolve));
      let hasMore = false;
      try {
        hasMore = await step() === true;
        if (this.problems.delete(name)) info(`${name}: works again`);
      } catch (error) {
        if (error instanceof Fatal) throw error;
        const problem = printable(describe(error));
        if (problem !== this.problems.get(name) || Date.now() > warnedAt + repeatWarningMs) {
          warn(`${name}: ${problem}`);
          warnedAt = Date.now();
        }
        this.problems.set(name, problem);
      }
      await new Promise((resolve) => setImmediate(resolve));
      if (!hasMore) await Promise.race([woken, new Promise((resolve) => timer = setTimeout(resolve, pauseMs))]);
      clearTimeout(timer);
    }
  }

  /** Ends these loops, which must be all that run, each after its current step. Then new ones can run. */
  async stop(running: Promise<void>[]): Promise<void> {
    this.isStopped = true;
    for (const wake of this.wakers.values()) wake();
    await Promise.allSettled(running);
    this.problems.clear();
    this.isStopped = false;
  }

  /** Ends a loop's pause, or skips its next one. */
  wake(name: string): void {
    this.wakers.get(name)?.();
  }
}
