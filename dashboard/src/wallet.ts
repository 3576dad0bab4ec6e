import { within } from './api/client.js';
import type { Network } from './api/types.js';
import { rooted } from './root.js';
import { Refusal, wordsOf } from './text.js';

/** A browser wallet (EIP-1193). */
export interface Provider {
  request(call: { method: string; params?: unknown }): Promise<unknown>;
}

// Codes of EIP-1193 and EIP-3326.
const declined = 4001;
const unknownChain = 4902;

/** The wallet that an extension has put into the page. */
export function findWallet(): Provider | undefined {
  return (globalThis as { ethereum?: Provider }).ethereum;
}

export function requireWallet(): Provider {
  const wallet = findWallet();
  if (wallet === undefined) {
    throw new Refusal('This browser has no wallet. Install one, or open this page in a wallet\'s browser.');
  }
  return wallet;
}

/** The JSON-RPC URL that wallets should use. */
export function rpcUrl(network: Network): string {
  return network.links.rpc ?? location.origin + rooted('/rpc');
}

/** Asks the wallet to add the rollup (EIP-3085). */
export async function addRollup(wallet: Provider, network: Network): Promise<void> {
  const chain = {
    chainId: `0x${network.chainId.toString(16)}`,
    chainName: network.name,
    nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 },
    rpcUrls: [rpcUrl(network)],
    blockExplorerUrls: [location.origin + rooted('')],
  };
  await wallet.request({ method: 'wallet_addEthereumChain', params: [chain] }).catch((error: unknown) => {
    throw new Refusal(`The wallet did not add the network: ${walletWords(error)}`);
  });
}

/** A request that opens no prompt, and so has a time limit. */
export function askWallet(wallet: Provider, call: Parameters<Provider['request']>[0]): Promise<unknown> {
  return within('wallet', () => wallet.request(call));
}

export async function chainOf(wallet: Provider): Promise<number> {
  return Number(await askWallet(wallet, { method: 'eth_chainId' }));
}

/** Puts the wallet on one of the two chains. A wallet that lacks the rollup is asked to add it. */
export async function switchTo(wallet: Provider, network: Network, side: 'L1' | 'L2'): Promise<void> {
  const id = side === 'L1' ? network.l1ChainId : network.chainId;
  const change = () => wallet.request({
    method: 'wallet_switchEthereumChain', params: [{ chainId: `0x${id.toString(16)}` }],
  });
  try {
    if ((await chainOf(wallet)) !== id) {
      await change().catch(async (error: unknown) => {
        if (side === 'L1' || !hasCode(error, unknownChain)) {
          throw error;
        }
        await addRollup(wallet, network);
        await change();
      });
    }
  } catch (error) {
    const cause = hasCode(error, unknownChain) ? 'it does not have that network. Add it there.' : walletWords(error);
    throw error instanceof Refusal ? error
      : new Refusal(`The wallet did not switch to ${side} (chain ${id}): ${cause}`);
  }
}

export function isDeclined(error: unknown): boolean {
  return hasCode(error, declined);
}

/** A wallet's error as the end of a sentence. Wallets throw plain objects as well as errors. */
export function walletWords(error: unknown): string {
  return `${isDeclined(error) ? 'the request was declined' : wordsOf(error)}.`;
}

/** Mobile wallets wrap the code in an internal error. */
function hasCode(error: unknown, code: number): boolean {
  const found = Object(error) as { code?: unknown; data?: { originalError?: { code?: unknown } | null } | null };
  return found.code === code || found.data?.originalError?.code === code;
}
