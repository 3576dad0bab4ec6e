// Reads frames in JSON, one a line. Prints for each the SSZ and the hash that @chainsafe/ssz gives it.
import { createInterface } from 'node:readline';
import { encodeFrame, flashHash, type Frame } from '../src/ssz.js';

for await (const line of createInterface({ input: process.stdin })) {
  const frame = JSON.parse(line) as Frame;
  console.log(`${Buffer.from(encodeFrame(frame)).toString('hex')} ${flashHash(frame)}`);
}
