// The only module that reaches into the inner parts of @ethereumjs/evm, whose version is therefore exact.
import {
  EVM, EVMError, type EVMOpts, type EVMResult, type EVMRunCallOpts, type ExecResult, type Message,
} from '@ethereumjs/evm';
import { Account, type PrefixedHexString } from '@ethereumjs/util';
import { noBytes } from '../base/bytes.js';
import { halt, replacedOpcodes, type Frame } from './opcodes.js';

const { Interpreter } = await import(new URL('interpreter.js', import.meta.resolve('@ethereumjs/evm')).href) as {
  Interpreter: new (...args: unknown[]) => Frame['interpreter'];
};

/**
 * The library takes the output of a failed creation for code too. If that begins with 0xEF, it burns the gas and drops
 * the output (EIP-3541). So a frame that has failed keeps its output out of sight, until its call returns.
 */
type FrameResult = ExecResult & { hiddenOutput?: Uint8Array };

interface Journal {
  /** For each height of a frame what it has warmed and touched. The last entry takes the next changes. */
  journalDiff: [number, { size: number }[]][];
  journalHeight: number;
  commit(): Promise<void>;
  revert(): Promise<void>;
}

/** The journal copies its whole history at each revert, in quadratic time. So it sees only the reverted part. */
function shortenReverts(journal: Journal): void {
  const revert = journal.revert.bind(journal);
  journal.revert = () => {
    const history = journal.journalDiff;
    journal.journalDiff = history.splice(history.findLastIndex(([height]) => height < journal.journalHeight));
    const reverted = revert();
    history.push(...journal.journalDiff);
    journal.journalDiff = history;
    return reverted;
  };
}

/** The journal keeps two entries for each call, 1.4 kB for 120 gas. So the caller inherits only those with changes. */
function dropEmptyEntries(journal: Journal): void {
  const commit = journal.commit.bind(journal);
  journal.commit = () => {
    const history = journal.journalDiff;
    const own = history.splice(history.findLastIndex(([height]) => height < journal.journalHeight) + 1);
    const committed = commit();
    history.pop();
    for (const [, changes] of own) {
      if (changes.some(({ size }) => size > 0)) history.push([journal.journalHeight, changes]);
    }
    return committed;
  };
}

/**
 * What one transaction has created and destroyed. The library copies and merges a frame's two sets at each call, in
 * quadratic time. So those stay empty, and a failed call takes its entries out of these.
 */
class Lifetimes {
  readonly createdAddresses = new Set<PrefixedHexString>();
  readonly selfdestruct = new Map<PrefixedHexString, PrefixedHexString>();
  readonly undo: (() => void)[] = [];

  create(address: PrefixedHexString): void {
    if (!this.createdAddresses.has(address)) this.undo.push(() => this.createdAddresses.delete(address));
    this.createdAddresses.add(address);
  }

  destroy(address: PrefixedHexString, beneficiary: PrefixedHexString): void {
    if (!this.selfdestruct.has(address)) this.undo.push(() => this.selfdestruct.delete(address));
    this.selfdestruct.set(address, beneficiary);
  }
}

/** The library's opcodes, gas and calls, in a loop that has no hooks and awaits only what is asynchronous. */
export class TunedEvm extends EVM {
  private lifetimes = new Lifetimes();

  constructor(options: EVMOpts) {
    super(options);
    shortenReverts(this.journal as unknown as Journal);
    dropEmptyEntries(this.journal as unknown as Journal);
    for (const entry of this._opcodeMap) entry.opHandler = replacedOpcodes[entry.opcodeInfo.name] ?? entry.opHandler;
  }

  override async runCall(options: EVMRunCallOpts): Promise<EVMResult> {
    // A creation adds its address to the message's set, which the caller must not get back.
    if (options.message) options.message.createdAddresses = new Set();
    else this.lifetimes = new Lifetimes();
    const height = this.lifetimes.undo.length;
    const result = await super.runCall(options);
    const outcome: FrameResult = result.execResult;
    if (outcome.exceptionError) for (const undo of this.lifetimes.undo.splice(height)) undo();
    outcome.returnValue = outcome.hiddenOutput ?? outcome.returnValue;
    // The caller would copy all its logs to append none.
    if (outcome.logs?.length === 0) Object.assign(outcome, { logs: undefined });
    return result;
  }

  protected override async runInterpreter(message: Message): Promise<FrameResult> {
    const { caller, codeAddress, depth, gasLimit, gasRefund, isStatic } = message;
    const { createdAddresses, selfdestruct } = this.lifetimes;
    for (const created of message.createdAddresses!) this.lifetimes.create(created);
    const [address, code] = [message.to!, message.code as Uint8Array];
    const env = {
      address, caller, code, codeAddress, createdAddresses, depth, gasRefund, isStatic,
      callData: message.data,
      callValue: message.value,
      gasPrice: this._tx!.gasPrice,
      origin: this._tx!.origin,
      block: this._block,
      contract: await this.stateManager.getAccount(address) ?? new Account(),
      blobVersionedHashes: [],
    };
    const interpreter = new Interpreter(this, this.stateManager, this.blockchain, env, gasLimit, this.journal);
    const result = interpreter._result;
    const frame = interpreter['_runState'];
    frame.code = code;
    const exceptionError = await this.runFrame(frame);
    for (const [destroyed, beneficiary] of result.selfdestruct) this.lifetimes.destroy(destroyed, beneficiary);
    const keepsGas = !exceptionError || exceptionError.error === EVMError.errorMessages.REVERT;
    // After an error, `runCall` drops the logs, the refund and both sets.
    return {
      exceptionError, selfdestruct, createdAddresses,
      logs: result.logs,
      returnValue: exceptionError ? noBytes : result.returnValue ?? noBytes,
      hiddenOutput: exceptionError && result.returnValue,
      executionGasUsed: keepsGas ? gasLimit - frame.gasLeft : gasLimit,
      gasRefund: frame.gasRefund,
    } as FrameResult;
  }

  private async runFrame(frame: Frame): Promise<EVMError | undefined> {
    const { common, _opcodeMap: opcodes } = this;
    try {
      // The end of the code is a STOP, which is opcode 0.
      while ((frame.opCode = frame.code[frame.programCounter] ?? 0) !== 0) {
        const { opcodeInfo, gasHandler, opHandler } = opcodes[frame.opCode]!;
        if (opcodeInfo.isInvalid) halt('INVALID_OPCODE');
        const fee = opcodeInfo.feeBigInt;
        frame.interpreter.useGas(opcodeInfo.dynamicGas ? await gasHandler(frame, fee, common) : fee);
        frame.programCounter++;
        const pending = opHandler(frame, common);
        if (pending) await pending;
      }
      return undefined;
    } catch (error) {
      if (!(error instanceof EVMError)) throw error;
      return error.error === EVMError.errorMessages.STOP ? undefined : error;
    }
  }
}
