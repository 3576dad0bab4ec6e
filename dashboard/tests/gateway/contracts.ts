import { readFileSync } from 'node:fs';
import {
  concat, encodeAbiParameters, encodeErrorResult, parseAbi, size, toEventSelector, toHex, type Abi, type Hex,
} from 'viem';

/** A compiled Uniswap V2 contract, from the packages of tests/clients. */
export function uniswap(name: string): { abi: Abi; bytecode: Hex } {
  const file = new URL(`../../../tests/clients/node_modules/@uniswap/${name}.json`, import.meta.url);
  const { abi, evm } = JSON.parse(readFileSync(file, 'utf8')) as { abi: Abi; evm: { bytecode: { object: string } } };
  return { abi, bytecode: `0x${evm.bytecode.object}` };
}

/** Code that reverts every call with a reason. */
export function reverting(reason: string): Hex {
  return ending('0xfd', encodeErrorResult({ abi: parseAbi(['error Error(string)']), args: [reason] }));
}

/** Code that answers every call with one string. Read as a number, that is 32. */
export function answering(text: string): Hex {
  return ending('0xf3', encodeAbiParameters([{ type: 'string' }], [text]));
}

/** Init code that deploys the given code. */
export function deploying(code: Hex): Hex {
  return ending('0xf3', code);
}

/** Init code of a token that mints 7 units to its deployer, and answers every call with one string. */
export function tokenNamed(name: string): Hex {
  const mint = concat(['0x60075f52335f7f', toEventSelector('Transfer(address,address,uint256)'), '0x60205fa3']);
  return ending('0xf3', answering(name), mint);
}

/** Runs `first`, copies `data` from behind the 12 bytes of this code, and ends with RETURN or REVERT. */
function ending(opcode: '0xf3' | '0xfd', data: Hex, first: Hex = '0x'): Hex {
  const length = concat(['0x61', toHex(size(data), { size: 2 })]);
  return concat([first, length, '0x60', toHex(size(first) + 12, { size: 1 }), '0x5f39', length, '0x5f', opcode, data]);
}
