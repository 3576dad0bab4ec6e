// Runs code on the prover's EVM.
import assert from 'node:assert/strict';
import { Wallet } from 'ethers/wallet';
import { fixed, fromHex, toHex, word, zeroAddress, zeroHash } from '../dist/base/bytes.js';
import type { Machine } from '../dist/evm/machine.js';
import { State } from '../dist/state/state.js';
import { emptyRoot, noPreimages } from '../dist/state/trie.js';

export const [main, helper] = [`0x${'aa'.repeat(20)}`, `0x${'bb'.repeat(20)}`];

export interface Program {
  /** In hex, without 0x; spaces are ignored. */
  code: string;
  helperCode?: string;
  data?: string;
  /** The codes of the addresses from 0x1001 on. */
  others?: string[];
}

/** It runs in block 1000, and all bytes of the hash of block 999 - i are 255 - i. */
function begin(machine: Machine, { code, helperCode = '', others = [] }: Program, gasLimit: bigint): State {
  const state = new State(emptyRoot, noPreimages);
  state.setCode(main, fromHex(`0x${code.replaceAll(' ', '')}`));
  state.setCode(helper, fromHex(`0x${helperCode.replaceAll(' ', '')}`));
  others.forEach((other, i) => state.setCode(toHex(fixed(0x1001 + i, 20)), fromHex(`0x${other}`)));
  state.endTransaction(null);
  const block = { number: 1000n, timestamp: 1n, coinbase: zeroAddress, baseFeePerGas: 1n, prevRandao: zeroHash };
  machine.begin(state, { ...block, gasLimit }, new Uint8Array(256 * 32).map((_, at) => 255 - (at >> 5)));
  return state;
}

/** Calls the program with a deposit. */
export async function run(machine: Machine, program: Program, gasLimit: bigint) {
  const [state, data] = [begin(machine, program, gasLimit), `0x${program.data ?? ''}`];
  const call = { sourceHash: zeroHash, sender: zeroAddress, to: main, mint: 0n, sent: 0n, gasLimit, data };
  return { ...await machine.runDeposit(call, gasLimit), state };
}

/** Sends the program's data in a signed transaction without a recipient, on chain 1. */
export async function create(machine: Machine, program: Program, gasLimit: bigint) {
  const [state, wallet] = [begin(machine, program, gasLimit), new Wallet(toHex(word(1)))];
  state.credit(wallet.address.toLowerCase(), gasLimit);
  const raw = await wallet.signTransaction({ chainId: 1, gasLimit, gasPrice: 1, data: `0x${program.data ?? ''}` });
  const effect = await machine.runSigned(fromHex(raw), gasLimit);
  return typeof effect === 'string' ? assert.fail(effect) : { ...effect, state };
}

const wide = (...coordinates: string[]): string => coordinates.map((digits) => digits.padStart(128, '0')).join('');

/** The generators of both curves, as the precompiles take them. */
export const points = {
  bn1: '1'.padStart(64, '0') + '2'.padStart(64, '0'),
  bn2: '198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2'
    + '1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed'
    + '090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b'
    + '12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa',
  bls1: wide(
    '17f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb',
    '08b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1'),
  bls2: wide(
    '024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8',
    '13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e',
    '0ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801',
    '0606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be'),
};
