import { join } from 'node:path';
import type { Wallet } from 'ethers/wallet';
import { describe } from './base/errors.js';
import { Server } from './base/http.js';
import { warn } from './base/log.js';
import type { Loops } from './base/loops.js';
import { BlockStore } from './chain/block-store.js';
import { Verifier } from './chain/verifier.js';
import { Derivation } from './derivation/derivation.js';
import { Judge } from './derivation/judge.js';
import { Duties } from './duties/duties.js';
import { Follower } from './gateway/follower.js';
import { Gateway } from './gateway/gateway.js';
import { Reporter } from './gateway/reporter.js';
import { keptIn, sourcesOf } from './l1/blob-sources.js';
import { Blobs } from './l1/blobs.js';
import type { Endpoints } from './l1/endpoints.js';
import { BaseRevoked } from './l1/revocations.js';
import type { Sender } from './l1/sender.js';
import { Watcher, type View } from './l1/watcher.js';
import type { Genesis } from './rules/genesis.js';
import { genesisOf, type Identity } from './start/identity.js';
import type { Options } from './start/options.js';
import type { Store } from './state/store.js';

/** The pause of loops that others wake. */
const idleMs = 10_000;
/** On an old chain the watcher reads only so many proven checkpoints ahead of derivation. */
const mostUnjudged = 4096;

const pollMs = (intervalMs: number): number => Math.min(Math.max(intervalMs / 2, 200), 2000);

/** The parts, and the loops that drive them. */
export class Prover {
  readonly watcher: Watcher;
  readonly verifier: Verifier;
  readonly derivation: Derivation;
  readonly duties: Duties | undefined;
  /** By a name without the URL's key. */
  readonly followers = new Map<string, Follower>();
  private readonly genesis: Genesis;
  private readonly blobs: Blobs;

  constructor(
    options: Options, identity: Identity, private readonly l1: Endpoints, readonly store: Store,
    private readonly wallet: Wallet | undefined, sender: Sender | undefined, private readonly loops: Loops,
  ) {
    const genesis = this.genesis = genesisOf(identity.genesisFile);
    const blocks = new BlockStore(store);
    this.watcher = new Watcher(l1, store, identity.createdIn);
    this.verifier = new Verifier(genesis, blocks, options.workers);
    this.blobs = new Blobs(l1, genesis, sourcesOf(options), keptIn(join(options.data, 'blobs')));
    this.derivation = new Derivation(genesis, blocks, new Judge(this.blobs, this.verifier));
    this.duties = sender && new Duties(l1, genesis, sender, identity.firstCheckpoint, store);
    for (const [index, server] of options.gateways.map((url) => new Server(url)).entries()) {
      const name = this.followers.has(server.name) ? `${server.name}#${index + 1}` : server.name;
      const onChange = (): void => loops.wake(`reports to ${name}`);
      this.followers.set(name, new Follower(new Gateway(server), genesis, this.verifier, this.derivation, onChange));
    }
  }

  /** Throws a fatal error, or returns with all work ended once L1 has revoked the stored state. */
  async run(): Promise<void> {
    const { loops, duties, wallet, genesis } = this;
    const atHead = (step: (view: View) => Promise<boolean | void>) => async () =>
      this.watcher.view?.isCurrent && await step(this.watcher.view);
    const running = [
      loops.run('L1', pollMs(genesis.timing.l1Slot), () => this.watch()),
      loops.run('endpoints', idleMs, () => this.l1.survey()),
      loops.run('derivation', idleMs, () => this.derive()),
    ];
    if (duties) {
      running.push(loops.run('duties', idleMs, atHead((view) => duties.step(view, this.derivation.progress(view)))));
    }
    for (const [name, follower] of this.followers) {
      running.push(loops.run(`gateway ${name}`, pollMs(genesis.timing.chunk), atHead((view) => follower.step(view))));
      if (!wallet) continue;
      const reporter = new Reporter(follower, genesis, wallet);
      running.push(loops.run(`reports to ${name}`, genesis.timing.slot / 4, atHead(async ({ head }) => {
        // A standby's report shows that its key works.
        if (duties?.role === 'prover' || duties?.role === 'standby') await reporter.step(head.number);
      })));
    }
    await Promise.race(running).catch((error: unknown) => {
      if (!(error instanceof BaseRevoked)) throw error;
      warn(`${error.message}, so the prover starts anew`);
    });
    await loops.stop(running);
    await Promise.all([this.cancelVeto(), this.verifier.pool.close(), this.blobs.hasher.close()]);
  }

  /** No duty runs until L1 is read again, and by then a veto that waits could have hit the new chain. */
  private async cancelVeto(): Promise<void> {
    try {
      await this.duties?.sender.rest(await this.l1.block('latest'));
    } catch (error) {
      warn(`if a veto of the key waits in L1's mempool, replace it by hand: ${describe(error)}`);
    }
  }

  private async watch(): Promise<boolean> {
    const isPruning = this.derivation.prune(this.watcher);
    const { view } = this.watcher;
    // Where derivation stands, a later event may be the remedy.
    const isFarAhead = view && !view.isCurrent && !this.loops.problems.has('derivation')
      && view.ledger.proven > this.derivation.progress(view).followed + mostUnjudged;
    if (isFarAhead || !await this.watcher.poll()) return isPruning;
    this.derivation.observe(this.watcher.view!);
    this.loops.wake('derivation');
    this.loops.wake('duties');
    return isPruning || !this.watcher.view?.isCurrent;
  }

  private async derive(): Promise<boolean> {
    const { view } = this.watcher;
    let isIdle = false;
    try {
      isIdle = !view || !await this.derivation.step(view);
      return !isIdle;
    } finally {
      if (this.derivation.hasMendsToTry) this.loops.wake('derivation');
      else if (!isIdle) this.loops.wake('duties');
    }
  }
}
