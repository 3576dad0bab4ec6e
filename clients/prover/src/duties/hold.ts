import { toHex, word, type Hex } from '../base/bytes.js';
import { Contract, topicOf } from '../l1/contracts.js';
import type { Endpoints, L1Block, Log } from '../l1/endpoints.js';
import { settledBlockOf, type View } from '../l1/watcher.js';
import type { Store } from '../state/store.js';

interface Mark {
  prover: Hex;
  /** Of each bid. A veto by hand can have the same proof and nonce. */
  hashes: Hex[];
  /** The highest nonce that was signed. */
  vetoNonce: number;
}

const markName = 'hold';

/** Knows, also after a restart, whether the key's veto is one that this prover has cast without a verdict. */
export class Hold {
  private cast: { time: number; log: Log } | undefined;
  /** Since this block nothing of the mark stands or can be mined. */
  private overAt: L1Block | undefined;

  constructor(
    private readonly l1: Endpoints, private readonly store: Store, private readonly rollup: Hex,
    private readonly prover: Hex,
  ) {}

  get mark(): Mark | undefined {
    const mark = this.store.get<Mark>(markName);
    return mark?.prover === this.prover ? mark : undefined;
  }

  readonly markVeto = (nonce: number, hash: Hex): void => {
    const { hashes = [], vetoNonce = -1 } = this.mark ?? {};
    this.save({ hashes: [...new Set([...hashes, hash])], vetoNonce: Math.max(vetoNonce, nonce) });
  };

  /** The key's veto, whoever has cast it. */
  async vetoAt(head: L1Block): Promise<{ from: number; time: number } | undefined> {
    const [provers, numbers, times] = await new Contract(this.l1, this.rollup, head.number).read('vetoes');
    const place = provers.indexOf(this.prover);
    return place < 0 ? undefined : { from: Number(numbers[place]), time: Number(times[place]) };
  }

  async stands(head: L1Block): Promise<boolean> {
    const { mark } = this;
    const veto = mark && await this.vetoAt(head);
    return !!veto && mark.hashes.includes(await this.transactionOf(veto.time, head));
  }

  /** Ends the mark once it has been needless since a block that no reorganisation should reach. */
  async review(view: View, isNeeded: boolean): Promise<void> {
    const overAt = this.overAt = isNeeded ? undefined : this.overAt ?? view.head;
    if (!overAt || overAt.number > settledBlockOf(view)) return;
    if (await this.isOnChain(overAt.number, overAt.hash)) this.store.write(() => this.store.remove(markName));
    this.overAt = undefined;
  }

  private save(mark: Omit<Mark, 'prover'>): void {
    this.store.write(() => this.store.put<Mark>(markName, { ...mark, prover: this.prover }));
    this.overAt = undefined;
  }

  private async transactionOf(time: number, head: L1Block): Promise<Hex> {
    const known = this.cast?.time === time ? this.cast.log : undefined;
    if (known && await this.isOnChain(Number(known.blockNumber), known.blockHash)) return known.transactionHash;
    const filter = { address: this.rollup, topics: [topicOf('ProofVetoed'), toHex(word(BigInt(this.prover)))] };
    const log = (await this.l1.logs(filter, await this.l1.firstBlockAt(time, head.number), head.number)).at(-1);
    if (!log) throw new Error(`the endpoint lacks the event of the veto of ${this.prover}; check --l1`);
    this.cast = { time, log };
    return log.transactionHash;
  }

  private async isOnChain(number: number, hash: Hex): Promise<boolean> {
    return (await this.l1.block(number)).hash === hash;
  }
}
