import { toBigInt } from '../base/bytes.js';

const programs = new WeakMap<Uint8Array, Program>();

/** What is known about a code. The library analyses it in each call, which takes milliseconds for 100 gas. */
export class Program {
  private destinations: Uint8Array | undefined;
  private readonly constants = new Map<number, bigint>();

  private constructor(private readonly code: Uint8Array) {}

  static of(code: Uint8Array): Program {
    let program = programs.get(code);
    if (!program) programs.set(code, program = new Program(code));
    return program;
  }

  isDestination(at: number): boolean {
    if (!this.destinations) {
      this.destinations = new Uint8Array(this.code.length);
      for (let i = 0; i < this.code.length; i++) {
        const opcode = this.code[i]!;
        if (opcode === 0x5b) this.destinations[i] = 1;
        else if (opcode >= 0x60 && opcode <= 0x7f) i += opcode - 0x5f;
      }
    }
    return this.destinations[at] === 1;
  }

  /** A constant that the code's end cuts short is never used, so it needs no padding. */
  constant(at: number, length: number): bigint {
    if (length === 1) return BigInt(this.code[at] ?? 0);
    let value = this.constants.get(at);
    if (value === undefined) this.constants.set(at, value = toBigInt(this.code.subarray(at, at + length)));
    return value;
  }
}
