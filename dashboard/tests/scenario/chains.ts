import type { BrowserContext } from 'playwright-core';
import {
  decodeFunctionData, encodeAbiParameters, encodeEventTopics, encodeFunctionResult, erc20Abi, keccak256, pad,
  parseAbiParameters, toHex, zeroHash, type Address, type Hex,
} from 'viem';
import type { Network } from '../../src/api/types.js';
import { rebasingAbi, rollupAbi, tokenBridgeAbi } from '../../src/chain/abi.js';

const of = (digit: string): Address => `0x${digit.repeat(40)}`;
export const account = of('1');
export const token = { onL1: of('2'), onL2: of('3'), bridge: of('4'), bridgeOnL2: of('5'), symbol: 'USD', decimals: 6 };
const portal = of('6');

interface Request {
  id?: number;
  method: string;
  params?: unknown[];
}

interface Sent {
  to: Address;
  data: Hex;
  value: Hex;
}

/**
 * A wallet and what the bridge page reads of both chains, beside the recorded scenario. It lives in Node, so its prompt
 * outlives a reload. tests/gateway/bridge.ts takes the same steps on real chains, in minutes.
 */
export class Chains {
  readonly sent: (Sent & { hash: Hex })[] = [];

  /** Answers a prompt to send. It may wait, or throw a wallet's error. */
  prompt: () => Promise<void> = () => Promise.resolve();

  /** Wei that block 0 has given away. */
  unbacked = 0n;
  isVetoed = false;
  isStalled = false;

  /** Whether the token tells the shares of a holder. */
  rebases = false;

  /** The wallet's account. Only the first one has ETH. */
  account = account;

  /** Whether the bridge on L1 takes tokens. */
  isOpen = true;

  /** What the token's name and symbol are; null where its getters revert. */
  symbol: string | null = token.symbol;

  /** Runs before each answer of the wallet, or of the gateway's JSON-RPC. It may wait, or answer in its place. */
  intercept: (side: 'wallet' | 'gateway', method: string) => unknown = () => undefined;

  #walletChain: number | undefined;

  constructor(public network: Network) {}

  async inject(context: BrowserContext): Promise<void> {
    await context.exposeFunction('askWallet', (request: Request) =>
      this.#answer('wallet', request).then((result) => ({ result }), (error: unknown) => ({ error })));
    await context.addInitScript(`globalThis.ethereum = { async request(request) {
      const reply = await askWallet(request);
      if ('error' in reply) throw reply.error;
      return reply.result;
    } }`);
    await context.route('**/rpc', async (route) => {
      const body = route.request().postDataJSON() as Request | Request[];
      const reply = (one: Request) => this.#answer('gateway', one).then(
        (result) => ({ jsonrpc: '2.0', id: one.id, result }),
        ({ message }: Error) => ({ jsonrpc: '2.0', id: one.id, error: { code: 3, message } }));
      await route.fulfill({ json: await (Array.isArray(body) ? Promise.all(body.map(reply)) : reply(body)) });
    });
    await context.route('**/api/v1/tokens/*', (route) =>
      route.fulfill({ json: { ...token, symbol: this.symbol ?? '', creation: {} } }));
  }

  async #answer(side: 'wallet' | 'gateway', { method, params: [first] = [] }: Request): Promise<unknown> {
    const intercepted = await this.intercept(side, method);
    if (intercepted !== undefined) {
      return intercepted;
    }
    const index = this.sent.findIndex(({ hash }) => hash === first);
    switch (method) {
      case 'eth_accounts': case 'eth_requestAccounts': return [this.account];
      case 'eth_chainId':
        return toHex(side === 'wallet' ? this.#walletChain ?? this.network.l1ChainId : this.network.chainId);
      case 'eth_blockNumber': return '0x10';
      case 'eth_getBalance': return toHex(first === account ? 10n ** 19n : 0n);
      case 'eth_estimateGas': case 'eth_gasPrice': return '0x5208';
      case 'eth_getTransactionCount': return toHex(this.sent.length);
      case 'eth_getCode':
        return [this.network.rollup, ...Object.values(token)].includes(first as string) ? '0x00' : '0x';
      case 'eth_call': return this.#call((first as Sent).data);
      case 'eth_getBlockByNumber': return { number: '0x1', hash: zeroHash };
      case 'wallet_switchEthereumChain':
        this.#walletChain = Number((first as { chainId: Hex }).chainId);
        return null;
      case 'eth_getLogs': return this.sent.map((sent) => logOf(sent));
      case 'eth_getTransactionByHash': return index < 0 ? null : { hash: first, from: account, nonce: toHex(index) };

      // A deposit stays on its way, and any other transaction has succeeded.
      case 'eth_getTransactionReceipt': return index < 0 ? { transactionHash: first, status: '0x1', logs: [] } : null;
      case 'eth_sendTransaction': {
        await this.prompt();
        const hash = keccak256(toHex(this.sent.length));
        this.sent.push({ ...(first as Sent), hash });
        return hash;
      }
      default: return null;
    }
  }

  #call(data: Hex): Hex {
    const word = (value: number | bigint) => toHex(value, { size: 32 });
    const abi = [...rollupAbi, ...erc20Abi, ...tokenBridgeAbi, ...rebasingAbi];
    const isKnown = !data.startsWith(keccak256(toHex('FINALIZATION_PERIOD_SECONDS()')).slice(0, 10));
    const name = isKnown ? decodeFunctionData({ abi, data }).functionName : null;
    const isNameless = this.symbol === null && (name === 'name' || name === 'symbol' || name === 'decimals');
    if (isNameless || (!this.rebases && rebasingAbi.some((view) => view.name === name))) {
      throw Object.assign(Object.create(null) as Error, { code: 3, message: 'execution reverted' });
    }
    switch (name) {
      case 'genesisTime': return word(Math.floor(Date.parse(this.network.timing.genesis) / 1000));
      case 'unbackedEther': return word(this.unbacked);
      case 'payoutOf':
        return encodeFunctionResult({ abi: rollupAbi, functionName: name, result: [0n, 0n, 0n, 0n, this.isVetoed] });
      case 'council': return pad(this.isStalled || this.isVetoed ? '0x01' : '0x00', { size: 64 });
      case 'portal': return pad(portal);
      case 'ended': return pad('0x00', { size: 64 });
      case 'remoteToken': return pad(token.onL1);
      case 'isOpen': return word(Number(this.isOpen));
      case 'name': case 'symbol': return encodeAbiParameters([{ type: 'string' }], [this.symbol!]);
      case 'decimals': return word(token.decimals);
      case 'balanceOf': case 'allowance': return word(10n ** 12n);
      default: return word(60);
    }
  }
}

/** What the rollup or the token bridge logs for a deposit. */
function logOf({ to: address, data, value, hash: transactionHash }: Sent & { hash: Hex }): object {
  const call = decodeFunctionData({ abi: [...rollupAbi, ...tokenBridgeAbi], data });
  if (call.functionName === 'bridgeERC20To') {
    const [local, remote, to, amount] = call.args;
    const args = { local, remote, from: account };
    const topics = encodeEventTopics({ abi: tokenBridgeAbi, eventName: 'ERC20BridgeInitiated', args });
    const fields = encodeAbiParameters(parseAbiParameters('address, uint256, bytes'), [to, amount, '0x']);
    return { address, transactionHash, topics, data: fields };
  }
  const args = { index: 1n, sender: account, to: call.args[0] as Address };
  const topics = encodeEventTopics({ abi: rollupAbi, eventName: 'DepositQueued', args });
  const types = parseAbiParameters('uint256, uint64, bytes, bytes32');
  return { address, transactionHash, topics, data: encodeAbiParameters(types, [BigInt(value), 0n, '0x', zeroHash]) };
}
