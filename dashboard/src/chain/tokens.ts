import { decodeAbiParameters, encodeFunctionData, erc20Abi, hexToString, size, type Address, type Hex } from 'viem';
import { plain } from '../text.js';
import { attempt } from './decoding.js';
import { isEvmFailure } from './failure.js';
import { gateway } from './gateway.js';

/** What a token says of itself. ERC-20 makes each part optional. */
export interface TokenInfo {
  name: string | null;
  symbol: string | null;
  decimals: number | null;
}

// Enough for a getter behind a proxy, and a bound on what a hostile token can cost or return.
const gas = 200_000n;

export async function readToken(token: Address): Promise<TokenInfo> {
  const get = (functionName: 'name' | 'symbol' | 'decimals') =>
    call(token, encodeFunctionData({ abi: erc20Abi, functionName }));
  const [name, symbol, decimals] = await Promise.all([get('name'), get('symbol'), get('decimals')]);
  const places = numberIn(decimals);
  return {
    name: textIn(name, 48),
    symbol: textIn(symbol, 16),
    decimals: places !== null && places <= 255n ? Number(places) : null,
  };
}

/** Null where the token does not answer. */
export async function readBalance(token: Address, holder: Address): Promise<bigint | null> {
  return numberIn(await call(token, encodeFunctionData({ abi: erc20Abi, functionName: 'balanceOf', args: [holder] })));
}

/** A string as a getter returns it. Early tokens return bytes32. */
export function textIn(data: Hex, maxLength: number): string | null {
  const text = size(data) === 32 ? hexToString(data).replace(/\0+$/, '')
    : attempt(() => decodeAbiParameters([{ type: 'string' }], data)[0]);
  return text === null || text.trim() === '' ? null : plain(text, maxLength);
}

function numberIn(data: Hex): bigint | null {
  return size(data) === 32 ? BigInt(data) : null;
}

/** A getter that reverts returns nothing; the page then shows the token's address and its smallest unit. */
function call(to: Address, data: Hex): Promise<Hex> {
  return gateway.call({ to, data, gas }).then((result) => result.data ?? '0x', (error: unknown) => {
    if (!isEvmFailure(error)) {
      throw error;
    }
    return '0x';
  });
}
