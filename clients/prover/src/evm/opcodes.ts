// The opcodes whose effect in @ethereumjs/evm 10.1.3 is wrong, or far slower than its gas. All gas stays the library's.
import { EVMError, type ExecResult } from '@ethereumjs/evm';
import { Address } from '@ethereumjs/util';
import { fixed, noBytes, toBigInt, word } from '../base/bytes.js';
import { keccak } from '../base/crypto.js';
import { constantAt, isDestination } from './program.js';
import type { StateManager } from './state-manager.js';

export type Frame = NonNullable<ExecResult['runState']>;
type Handler = (frame: Frame) => void | Promise<void>;

const mostInitCode = 49_152;

export function halt(reason: keyof typeof EVMError.errorMessages): never {
  // eslint-disable-next-line @typescript-eslint/only-throw-error -- the library's own way to end a frame
  throw new EVMError(EVMError.errorMessages[reason]);
}

const popAddress = ({ stack }: Frame): Address => new Address(fixed(BigInt.asUintN(160, stack.pop()), 20));
const popCode = (frame: Frame): Uint8Array => (frame.stateManager as StateManager).codeOf(popAddress(frame));

function popMemory({ stack, memory }: Frame): Uint8Array {
  const [at, length] = [Number(stack.pop()), Number(stack.pop())];
  return length === 0 ? noBytes : memory.read(at, length, true);
}

function copy({ stack, memory }: Frame, source: Uint8Array): void {
  const [to, from, length] = [Number(stack.pop()), Number(stack.pop()), Number(stack.pop())];
  if (length > 0) memory.read(to, length, true).fill(0).set(source.subarray(from, from + length));
}

function jump(frame: Frame, to: bigint, isTaken: boolean): void {
  if (!isTaken) return;
  if (!isDestination(frame.code, Number(to))) halt('INVALID_JUMP');
  frame.programCounter = Number(to);
}

function push(frame: Frame): void {
  const length = frame.opCode - 0x5f;
  frame.stack.push(constantAt(frame.code, frame.programCounter, length));
  frame.programCounter += length;
}

async function create(frame: Frame, hasSalt: boolean): Promise<void> {
  const [value, code] = [frame.stack.pop(), popMemory(frame)];
  const salt = hasSalt ? word(frame.stack.pop()) : undefined;
  if (frame.env.isStatic) halt('STATIC_STATE_CHANGE');
  if (code.length > mostInitCode) halt('INITCODE_SIZE_VIOLATION');
  frame.stack.push(await frame.interpreter.create(frame.messageGasLimit!, value, code, salt));
}

export const replacedOpcodes: Record<string, Handler> = {
  // The library applies the rules of EOF to code that begins with 0xEF00, in forks without EOF too. Such a creation
  // would keep its gas and its nonce, so anybody could make this prover disagree.
  CREATE: (frame) => create(frame, false),
  CREATE2: (frame) => create(frame, true),
  EXTCODESIZE: (frame) => frame.stack.push(BigInt(popCode(frame).length)),
  EXTCODECOPY: (frame) => copy(frame, popCode(frame)),
  EXTCODEHASH: async (frame) => {
    const account = await frame.stateManager.getAccount(popAddress(frame));
    frame.stack.push(!account || account.isEmpty() ? 0n : toBigInt(account.codeHash));
  },

  JUMP: (frame) => jump(frame, frame.stack.pop(), true),
  JUMPI: (frame) => jump(frame, frame.stack.pop(), frame.stack.pop() !== 0n),
  PUSH: push,

  // The library converts and pads byte by byte.
  CALLDATACOPY: (frame) => copy(frame, frame.env.callData),
  CODECOPY: (frame) => copy(frame, frame.code),
  KECCAK256: (frame) => frame.stack.push(toBigInt(keccak(popMemory(frame)))),
  MLOAD: ({ stack, memory }) => stack.push(toBigInt(memory.read(Number(stack.pop()), 32, true))),
  MSTORE: ({ stack, memory }) => memory.write(Number(stack.pop()), 32, word(stack.pop())),
};
