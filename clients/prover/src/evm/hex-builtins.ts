// ethereumjs converts each address and word through hex, byte by byte unless the runtime has these two methods of
// ES2026. It looks for them when it loads, so this module is imported before it.
import { asBuffer } from '../base/bytes.js';

function toHex(this: Uint8Array): string {
  return asBuffer(this).toString('hex');
}

function fromHex(digits: string): Uint8Array {
  const bytes = Buffer.from(digits, 'hex');
  if (2 * bytes.length !== digits.length) throw new SyntaxError('pairs of hex digits are expected');
  return new Uint8Array(bytes);
}

if (!('fromHex' in Uint8Array)) {
  Object.defineProperty(Uint8Array.prototype, 'toHex', { value: toHex, writable: true, configurable: true });
  Object.defineProperty(Uint8Array, 'fromHex', { value: fromHex, writable: true, configurable: true });
}
