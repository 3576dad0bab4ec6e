import { isAddress, isHash, toHex, type Address, type Hex } from 'viem';
import type { Network } from '../api/types.js';
import { rollupAbi } from '../chain/abi.js';
import { isEvmFailure } from '../chain/failure.js';
import { gateway } from '../chain/gateway.js';
import { exactEther, Refusal } from '../text.js';
import { askWallet, chainOf, isDeclined, switchTo, walletWords, type Provider } from '../wallet.js';
import { Chain, type Call } from './chain.js';

/** The wallet was asked to send, and did not say whether it has. */
export class Uncertain extends Refusal {}

/** No failure: the user must do something else first. */
export class NextStep extends Refusal {}

/** Runs when all checks have passed, just before the wallet asks. It returns what to do if the user declines. */
export type BeforePrompt = (chain: Chain, call: Call) => Promise<() => void>;

/** The L2 as the gateway has it. */
export const l2 = new Chain('L2', gateway);

/** A proxy can send JSON-RPC to another node than the Status API. */
export async function checkL2({ chainId }: Network): Promise<void> {
  const actual = await l2.ask((client) => client.getChainId());
  if (actual !== chainId) {
    throw new Refusal(`This gateway's JSON-RPC answers for chain ${actual}, and this rollup is chain ${chainId}.`);
  }
}

/** The wallet's account in lower case; null while the page may not see it. */
export async function accountOf(wallet: Provider, prompts: boolean): Promise<Address | null> {
  const asked = prompts ? wallet.request({ method: 'eth_requestAccounts' })
    : askWallet(wallet, { method: 'eth_accounts' });
  const accounts = await asked.catch((error: unknown) => {
    throw new Refusal(`The wallet did not connect: ${walletWords(error)}`);
  });
  const first: unknown = Array.isArray(accounts) ? accounts[0] : null;
  return typeof first === 'string' && isAddress(first, { strict: false }) ? first.toLowerCase() as Address : null;
}

/** Null for a rollup of version 1, which has none. */
export function findPortal(l1: Chain, network: Network): Promise<Address | null> {
  const address = network.rollup as Address;
  return l1.ask((client) => client.readContract({ address, abi: rollupAbi, functionName: 'portal' }).catch(absent));
}

/** One account of a wallet for one action, with the rollup found on the wallet's L1. */
export class Session {
  /** The purpose of each transaction that the wallet has sent. */
  readonly sent: string[] = [];

  private constructor(
    private readonly wallet: Provider,
    private readonly network: Network,
    readonly report: (progress: string) => void,
    readonly account: Address,
    readonly l1: Chain,
    readonly portal: Address,
  ) {}

  get rollup(): Address {
    return this.network.rollup as Address;
  }

  /** Connects, switches the wallet to L1, and checks that this L1 has the gateway's rollup. */
  static async open(wallet: Provider, network: Network, report: (progress: string) => void): Promise<Session> {
    report('Connecting the wallet to L1…');
    const account = await accountOf(wallet, true);
    if (account === null) {
      throw new Refusal('The wallet has no account for this page. Unlock it, and connect an account.');
    }
    await switchTo(wallet, network, 'L1');
    report('Checking both chains…');
    await checkL2(network);
    const l1 = Chain.behind(wallet, 'L1', network.l1ChainId);
    const contract = { address: network.rollup as Address, abi: rollupAbi };

    // Development chains share chain ids and addresses, but not their genesis time.
    const genesis = (await l1.code(contract.address)) === undefined ? null
      : await l1.ask((client) => client.readContract({ ...contract, functionName: 'genesisTime' }).catch(absent));
    if (genesis === null || Number(genesis) !== Math.floor(Date.parse(network.timing.genesis) / 1000)) {
      throw new Refusal(`The wallet's L1 (chain ${network.l1ChainId}) does not have this rollup at ${network.rollup}. `
        + 'Check the RPC URL of that network in the wallet.');
    }
    const portal = await findPortal(l1, network);
    if (portal === null) {
      throw new Refusal('The rollup on L1 is of a version without withdrawals, which this page does not support.');
    }
    return new Session(wallet, network, report, account, l1, portal);
  }

  /** A chain that has ended takes no deposit, and no new withdrawal can be proven. */
  async checkRuns(): Promise<void> {
    const [hasEnded] = await this.l1.ask(
      (client) => client.readContract({ address: this.rollup, abi: rollupAbi, functionName: 'ended' }));
    if (hasEnded) {
      throw new Refusal('The chain has ended on L1. Get the account\'s funds with the command cloud claim.');
    }
  }

  /** On a development L1 all funds are free. */
  private get isOnPublicL1(): boolean {
    return ![31_337, 1_337].includes(this.network.l1ChainId);
  }

  /** Under a veto or a stall a deposit cannot be withdrawn, and what it buys can be taken back. */
  async checkProving(): Promise<void> {
    if (!this.isOnPublicL1) {
      return;
    }
    const payout = await this.l1.ask((client) => client.readContract(
      { address: this.rollup, abi: rollupAbi, functionName: 'payoutOf', args: [0n] }).catch(absent));
    if (payout?.[4]) {
      throw new Refusal('A prover has vetoed a proof of this rollup. A deposit could not be withdrawn until the veto '
        + 'ends, which can take weeks.');
    }

    // Without a veto, this says that the contract counts the chain as stalled, also where it has no council.
    const council = await this.l1.ask((client) =>
      client.readContract({ address: this.rollup, abi: rollupAbi, functionName: 'council' }).catch(absent));
    if (council?.[1]) {
      throw new Refusal('The proof of an earlier deposit is overdue. A deposit could not be withdrawn until the '
        + 'rollup is proven again, which can take weeks.');
    }
  }

  /** The holders of ETH that block 0 gave away could withdraw a deposit. */
  async checkBacked(): Promise<void> {
    if (!this.isOnPublicL1) {
      return;
    }
    const unbacked = await this.l1.ask((client) =>
      client.readContract({ address: this.rollup, abi: rollupAbi, functionName: 'unbackedEther' }).catch(absent));
    if (unbacked === null) {
      throw new Refusal('This rollup\'s contracts do not show whether deposits back all its ETH. '
        + 'Use the command cloud deposit, which checks the genesis file.');
    }
    if (unbacked > 0n) {
      throw new Refusal(`Block 0 of this rollup has ${exactEther(unbacked)} that no deposit backs, `
        + 'so its holders could withdraw this deposit.');
    }
  }

  /** Refuses a contract of the source chain that the destination lacks: nobody has its key. */
  async checkReceiver(source: Chain, destination: Chain, receiver: Address): Promise<void> {
    if ((await source.isContract(receiver)) && (await destination.code(receiver)) === undefined) {
      throw new Refusal(`The receiver is a contract on ${source.name} but not on ${destination.name}, `
        + `where nobody could spend the funds. Name a receiver on ${destination.name}.`);
    }
  }

  async checkFunds(chain: Chain, purpose: string, wei: bigint): Promise<void> {
    const balance = await chain.balance(this.account);
    if (balance < wei) {
      throw new Refusal(
        `The account has ${exactEther(balance)} on ${chain.name}, and ${purpose} needs ${exactEther(wei)}.`);
    }
  }

  /** Simulates a transaction, and has the wallet send it. `remedy` is for a chain that rejects it. */
  async send(chain: Chain, purpose: string, call: Call, remedy: string, before?: BeforePrompt): Promise<Hex> {
    // The inbox gives a contract another address on L2, and a multisig's answer is no transaction hash to follow.
    if (await chain.isContract(this.account)) {
      throw new Refusal(`The account is a contract on ${chain.name}. This page needs an account with a key.`);
    }
    await this.checkFunds(chain, purpose, call.value);
    const simulation = await chain.simulate(this.account, call);
    if ('failure' in simulation) {
      throw new Refusal(`${chain.name} rejects ${purpose}: ${simulation.failure}. ${remedy}`);
    }

    // The inbox's price, which a deposit pays by burning gas, can rise before the transaction is in a block.
    const gas = simulation.gas + simulation.gas / 2n;
    const price = await chain.ask((client) => client.getGasPrice());
    await this.checkFunds(chain, `${purpose} with its gas`, call.value + gas * price);

    const id = chain.name === 'L1' ? this.network.l1ChainId : this.network.chainId;
    if (chain.name === 'L2') {
      await this.#switchToL2();
    }
    if ((await chainOf(this.wallet)) !== id) {
      throw new Refusal(`The wallet has left ${chain.name} (chain ${id}). Try again.`);
    }
    const declined = await before?.(chain, call);
    this.report(`Confirm ${purpose} in the wallet…`);
    const transaction = { ...call, from: this.account, value: toHex(call.value), gas: toHex(gas), chainId: toHex(id) };
    const hash = await this.wallet.request({ method: 'eth_sendTransaction', params: [transaction] }).catch(
      (error: unknown) => {
        if (isDeclined(error)) {
          declined?.();
          throw new Refusal(`You declined ${purpose} in the wallet.`);
        }
        throw uncertain(`The wallet reports an error for ${purpose} on ${chain.name}: ${walletWords(error)}`);
      });
    if (typeof hash !== 'string' || !isHash(hash)) {
      throw uncertain(`The wallet returned no transaction hash for ${purpose} on ${chain.name}.`);
    }
    this.sent.push(purpose);
    return hash.toLowerCase() as Hex;
  }

  /** L1 is read through the wallet, which a transaction on L2 has switched away. */
  async switchToL1(): Promise<void> {
    await switchTo(this.wallet, this.network, 'L1');
  }

  /** The checks ran on the gateway's chain, so the wallet's network with that id must be the same chain. */
  async #switchToL2(): Promise<void> {
    this.report('Switching the wallet to L2…');
    await switchTo(this.wallet, this.network, 'L2');
    const own = await l2.ask((client) => client.getBlock({ blockTag: 'safe' }));
    const theirs = await Chain.behind(this.wallet, 'L2', this.network.chainId).ask(
      (client) => client.request({ method: 'eth_getBlockByNumber', params: [toHex(own.number), false] }));
    if (theirs?.hash !== own.hash) {
      throw new Refusal(`The wallet's L2 (chain ${this.network.chainId}) does not have block ${own.number} of this `
        + 'rollup. Check the RPC URL of that network in the wallet.');
    }
  }
}

function uncertain(cause: string): Uncertain {
  return new Uncertain(`${cause} Look at the wallet's activity before you try again.`);
}

/** Null for a function that a contract lacks. */
export function absent(error: unknown): null {
  if (!isEvmFailure(error)) {
    throw error;
  }
  return null;
}
