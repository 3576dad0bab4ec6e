import { encodeFunctionData, erc20Abi, size, type Address, type Hex } from 'viem';
import { isEvmFailure } from '../chain/failure.js';
import { Refusal } from '../text.js';
import type { Chain } from './chain.js';

type Getter = 'name' | 'symbol' | 'decimals';

// The gateway's limit, with which three answers fit a URL.
const maxAnswerBytes = 1024;

/** What decides a token's L2 address. The gateway decodes it, so that page and CLI cannot arrive at two addresses. */
export async function readGetters(l1: Chain, token: Address): Promise<Record<Getter, Hex>> {
  const call = (data: Hex) => l1.ask((client) => client.call({ to: token, data }).then(
    (result): Hex => result.data ?? '0x',
    (error: unknown): Hex => {
      if (!isEvmFailure(error)) {
        throw error;
      }
      return '0x';
    }));
  const get = (functionName: Getter) => call(encodeFunctionData({ abi: erc20Abi, functionName }));
  const [name, symbol, decimals, ...required] = await Promise.all([
    get('name'),
    get('symbol'),
    get('decimals'),
    call(encodeFunctionData({ abi: erc20Abi, functionName: 'balanceOf', args: [token] })),

    // An ERC-721 contract lacks this one, and the bridge could never pay it out.
    call(encodeFunctionData({ abi: erc20Abi, functionName: 'allowance', args: [token, token] })),
  ]);
  if (required.some((answer) => size(answer) < 32)) {
    throw new Refusal(`${token} is no ERC-20 token on L1.`);
  }

  // Some proxies pad every answer to 4,096 bytes.
  const fit = (answer: Hex): Hex => {
    if (/[^0]/.test(answer.slice(2 + 2 * maxAnswerBytes))) {
      throw new Refusal('The token\'s name or symbol is too long for this page. Use the cloud commands.');
    }
    return answer.slice(0, 2 + 2 * maxAnswerBytes) as Hex;
  };
  return { name: fit(name), symbol: fit(symbol), decimals: fit(decimals) };
}
