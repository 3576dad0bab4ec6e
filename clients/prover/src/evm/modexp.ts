// The library shifts the whole exponent for each of its bits. Before Osaka one call could keep it busy for hours.
import { EVMError, type ExecResult, type PrecompileInput } from '@ethereumjs/evm';
import { fixed, max, min, noBytes, toBigInt } from '../base/bytes.js';

function power(base: bigint, exponent: Uint8Array, modulus: bigint): bigint {
  let result = 1n % modulus;
  for (const byte of exponent) {
    for (let bit = 128; bit > 0; bit >>= 1) {
      if (result > 1n) result = result * result % modulus;
      if (byte & bit) result = result * base % modulus;
    }
  }
  return result;
}

/** EIP-198 and EIP-2565, and from Osaka EIP-7823 and EIP-7883. */
export function modexp({ data, gasLimit, common }: PrecompileInput): ExecResult {
  const read = (at: bigint, length: bigint): Uint8Array =>
    Buffer.concat([data.subarray(Number(at), Number(at + length))], Number(length));
  const integer = (at: bigint, length = 32n): bigint => toBigInt(read(at, length));
  const [baseLength, exponentLength, modulusLength] = [integer(0n), integer(32n), integer(64n)];
  const isOsaka = common.isActivatedEIP(7883);
  const topBit = BigInt(integer(96n + baseLength, min(exponentLength, 32n)).toString(2).length - 1);
  const rounds = max((isOsaka ? 16n : 8n) * max(exponentLength - 32n, 0n) + topBit, 1n);
  const length = max(baseLength, modulusLength);
  const work = ((length + 7n) / 8n) ** 2n;
  const gas = isOsaka ? max(rounds * (length > 32n ? 2n * work : 16n), 500n) : max(rounds * work / 3n, 200n);
  if (gas > gasLimit || (isOsaka && max(length, exponentLength) > 1024n)) {
    const exceptionError = new EVMError(EVMError.errorMessages.OUT_OF_GAS);
    return { executionGasUsed: gasLimit, returnValue: noBytes, exceptionError };
  }
  const modulus = integer(96n + baseLength + exponentLength, modulusLength);
  if (modulus === 0n) return { executionGasUsed: gas, returnValue: new Uint8Array(Number(modulusLength)) };
  const result = power(integer(96n, baseLength) % modulus, read(96n + baseLength, exponentLength), modulus);
  return { executionGasUsed: gas, returnValue: fixed(result, Number(modulusLength)) };
}
