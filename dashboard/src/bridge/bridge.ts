import type { Address, Hex } from 'viem';
import { Resource } from '../api/resource.js';
import type { Network } from '../api/types.js';
import { attempt } from '../chain/decoding.js';
import { readAmount, readHash } from '../input.js';
import { Refusal, sentenceOf } from '../text.js';
import { chainOf, findWallet, requireWallet, switchTo } from '../wallet.js';
import { Chain } from './chain.js';
import { deposit, followDeposit } from './deposit.js';
import { askedTransfer, followPrompt, sentTransfer, type Draft } from './prompt.js';
import { readReceiver } from './receivers.js';
import { accountOf, checkL2, l2, NextStep, Session, Uncertain, type BeforePrompt } from './session.js';
import { amountOf, balanceOf, depositToken, findToken, withdrawToken, type Token } from './token.js';
import { isFinished, newTransfer, Transfers, type Transfer } from './transfers.js';
import { advance, findProgress, followWithdrawal, readDelay, Warning, withdraw } from './withdrawal.js';

const pollEveryMs = 2000;
const addressLength = 42;

// A reorganisation can undo a last step, so this many of the newest transfers are read once even if finished.
const rechecked = 10;

/** Where on the page an action began: a form, or a transfer by its hash. */
export type Place = 'wallet' | 'transfer' | 'lookup' | Hex;

export interface Message {
  place: Place;
  tone: 'progress' | 'next' | 'warning' | 'refusal';
  text: string;
}

/** What the wallet shows without a prompt. `l1` is null while it is on another network. */
interface Standing {
  account: Address | null;
  l1: Chain | null;
}

/** A balance names its account, since the wallet can have another one before the next read succeeds. */
export interface Balance {
  account: Address | null;
  amount: bigint | null;
}

/** The bridge page's state and actions. One action runs at a time. */
export class Bridge {
  transfers: Transfer[];
  readonly wallet: Resource<Standing>;
  readonly balances: Record<'L1' | 'L2', Resource<Balance>>;

  /** The token in the form, with the account's balances of it. */
  token: Resource<{ token: Token } & Record<'L1' | 'L2', Balance>> | null = null;
  message: Message | null = null;
  isBusy = false;

  /** The withdrawal delay in milliseconds, once the wallet has been on L1. */
  delayMs: number | null = null;

  /** Why a transfer's state, or the delay, could not be read at the last poll. */
  readonly stale = new Map<Place, string>();

  readonly #store: Transfers;
  #isL2Checked = false;

  /** The entry whose prompt this page waits for. The form says so, and the list leaves it out. */
  #asking: Hex | null = null;

  constructor(private readonly network: Network, private readonly draw: () => void) {
    this.#store = new Transfers(network, attempt(() => localStorage));
    this.transfers = this.#store.all();
    this.wallet = new Resource((shown) => this.#readWallet(shown), draw, pollEveryMs);
    const ether = (side: 'L1' | 'L2') => new Resource(
      () => this.#readBalance(side, (chain, account) => chain.balance(account)), draw, pollEveryMs);
    this.balances = { L1: ether('L1'), L2: ether('L2') };
    new Resource<true>((isRead) => this.#readTransfers(isRead === null), () => this.#changed(), pollEveryMs);
  }

  get isDurable(): boolean {
    return this.#store.isDurable;
  }

  /** Looks up the token that is typed, once the text is as long as an address. */
  showToken(address: string): void {
    this.token?.dispose();
    this.token = address.length < addressLength ? null : new Resource(async (shown) => {
      const l1 = this.wallet.value?.l1;
      const token = shown?.token ?? (l1 == null ? null : await findToken(l1, address));
      if (token === null) {
        throw new Refusal('It is read through the wallet, so connect that and switch it to L1.');
      }
      const held = (side: 'L1' | 'L2') =>
        this.#readBalance(side, (chain, account) => balanceOf(chain, token[`on${side}`], account));
      return { token, L1: await held('L1'), L2: await held('L2') };
    }, this.draw, 2 * pollEveryMs);
  }

  connect(): Promise<boolean> {
    return this.#act('wallet', false, async () => {
      await accountOf(requireWallet(), true);
      await switchTo(requireWallet(), this.network, 'L1');
      await this.wallet.load();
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
      const isUnsent = sends && !(error instanceof Uncertain || error instanceof NextStep);
      const tone = error instanceof NextStep ? 'next' : error instanceof Warning ? 'warning' : 'refusal';
      this.message = { place, tone, text: `${isUnsent ? 'Nothing was sent. ' : ''}${sentenceOf(error)}` };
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

  async #readTransfers(isFirst: boolean): Promise<true> {
    await this.wallet.load();
    const { account = null, l1 = null } = this.wallet.value ?? {};
    if (l1 !== null && account !== null) {
      this.delayMs ??= await this.#reading('wallet', () => readDelay(l1, this.network));
    }
    const due = this.#store.all().filter((transfer, index) => !isFinished(transfer) || (isFirst && index < rechecked));
    for (const transfer of due) {
      await this.#reading(transfer.hash, () => this.#follow(transfer, l1));
    }
    return true;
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
      this.stale.set(place, sentenceOf(error));
      return null;
    }
  }

  async #readWallet(shown: Standing | null): Promise<Standing> {
    const wallet = findWallet();
    const { l1ChainId } = this.network;
    const account = wallet === undefined ? null : await accountOf(wallet, false);
    const l1 = wallet !== undefined && (await chainOf(wallet)) === l1ChainId
      ? Chain.behind(wallet, 'L1', l1ChainId) : null;
    if (account !== shown?.account || (l1 === null) !== (shown.l1 === null)) {
      [this.balances.L1, this.balances.L2, this.token].forEach((resource) => resource?.stale(0));
    }
    return { account, l1 };
  }

  async #readBalance(side: 'L1' | 'L2', read: (chain: Chain, account: Address) => Promise<bigint>): Promise<Balance> {
    const { account = null, l1 = null } = this.wallet.value ?? {};
    const chain = side === 'L1' ? l1 : l2;
    if (account !== null && chain === l2 && !this.#isL2Checked) {
      await checkL2(this.network);
      this.#isL2Checked = true;
    }
    return { account, amount: account === null || chain === null ? null : await read(chain, account) };
  }
}
