// Reads code. The library analyses a code in each call, which takes milliseconds for 100 gas.

/** One bit for each byte, for as long as the code itself is held. */
const destinations = new WeakMap<Uint8Array, Uint8Array>();
/** A number holds so many bytes exactly. */
const bytesPerNumber = 6;

export function isDestination(code: Uint8Array, at: number): boolean {
  let bits = destinations.get(code);
  if (!bits) {
    destinations.set(code, bits = new Uint8Array(Math.ceil(code.length / 8)));
    for (let i = 0; i < code.length; i++) {
      const opcode = code[i]!;
      if (opcode === 0x5b) bits[i >> 3]! |= 1 << (i & 7);
      else if (opcode >= 0x60 && opcode <= 0x7f) i += opcode - 0x5f;
    }
  }
  return at < code.length && (bits[at >> 3]! & 1 << (at & 7)) !== 0;
}

/** Constants are not cached, because 5 gas would then hold 60 bytes. */
export function constantAt(code: Uint8Array, at: number, length: number): bigint {
  const head = Math.max(length - bytesPerNumber, 0);
  let tail = 0;
  for (let i = head; i < length; i++) tail = 256 * tail + (code[at + i] ?? 0);
  return head === 0 ? BigInt(tail) : constantAt(code, at, head) << 48n | BigInt(tail);
}
