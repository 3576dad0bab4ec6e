// The rules of docs/internals/derivation.md are enough to compute its vectors.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { RLP } from '@ethereumjs/rlp';
import { bytesToHex, hexToBytes, type PrefixedHexString as Hex, setLengthRight } from '@ethereumjs/util';
import { BLOB_LENGTH, type Frame, pack, Rejection, unpack } from './blobs.js';
import { Chain } from './chain.js';
import {
  Derivation, type Executed, inboxOf, type Message, type Proposed, statementOf, type Verdict,
} from './derivation.js';
import { type Fork, limitsIn, rulesAt } from './forks.js';
import {
  baseFeeAfter, firstHeader, type Genesis, hashOf, keccak, listOf, type Place, randaoOf, timestampOf, word,
} from './header.js';

interface Edit { name: string; offset: number; bytes: Hex }
interface Variant { name: string; timing?: Partial<Genesis['timing']>; fees?: Partial<Genesis['fees']> }
interface FrameCase {
  name: string; kind: number; signers: string; format: number; storedLength: number; bodyLength: number;
  keccak: Hex[]; start: Hex;
}

interface Vectors {
  genesis: Genesis;
  blobs: { frames: FrameCase[]; rejected: (Edit & { frame: number })[] };
  deposits: { messages: (Message & { inHash: Hex; transaction: Hex })[] };
  headers: {
    block0: { stateRoot: Hex; rlp: Hex; hash: Hex };
    places: (Variant & Place & { parentHash: Hex; timestamp: number; prevRandao: Hex })[];
    baseFees: (Variant & { baseFee: string; gasUsed: number; extraData: Hex; next: string })[];
    forks: { name: string; osakaTime: number | null; forks: Fork[]; timestamp: number; rules: string }[];
    limits: (Variant & Pick<Genesis, 'gasLimit' | 'slotLimits'> & { forks: Fork[]; slot: number })[];
  };
  checkpoints: {
    committee: Hex[];
    accepted: { name: string; blob: Hex; checkpoints: (Proposed & { header: Hex; blocks: object[] })[] }[];
    invalid: Edit[];
    rejected: (Proposed & { name: string; verdict: Verdict; blob: Hex })[];
  };
  proofs: { checkpoints: Proposed[]; ranges: { l1ChainId: number; proven: number; to: number; statement: Hex }[] };
}

const read = <Name extends keyof Vectors>(name: Name): Vectors[Name] =>
  JSON.parse(readFileSync(new URL(`../vectors/derivation/${name}.json`, import.meta.url), 'utf8')) as Vectors[Name];

const genesis = read('genesis'), headers = read('headers'), checkpoints = read('checkpoints');
const { frames, rejected } = read('blobs'), { messages } = read('deposits');

const pattern = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => 255 - i % 251);
const blobOf = (hex: Hex): Uint8Array => setLengthRight(hexToBytes(hex), BLOB_LENGTH);
const genesisWith = ({ timing, fees }: Variant): Genesis =>
  ({ ...genesis, timing: { ...genesis.timing, ...timing }, fees: { ...genesis.fees, ...fees } });
const start = async (): Promise<Derivation> =>
  new Derivation(await Chain.open(genesis, []), checkpoints.committee, inboxOf(messages));

function frameOf({ kind, signers, format, storedLength, bodyLength }: FrameCase): Frame {
  const signatures = pattern(64 * BigInt(signers).toString(2).replaceAll('0', '').length);
  return { kind, signers: BigInt(signers), signatures, format, bodyLength, stored: pattern(storedLength) };
}

function edited(blobs: Uint8Array[], { offset, bytes }: Edit): Uint8Array[] {
  const all = new Uint8Array(Buffer.concat(blobs));
  all.set(hexToBytes(bytes), offset);
  return blobs.map((_, i) => all.subarray(i * BLOB_LENGTH, (i + 1) * BLOB_LENGTH));
}

const describe = ({ header, dataUsed }: Executed): object => ({
  hash: bytesToHex(hashOf(header)), stateRoot: bytesToHex(header.stateRoot),
  receiptsRoot: bytesToHex(header.receiptsRoot), timestamp: Number(header.timestamp), gasUsed: Number(header.gasUsed),
  baseFee: String(header.baseFee), extraData: bytesToHex(header.extraData), dataUsed,
});

test('a frame packs into the listed blobs and comes out again', () => {
  for (const vector of frames) {
    const frame = frameOf(vector), blobs = pack(frame);
    assert.deepEqual(blobs.map((blob) => bytesToHex(keccak(blob))), vector.keccak, vector.name);
    assert.equal(bytesToHex(blobs[0]!.subarray(0, hexToBytes(vector.start).length)), vector.start, vector.name);
    assert.deepEqual(unpack(blobs), frame, vector.name);
  }
});

test('blobs that break the format are rejected', () => {
  for (const vector of rejected) {
    assert.throws(() => unpack(edited(pack(frameOf(frames[vector.frame]!)), vector)), Rejection, vector.name);
  }
});

test('a message gives its running hash and its transaction', () => {
  assert.deepEqual(
    inboxOf(messages).map(({ inHash, transaction }) => [bytesToHex(inHash), bytesToHex(transaction)]),
    messages.map(({ inHash, transaction }) => [inHash, transaction]));
});

test('the genesis file gives block 0', async () => {
  const { head } = await Chain.open(genesis, []);
  const [stateRoot, rlp, hash] = [head.stateRoot, RLP.encode(listOf(head)), hashOf(head)].map(bytesToHex);
  assert.deepEqual({ stateRoot, rlp, hash }, headers.block0);
});

test('a place and a parent hash give timestamp and prevRandao', () => {
  for (const vector of headers.places) {
    assert.equal(timestampOf(genesisWith(vector), vector), BigInt(vector.timestamp), vector.name);
    assert.equal(bytesToHex(randaoOf(hexToBytes(vector.parentHash), vector)), vector.prevRandao, vector.name);
  }
});

test('a parent gives the base fee', () => {
  for (const vector of headers.baseFees) {
    const parent = {
      ...firstHeader(genesis, word(0)),
      baseFee: BigInt(vector.baseFee), gasUsed: BigInt(vector.gasUsed), extraData: hexToBytes(vector.extraData),
    };
    assert.equal(baseFeeAfter(genesisWith(vector), parent), BigInt(vector.next), vector.name);
  }
});

test('a timestamp and the forks give the rules', () => {
  for (const { name, timestamp, osakaTime, forks, rules } of headers.forks) {
    assert.equal(rulesAt(timestamp, osakaTime, forks), rules, name);
  }
});

test('a slot and the forks give the limits', () => {
  for (const vector of headers.limits) {
    const { gasLimit, slotLimits: { gas, dataBytes, transactions } } =
      limitsIn(genesisWith(vector), vector.slot, vector.forks);
    assert.deepEqual([gasLimit, { gas, dataBytes, transactions }], [vector.gasLimit, vector.slotLimits], vector.name);
  }
});

test('postings in each body format give their blocks', async () => {
  const derivation = await start();
  for (const { name, blob, checkpoints: events } of checkpoints.accepted) {
    for (const event of events) {
      assert.equal(bytesToHex(keccak(hexToBytes(event.header))), event.payloadHash, name);
      assert.equal(await derivation.judge(event, [blobOf(blob)]), 'followed', `${name}: ${derivation.reason}`);
      assert.deepEqual(derivation.blocks.splice(0).map(describe), event.blocks, name);
    }
  }
});

test('a first blob with bad attestations is invalid', async () => {
  const derivation = await start(), posting = checkpoints.accepted[0]!;
  for (const edit of checkpoints.invalid) {
    const blobs = edited([blobOf(posting.blob)], edit);
    assert.equal(await derivation.judge(posting.checkpoints[0]!, blobs), 'invalid', edit.name);
  }
});

test('an attested checkpoint that breaks a rule is unreadable or diverged', async () => {
  for (const vector of checkpoints.rejected) {
    assert.equal(await (await start()).judge(vector, [blobOf(vector.blob)]), vector.verdict, vector.name);
  }
});

test('the events of a range give its proof statement', () => {
  const { checkpoints: events, ranges } = read('proofs');
  for (const { l1ChainId, proven, to, statement } of ranges) {
    assert.equal(statementOf(l1ChainId, genesis.rollup, events, proven, to), statement);
  }
});
