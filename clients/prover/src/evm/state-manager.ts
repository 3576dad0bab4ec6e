import type { StateManagerInterface } from '@ethereumjs/common';
import { Account, type Address } from '@ethereumjs/util';
import { fromHex, toHex } from '../base/bytes.js';
import type { State } from '../state/state.js';

const unused = (): never => {
  throw new Error('the EVM has asked for what no transaction needs');
};

/** `getCode` gives the code to run, and `codeOf` the code as it is stored. */
export type StateManager = StateManagerInterface & { codeOf(address: Address): Uint8Array };

const invalidCode = Uint8Array.of(0xfe);

export const isDelegation = (code: Uint8Array): boolean =>
  code.length === 23 && code[0] === 0xef && code[1] === 1 && code[2] === 0;

/**
 * The library takes code of any length that begins with 0xEF0100 for a delegation, and block 0 can have such code.
 * It halts at its first byte, as other invalid code does.
 */
const runnable = (code: Uint8Array): Uint8Array => code[0] === 0xef && !isDelegation(code) ? invalidCode : code;

/** The state of the current block, as ethereumjs asks for it. */
export function stateManagerOf(state: () => State): StateManager {
  const codeOf = (address: Address): Uint8Array => state().code(toHex(address.bytes));
  const done = <T>(value: T): Promise<T> => Promise.resolve(value);
  const slot = (address: Address, key: Uint8Array) => state().slot(toHex(address.bytes), toHex(key));
  const deleteAccount = (address: Address) => done(state().delete(toHex(address.bytes)));
  return {
    getAccount(address) {
      const found = state().account(toHex(address.bytes));
      if (!found) return done(undefined);
      return done(new Account(found.nonce, found.balance, fromHex(found.storageRoot), fromHex(found.codeHash)));
    },
    putAccount: (address, account) => account
      ? done(state().update(toHex(address.bytes), { nonce: account.nonce, balance: account.balance }))
      : deleteAccount(address),
    deleteAccount,
    modifyAccountFields: (address, { balance }) =>
      done(state().update(toHex(address.bytes), { balance: balance ?? unused() })),
    codeOf,
    getCode: (address) => done(runnable(codeOf(address))),
    putCode: (address, code) => done(state().setCode(toHex(address.bytes), code)),
    getStorage: (address, key) => done(fromHex(slot(address, key).value)),
    putStorage: (address, key, value) => done(state().setSlot(toHex(address.bytes), toHex(key), toHex(value))),
    // Only a creation asks for it, and that fails where there is storage (EIP-7610).
    clearStorage: () => done(undefined),
    originalStorageCache: {
      get: (address, key) => done(fromHex(slot(address, key).beforeTransaction)),
      clear: () => undefined,
    },
    checkpoint: () => done(state().mark()),
    commit: () => done(state().keep()),
    revert: () => done(state().revert()),
    getCodeSize: unused,
    getStateRoot: unused,
    setStateRoot: unused,
    hasStateRoot: unused,
    clearCaches: unused,
    shallowCopy: unused,
  };
}
