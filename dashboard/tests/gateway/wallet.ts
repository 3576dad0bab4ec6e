import type { BrowserContext } from 'playwright-core';
import { createWalletClient, http, type Address, type Hex, type LocalAccount } from 'viem';

interface Request {
  method: string;
  params?: unknown[];
}

type Reply = { result: unknown } | { error: { code: number; message: string } };

/** An EIP-1193 wallet for a browser under test. Its key and its connections stay in Node, as in an extension. */
export class Wallet {
  /** RPC URLs by chain id. */
  readonly networks = new Map<number, string>();
  readonly sent: Hex[] = [];
  declines = false;

  /** While it is set, a prompt to send stays open until this resolves. */
  prompt: (() => Promise<void>) | null = null;
  #isConnected = false;

  constructor(readonly account: LocalAccount, public chainId: number, url: string) {
    this.networks.set(chainId, url);
  }

  async inject(context: BrowserContext): Promise<void> {
    await context.exposeFunction('askWallet', (request: Request) => this.#answer(request));
    await context.addInitScript(`globalThis.ethereum = {
      async request(request) {
        const reply = await askWallet(request);
        if ('error' in reply) throw reply.error;
        return reply.result;
      },
    }`);
  }

  async #answer({ method, params = [] }: Request): Promise<Reply> {
    const url = this.networks.get(this.chainId)!;
    const first = params[0] as { chainId: Hex; rpcUrls: string[]; to: Address; data: Hex; value: Hex; gas: Hex };
    switch (method) {
      case 'eth_requestAccounts':
        this.#isConnected = true;
        return { result: [this.account.address] };
      case 'eth_accounts':
        return { result: this.#isConnected ? [this.account.address] : [] };
      case 'eth_chainId':
        return { result: `0x${this.chainId.toString(16)}` };
      case 'wallet_addEthereumChain':
        this.networks.set(Number(first.chainId), first.rpcUrls[0]!);
        return { result: null };
      case 'wallet_switchEthereumChain':
        if (!this.networks.has(Number(first.chainId))) {
          return { error: { code: 4902, message: 'Unrecognized chain ID.' } };
        }
        this.chainId = Number(first.chainId);
        return { result: null };
      case 'eth_sendTransaction': {
        await this.prompt?.();
        if (this.declines) {
          return { error: { code: 4001, message: 'User rejected the request.' } };
        }
        const hash = await createWalletClient({ account: this.account, transport: http(url) }).sendTransaction({
          chain: null, to: first.to, data: first.data, value: BigInt(first.value), gas: BigInt(first.gas),
        });
        this.sent.push(hash);
        return { result: hash };
      }
      default: {
        const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
        const response = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
        return (await response.json()) as Reply;
      }
    }
  }
}
