// The test vectors of docs/internals/derivation.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fixed, fromHex, split, toHex, zeroHash } from '../dist/base/bytes.js';
import { hashOf } from '../dist/base/crypto.js';
import { Malformed } from '../dist/base/errors.js';
import { blockZero } from '../dist/rules/block-zero.js';
import { decodeDeposit, depositOf, encodeDeposit, inHashAfter } from '../dist/rules/deposits.js';
import { baseFeeAfter } from '../dist/rules/fees.js';
import { blobBytes, readFrame, signaturesOf } from '../dist/rules/frame.js';
import { decodeHeader } from '../dist/rules/header.js';
import * as schedule from '../dist/rules/schedule.js';
import { proofStatements } from '../dist/rules/statements.js';
import {
  accepted, checkpoints, deriveAll, genesis, genesisWith, invalid, messages, openChain, padded, proposed, rejected,
  vectors, viewOf, type Edit, type Overrides, type Unnumbered,
} from './fixtures.js';

type Case<Numbers extends string, Texts extends string = never> =
  Overrides & Record<Numbers, number> & Record<Texts | 'name', string>;
type FrameCase = Case<'kind' | 'format' | 'storedLength' | 'bodyLength', 'signers'> & { keccak: string[] };
type Forks = { forks: schedule.Fork[] };

const blobs = vectors<{ frames: FrameCase[]; rejected: (Edit & { frame: number })[] }>('blobs');
const headers = vectors<{
  block0: { rlp: string; hash: string };
  places: Case<'slot' | 'index' | 'timestamp', 'parentHash' | 'prevRandao'>[];
  baseFees: Case<'gasUsed', 'baseFee' | 'extraData' | 'next'>[];
  forks: (Case<'timestamp', 'rules'> & Forks)[];
  limits: (Case<'slot' | 'gasLimit'> & Forks & { slotLimits: object })[];
}>('headers');

const pattern = (length: number): Buffer => Buffer.from(Array.from({ length }, (_, i) => 255 - i % 251));

const rulesOf = (one: Overrides & Forks): schedule.Rules =>
  ({ genesis: genesisWith(one), forks: one.forks.map(({ name, time }) => ({ name: schedule.forkName(name), time })) });

function edited(bytes: Buffer, edit: Edit): Buffer {
  bytes.set(fromHex(edit.bytes), edit.offset);
  return bytes;
}

/** The concatenated blobs of a frame, of which the vectors have only the hashes. */
function pack({ kind, format, storedLength, bodyLength, signers, keccak }: FrameCase): Buffer {
  const head = [Buffer.of(0, 1, kind, keccak.length), fixed(storedLength, 4), fixed(bodyLength, 4), Buffer.of(format)];
  const all = Buffer.concat([...head, fixed(BigInt(signers), 19)], keccak.length * blobBytes);
  const signatures = split(pattern(64 * signaturesOf(all).signers.length), 31);
  signatures.forEach((bytes, i) => all.set(bytes, 33 + 32 * i));
  const regions = split(all, blobBytes).map((blob, i) => blob.subarray(i === 0 ? 32 + 32 * signatures.length : 0));
  if (format === 2) regions.push(regions.shift()!);
  const body = pattern(storedLength);
  let at = 0;
  for (const group of regions.flatMap((region) => split(region, 128))) {
    for (const element of split(group, 32)) element.set(body.subarray(at, at += 31), 1);
    for (let i = 0; i < 3 && group.length === 128; i++) {
      const byte = body[at++] ?? 0;
      group[32 * i] = byte % 64;
      group[96]! += (byte >> 6) << 2 * i;
    }
  }
  return all;
}

test('a frame gives its stored body', () => {
  for (const frame of blobs.frames) {
    const packed = split(pack(frame), blobBytes);
    const { format, bodyLength, storedLength, name } = frame;
    assert.deepEqual(packed.map((blob) => hashOf(blob)), frame.keccak, name);
    assert.deepEqual(readFrame(packed), { format, bodyLength, stored: pattern(storedLength) }, name);
  }
});

test('an edit that breaks the blob format is rejected', () => {
  for (const edit of blobs.rejected) {
    const packed = split(edited(pack(blobs.frames[edit.frame]!), edit), blobBytes);
    assert.throws(() => readFrame(packed), Malformed, edit.name);
  }
});

test('a message gives its running hash and its deposit', () => {
  for (const [i, message] of messages.entries()) {
    assert.equal(inHashAfter(messages[i - 1]?.inHash ?? zeroHash, message), message.inHash);
    assert.equal(toHex(encodeDeposit(depositOf(message))), message.transaction);
    assert.deepEqual(decodeDeposit(fromHex(message.transaction)), depositOf(message));
  }
});

test('the genesis file gives block 0', () => {
  assert.deepEqual(blockZero(genesis).header, decodeHeader(fromHex(headers.block0.rlp)));
  assert.equal(blockZero(genesis).header.hash, headers.block0.hash);
});

test('a place gives the timestamp and prevRandao', () => {
  for (const place of headers.places) {
    assert.equal(schedule.timestampAt(genesisWith(place), place), place.timestamp, place.name);
    assert.equal(schedule.prevRandaoAt(place.parentHash, place), place.prevRandao, place.name);
  }
});

test('the parent gives the base fee', () => {
  for (const one of headers.baseFees) {
    const gas = { gasUsed: BigInt(one.gasUsed), gasLimit: BigInt(genesis.gasLimit) };
    const parent = { ...gas, baseFeePerGas: BigInt(one.baseFee), extraData: one.extraData };
    assert.equal(baseFeeAfter(genesisWith(one), parent), BigInt(one.next), one.name);
  }
});

test('forks give the rules and the limits', () => {
  for (const one of headers.forks) {
    const known = schedule.isOsaka(rulesOf(one), one.timestamp) ? 'osaka' : 'prague';
    assert.equal(schedule.unknownFork(rulesOf(one).forks, one.timestamp) ? 'unknown' : known, one.rules, one.name);
  }
  for (const { gasLimit, slotLimits, ...one } of headers.limits) {
    assert.deepEqual(schedule.limitsOf(rulesOf(one), one.slot), { gasLimit, slotLimits }, one.name);
  }
});

test('postings of all four formats are followed', async (t) => {
  const { derivation } = openChain(t);
  await deriveAll(derivation, viewOf(checkpoints.map(proposed)));
  for (const [i, { blocks }] of checkpoints.entries()) {
    const { header, used } = derivation.tipOf(i + 1)!;
    assert.equal(header.hash, blocks.at(-1)!.hash);
    assert.equal(used.dataBytes, blocks.reduce((sum, { dataUsed }) => sum + dataUsed, 0));
  }
});

test('a wrong checkpoint gets its verdict', async (t) => {
  const chain = openChain(t);
  const spoilt = invalid.map((edit) =>
    ({ ...checkpoints[0]!, ...edit, verdict: 'invalid', blob: toHex(edited(padded(accepted[0]!.blob), edit)) }));
  for (const one of [...spoilt, ...rejected]) {
    chain.blobs.set(one.blobsHash, padded(one.blob));
    await assert.rejects(chain.restart().step(viewOf([proposed(one)])), new RegExp(`1 is ${one.verdict}: `), one.name);
  }
});

test('a range of checkpoints gives its statement', () => {
  type Range = Case<'l1ChainId' | 'proven' | 'to', 'statement'>;
  const proofs = vectors<{ checkpoints: Unnumbered[]; ranges: Range[] }>('proofs');
  const chain = proofs.checkpoints.map((posted, number) => ({ ...posted, number }));
  for (const { l1ChainId, proven, to, statement } of proofs.ranges) {
    const domain = { l1ChainId: BigInt(l1ChainId), rollup: genesis.rollup };
    assert.equal(proofStatements(domain, chain.slice(proven)).get(to), statement);
  }
});
