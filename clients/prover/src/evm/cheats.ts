// On a development chain, a transaction to one address changes any account.
import { max, shortest, toBigInt, toHex, type Hex } from '../base/bytes.js';
import { emptyAccount, noCode } from '../state/account.js';
import type { State } from '../state/state.js';
import type { Machine } from './machine.js';
import type { Effect } from './receipts.js';

export const cheatAddress = '0x00000000000000000000000000000000000c4ea7';

const [setBalance, setNonce, setCode, setStorage, call] = [1, 2, 3, 4, 5];

/** Runs after the transaction has paid its fee, and gives the effect for its receipt. */
export async function runCheat(effect: Effect, state: State, machine: Machine, gasLeft: bigint): Promise<Effect> {
  const { data, gasLimit } = effect.cheat!;
  if (data.length < 21 || state.code(cheatAddress).length === 0) return effect;
  const [kind, address, rest] = [data[0], toHex(data.subarray(1, 21)), data.subarray(21)];
  const raiseNonce = (least: bigint) =>
    state.update(address, { nonce: max((state.account(address) ?? emptyAccount).nonce, least) });
  if (kind === call && rest.length >= 52) {
    const [to, sent, input] = [toHex(rest.subarray(0, 20)), toBigInt(rest.subarray(20, 52)), toHex(rest.subarray(52))];
    const deposit = { sourceHash: '0x', sender: address, to, mint: 0n, sent, gasLimit, data: input };
    const { isSuccess, logs, bloom } = await machine.runDeposit(deposit, gasLeft);
    return { ...effect, isSuccess, logs, bloom };
  }
  if (kind === setBalance && rest.length === 16) {
    state.update(address, { balance: toBigInt(rest) });
  } else if (kind === setNonce && rest.length === 8) {
    raiseNonce(toBigInt(rest));
  } else if (kind === setCode) {
    raiseNonce(1n);
    state.setCode(address, rest);
  } else if (kind === setStorage && rest.length === 64) {
    raiseNonce(1n);
    state.setSlot(address, toHex(rest.subarray(0, 32)), toHex(shortest(toBigInt(rest.subarray(32)))));
  } else {
    return effect;
  }
  deleteIfEmpty(state, address);
  return effect;
}

function deleteIfEmpty(state: State, address: Hex): void {
  const { nonce, balance, codeHash } = state.account(address)!;
  if (nonce === 0n && balance === 0n && codeHash === noCode) state.delete(address);
}
