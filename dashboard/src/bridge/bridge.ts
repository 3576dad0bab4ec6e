import type { Address, Hex } from 'viem';
import type { Network } from '../api/types.js';
import { attempt } from '../chain/decoding.js';
import { wordsOf } from '../chain/failure.js';
import { chainOf, findWallet, Refusal, requireWallet, switchTo } from '../wallet.js';
import { Chain } from './chain.js';
import { deposit, followDeposit } from './deposit.js';
import { readAmount, readHash, readReceiver } from './input.js';
import { askedTransfer, followPrompt, sentTransfer, type Draft } from './prompt.js';
import { accountOf, l2, Session, Uncertain, type BeforePrompt } from './session.js';
import { amountOf, depositToken, findToken, withdrawToken } from './token.js';
import { isFinished, newTransfer, Transfers, type Transfer } from './transfers.js';
import { advance, findProgress, followWithdrawal, readDelay, Warning, withdraw } from './withdrawal.js';

const pollEveryMs = 2000;

// A reorganisation can undo a last step, so this many of the newest transfers are read once even if finished.
const rechecked = 10;

/** Where on the page an action began: a form, or a transfer by its hash. */
export type Place = 'wallet' | 'transfer' | 'lookup' | Hex;

export interface Message {
  place: Place;
  tone: 'progress' | 'warning' | 'refusal';
  text: string;
}

/** The bridge page's state and actions. One action runs at a time. */
export class Bridge {
  transfers: Transfer[];
  account: Address | null = null;
  balances: Record<'L1' | 'L2', bigint | null> = { L1: null, L2: null };
  message: Message | null = null;
  isBusy = false;

  /** The withdrawal delay in milliseconds, once the wallet has been on L1. */
  delayMs: number | null = null;

  /** Why a transfer's state, or the wallet's, could not be read at the last poll. */
  readonly stale = new Map<Place, string>();

  readonly #store: Transfers;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isDisposed = false;

  /** The entry whose prompt this page waits for. The form says so, and the list leaves it out. */
  #asking: Hex | null = null;

  constructor(private readonly network: Network, private readonly draw: () => void) {
    this.#store = new Transfers(network, attempt(() => localStorage));
    this.transfers = this.#store.all();
    void this.#poll(true);
  }

  get isDurable(): boolean {
    return this.#store.isDurable;
  }

  dispose(): void {
    this.#isDisposed = true;
    clearTimeout(this.#timer);
  }

  connect(): Promise<boolean> {
    return this.#act('wallet', false, async () => {
      this.account = await accountOf(requireWallet(), true);
      await switchTo(requireWallet(), this.network, 'L1');
    });
  }

  /** Starts a deposit or a withdrawal from the form's fields; true if it was sent. */
  start(kind: Transfer['kind'], amount: string, receiver: string, isWarned: boolean): Promise<boolean> {
    return this.#act('transfer', true, async () => {
      const [wei, named] = [readAmount(amount), readReceiver(receiver)];
      const session = await this.#open('transfer');
      const to = named ?? session.account;
      await this.#send(session, { kind, to, wei: String(wei), amount: wei }, (before) => (kind === 'deposit'
        ? deposit(session, to, wei, before) : withdraw(session, to, wei, isWarned, before)));
    });
  }

  /** The same for a token, by its address on either chain. */
  startToken(kind: Transfer['kind'], address: string, text: string, receiver: string): Promise<boolean> {
    return this.#act('transfer', true, async () => {
      const named = readReceiver(receiver);
      const session = await this.#open('transfer');
      const token = await findToken(session.l1, address);
      const [to, amount] = [named ?? session.account, readAmount(text, token.symbol, token.decimals)];
      const draft = { kind, to, wei: '0', tokens: amountOf(token, amount), amount };
      await this.#send(session, draft, (before) => (kind === 'deposit'
        ? depositToken(session, token, to, amount, this.#store, before)
        : withdrawToken(session, token, to, amount, before)));
    });
  }

  /** Proves or finalizes a withdrawal. */
  advance(hash: Hex, stage: 'provable' | 'payable'): Promise<boolean> {
    return this.#act(hash, true, async () => {
      const session = await this.#open(hash);
      if (this.#store.find(hash)?.pending != null) {
        throw new Refusal('Another tab has sent this step already.');
      }
      const sent = await advance(session, hash, stage);
      this.#store.update(hash, { pending: { ...sent, stage, at: Date.now() }, setback: null, note: 'Sent to L1.' });
    });
  }

  /** Adds a withdrawal that was started elsewhere. */
  lookUp(text: string): Promise<boolean> {
    return this.#act('lookup', false, async () => {
      const hash = readHash(text);
      const progress = await findProgress(hash);
      if (progress === undefined) {
        throw new Refusal('That L2 transaction has no withdrawal. It may be pending, or it failed.');
      }
      if (this.#store.find(hash) === null) {
        const found = newTransfer('withdrawal', hash, progress.target as Address, BigInt(progress.value), Date.now());
        this.#store.save({ ...found, ...(await followWithdrawal(found, null)) });
      }
    });
  }

  remove(hash: Hex): void {
    this.#store.remove(hash);
    this.#changed();
  }

  /** Lists a transfer before the wallet asks, so that it is still known after a reload or an unclear answer. */
  async #send(session: Session, draft: Draft, send: (before: BeforePrompt) => Promise<Hex>): Promise<void> {
    if (this.#store.all().some(({ kind, stage }) => kind === draft.kind && stage === 'asked')) {
      throw new Refusal(`The wallet may still send an earlier ${draft.kind}, which is listed under Transfers. `
        + 'Confirm it in the wallet, or reject it there and remove it from the list.');
    }
    try {
      const hash = await send(async (chain, call) => {
        const asked = await askedTransfer(draft, chain, session.account, call.to);
        this.#asking = asked.hash;
        this.#store.save(asked);
        return () => this.#store.remove(asked.hash);
      });
      this.#store.save(sentTransfer(draft, hash, Date.now()));
      this.#store.remove(this.#asking!);
    } finally {
      this.#asking = null;
    }
  }

  #open(place: Place): Promise<Session> {
    return Session.open(requireWallet(), this.network, (text) => {
      this.message = { place, tone: 'progress', text };
      this.draw();
    });
  }

  async #act(place: Place, sends: boolean, action: () => Promise<void>): Promise<boolean> {
    if (this.isBusy) {
      return false;
    }
    this.isBusy = true;
    this.message = null;
    this.draw();
    try {
      await action();
      this.message = null;
      return true;
    } catch (error) {
      const cause = error instanceof Refusal ? error.message : `${wordsOf(error)}.`;
      const text = sends && !(error instanceof Uncertain) ? `Nothing was sent. ${cause}` : cause;
      this.message = { place, tone: error instanceof Warning ? 'warning' : 'refusal', text };
      return false;
    } finally {
      this.isBusy = false;
      this.#changed();
    }
  }

  #changed(): void {
    this.transfers = this.#store.all().filter(({ hash }) => hash !== this.#asking);
    this.draw();
  }

  async #poll(isFirst: boolean): Promise<void> {
    if (isFirst || !document.hidden) {
      const due = this.#store.all().filter(
        (transfer, index) => !isFinished(transfer) || (isFirst && index < rechecked));
      const l1 = await this.#reading('wallet', () => this.#readWallet());
      if (l1 !== null && this.account !== null) {
        this.delayMs ??= await this.#reading('wallet', () => readDelay(l1, this.network));
      }
      for (const transfer of due) {
        await this.#reading(transfer.hash, () => this.#follow(transfer, l1));
      }
    }
    if (!this.#isDisposed) {
      this.#changed();
      this.#timer = setTimeout(() => void this.#poll(false), pollEveryMs);
    }
  }

  async #follow(transfer: Transfer, l1: Chain | null): Promise<void> {
    const isDeposit = transfer.kind === 'deposit';
    if (transfer.stage === 'asked') {
      return followPrompt(transfer, isDeposit ? l1 : l2, this.#store);
    }
    this.#store.update(transfer.hash, isDeposit
      ? await followDeposit(transfer, this.network.rollup as Address, l1)
      : await followWithdrawal(transfer, l1));
  }

  async #reading<T>(place: Place, read: () => Promise<T>): Promise<T | null> {
    try {
      const value = await read();
      this.stale.delete(place);
      return value;
    } catch (error) {
      this.stale.set(place, error instanceof Refusal ? error.message : `${wordsOf(error)}.`);
      return null;
    }
  }

  /** Reads the account and its balances without a prompt; returns L1 if the wallet is on it. */
  async #readWallet(): Promise<Chain | null> {
    const wallet = findWallet();
    const { l1ChainId } = this.network;
    const account = wallet === undefined ? null : await accountOf(wallet, false);
    const l1 = wallet !== undefined && (await chainOf(wallet)) === l1ChainId
      ? Chain.behind(wallet, 'L1', l1ChainId) : null;
    this.account = account;
    this.balances = {
      L1: account === null || l1 === null ? null : await l1.balance(account),
      L2: account === null ? null : await l2.balance(account),
    };
    return l1;
  }
}
