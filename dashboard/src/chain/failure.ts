import { decodeErrorResult, isHex, type Hex } from 'viem';
import { plain, wordsOf } from '../text.js';
import { knownErrors } from './abi.js';
import { attempt } from './decoding.js';

const evmFailure = new RegExp(
  'revert|out of gas|gas required|invalid (opcode|jump)|insufficient funds|stack ?(underflow|overflow|limit)' +
    '|out of bounds|write protection|call depth|EVM error|VM execution error',
  'i',
);

// Solidity's panic codes.
const panics: Record<number, string> = {
  0x01: 'an assertion failed',
  0x11: 'arithmetic overflow or underflow',
  0x12: 'division by zero',
  0x21: 'an invalid enum value',
  0x31: 'pop of an empty array',
  0x32: 'an array index out of bounds',
  0x41: 'too much memory',
};

/** Why a call failed, from its revert data; `fallback` is what the node said. */
export function revertReason(data: Hex | undefined, fallback: string): string {
  return plain(describe(data ?? '0x', fallback, true));
}

/** The reason of a failed trace frame. */
export function frameReason(frame: { output?: Hex; error?: string }): string {
  const isRevert = frame.error === undefined || frame.error === 'execution reverted';
  return revertReason(frame.output, isRevert ? 'the contract gave no reason' : frame.error!);
}

/** Whether the EVM ended a call, and not the node or the connection. */
export function isEvmFailure(error: unknown): boolean {
  return revertData(error) !== undefined || evmFailure.test(wordsOf(error));
}

/** The revert data in an error. Nodes and wallets nest it in different ways. */
export function revertData(error: unknown, depth = 0): Hex | undefined {
  if (typeof error !== 'object' || error === null || depth > 8) {
    return undefined;
  }
  const { data, cause, originalError } = error as Record<string, unknown>;
  return isHex(data) ? data : [data, originalError, cause].map((inner) => revertData(inner, depth + 1)).find(Boolean);
}

function describe(data: Hex, fallback: string, unwraps: boolean): string {
  const decoded = attempt(() => decodeErrorResult({ abi: knownErrors, data }));
  if (decoded === null) {
    return data === '0x' ? fallback : `an unknown error with data ${data}`;
  }
  const { errorName, args } = decoded as { errorName: string; args: readonly (string | bigint)[] };
  switch (errorName) {
    case 'Error': return String(args[0]) || fallback;
    case 'Panic': return `panic: ${panics[Number(args[0])] ?? `code ${args[0]}`}`;
    case 'ChainClosed': return 'the chain has ended';
    case 'InboxFull': return 'the inbox accepts no more messages in this L1 block';
    case 'AlreadyProven': return 'the withdrawal is proven already';
    case 'AlreadyPaid': return 'the withdrawal is paid already';
    case 'NotReady': return 'the withdrawal\'s delay is not over';
    case 'InChallengePeriod': return 'the challenge period of its state is not over';
    case 'PayoutsPaused': return 'the guardian has paused payouts';
    case 'RootVetoed': return 'a verifier has vetoed its state';
    case 'CallFailed':
      return `${args[0]} rejects the call${unwraps ? ` (${describe(args[1] as Hex, 'no reason', false)})` : ''}`;
    default: return `${errorName}(${args.join(', ')})`;
  }
}
