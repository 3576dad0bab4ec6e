import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { decode } from '../src/rlp.js';
import { verify as verifyWith, type Trust } from '../src/verify.js';

const file = fileURLToPath(new URL('./sample-proof.json', import.meta.url));
const folder = fileURLToPath(new URL('..', import.meta.url));

interface Sample {
  format: string;
  chainId: number;
  rollup: string;
  transaction: string;
  committee?: { epoch: number; seed: string; members: string[] };
  rungs: Record<string, unknown>[];
}

const sample = () => JSON.parse(readFileSync(file, 'utf8')) as Sample;
const committeeOf = (proof: unknown) => verifyWith(proof).committee ?? '0x';
/** As if L1 had the proof's committee, and all its statuses. */
const verify = (proof: unknown, trust: Trust = {}) =>
  verifyWith(proof, { committee: committeeOf(proof), statusesOnL1: 3, ...trust });
const command = (...parameters: string[]) => spawnSync(
  process.execPath, ['--import', 'tsx', 'src/cli.ts', ...parameters],
  { cwd: folder, encoding: 'utf8', env: { ...process.env, PRECONF_L1: '' } });
const flipped = (hex: string, nibble: number) => hex.slice(0, nibble) + (parseInt(hex[nibble]!, 16) ^ 1).toString(16) + hex.slice(nibble + 1);
const faultOf = (proof: Sample, status: string, trust = {}) => verify(proof, trust).rungs.find((rung) => rung.status === status)?.fault;

test('the proof that the service writes is valid in every rung', () => {
  const verdict = verify(sample());
  assert.deepEqual(verdict.rungs.map((rung) => [rung.status, rung.fault]), ['preconfirmed', 'proposed', 'attested', 'checkpointed', 'proven', 'finalized'].map((status) => [status, null]));
  assert.deepEqual([verdict.isValid, verdict.proven, verdict.succeeded], [true, 'finalized', true]);
  assert.equal(verdict.rungs.filter((rung) => rung.toConfirm !== null).length, 3);
});

test('only what was checked is named', () => {
  const told = (trust: Trust) => {
    const verdict = verifyWith(sample(), trust);
    return [verdict.isValid, verdict.proven, verdict.succeeded, verdict.rungs.filter((rung) => rung.isValid).length];
  };
  const committee = committeeOf(sample());
  assert.deepEqual(told({}), [false, null, null, 0]);
  assert.deepEqual(told({ committee }), [true, 'attested', true, 3]);
  assert.deepEqual(told({ committee, statusesOnL1: 1 }), [false, 'checkpointed', null, 4]);
  assert.equal(faultOf(sample(), 'finalized', { statusesOnL1: 2 }), 'not-on-l1');
  const anybodys = { ...sample(), committee: undefined, rungs: sample().rungs.slice(0, 2) };
  assert.equal(verifyWith(anybodys, { committee }).isValid, false);
});

test('a quorum that signed the chunk while it was built is shown by the header that it signed', () => {
  const early = () => JSON.parse(readFileSync(fileURLToPath(new URL('./sample-proof-early.json', import.meta.url)), 'utf8')) as Sample;
  const verdict = verify(early());
  assert.deepEqual([verdict.isValid, verdict.proven, verdict.rungs[1]!.fault], [true, 'attested', null]);
  for (const [key, fault] of [['header', 'other-place'], ['certificate', 'no-quorum']] as const) {
    const proof = early();
    const text = proof.rungs[1]![key] as string;
    proof.rungs[1]![key] = flipped(text, text.length - 10);
    assert.ok(!verify(proof).isValid, fault);
  }
  const elsewhere = early();
  elsewhere.rungs[1]!['transactionIndex'] = 1;
  assert.equal(faultOf(elsewhere, 'attested'), 'transaction-missing');
});

test('a status that is no string is refused, though it prints as a known one', () => {
  const proof = sample();
  proof.rungs[2]!['status'] = ['attested'];
  assert.deepEqual([verify(proof).isValid, verify(proof).rungs[2]!.fault], [false, 'unknown-rung']);
});

test('each status names whom a contradiction costs stake', () => {
  const liable = (name: string) => {
    const proof: unknown = JSON.parse(readFileSync(new URL(`./sample-proof-${name}.json`, import.meta.url), 'utf8'));
    return verify(proof).rungs.map((rung) => rung.liable?.producer);
  };
  assert.deepEqual(liable('locked'), [true, true, true, undefined]);
  assert.deepEqual(liable('early'), [true, true]);
});

test('a lock is shown by the votes of a quorum over a checkpoint with the chunk', () => {
  const locked = () => JSON.parse(readFileSync(fileURLToPath(new URL('./sample-proof-locked.json', import.meta.url)), 'utf8')) as Sample;
  const verdict = verify(locked());
  assert.deepEqual([verdict.isValid, verdict.proven, verdict.rungs.at(-1)!.toConfirm], [true, 'locked', null]);
  const text = locked().rungs[3]!['certificate'] as string;
  for (let nibble = 2; nibble < text.length; nibble += Math.floor(text.length / 30)) {
    const proof = locked();
    proof.rungs[3]!['certificate'] = flipped(text, nibble);
    assert.notEqual(faultOf(proof, 'locked'), null, `nibble ${nibble}`);
  }
  const shorter = locked();
  shorter.rungs[3]!['chunks'] = (shorter.rungs[3]!['chunks'] as string[]).slice(1);
  assert.equal(faultOf(shorter, 'locked'), 'not-committed');
});

test('a commit is shown by the commits of a quorum, and the headers from their proposal down to the chunk', () => {
  const read = (name: string) =>
    JSON.parse(readFileSync(join(folder, `tests/sample-proof-${name}.json`), 'utf8')) as Sample;
  const faultWith = <T>(key: string, change: (value: T) => unknown) => {
    const proof = read('committed');
    proof.rungs[0]![key] = change(proof.rungs[0]![key] as T);
    return faultOf(proof, 'committed');
  };
  const verdict = verify(read('committed'));
  assert.deepEqual([verdict.isValid, verdict.proven, verdict.succeeded], [true, 'committed', true]);
  const votes = read('voted').rungs[0]!['certificate'] as string;
  assert.equal(faultWith('certificate', () => votes), 'no-quorum');
  for (let nibble = 2; nibble < votes.length; nibble += Math.floor(votes.length / 30)) {
    assert.notEqual(faultWith<string>('certificate', (text) => flipped(text, nibble)), null, `nibble ${nibble}`);
  }
  for (const kept of [[], [0], [1], [0, 1, 1]]) {
    assert.equal(faultWith<string[]>('headers', (headers) => kept.map((i) => headers[i])), 'other-place');
  }
  assert.equal(faultWith<string[]>('chunks', (chunks) => chunks.reverse()), 'not-committed');
  assert.equal(faultWith('transactionIndex', () => 1), 'transaction-missing');
  assert.equal(faultOf(read('committed'), 'committed', { committee: `0x${'00'.repeat(32)}` }), 'other-committee');
  const mixed = { ...sample(), rungs: [...sample().rungs.slice(0, 3), ...read('committed').rungs] };
  assert.equal(faultOf(mixed, 'committed'), 'other-place');
});

test('a proof from L1 starts at checkpointed, and its unsigned chunk must be the one in the checkpoint', () => {
  const fromL1 = (): Sample => {
    const { committee, ...proof } = sample();
    assert.ok(committee);
    const [, proposed, , checkpointed, ...above] = proof.rungs;
    const chunk = (proposed!['chunk'] as string).slice(0, -130) + '0'.repeat(128) + '1b';
    return { ...proof, rungs: [{ ...proposed, ...checkpointed, chunk, certificate: undefined }, ...above] };
  };
  const faultWith = (key: string, change: (value: string) => unknown) => {
    const proof = fromL1();
    proof.rungs[0]![key] = change(proof.rungs[0]![key] as string);
    return faultOf(proof, 'checkpointed');
  };
  const verdict = verify(fromL1());
  assert.deepEqual([verdict.isValid, verdict.proven, verdict.succeeded], [true, 'finalized', true]);
  assert.equal(faultWith('chunk', (text) => flipped(text, text.length - 140)), 'not-committed');
  assert.equal(faultWith('chunk', () => undefined), 'no-footing');
  assert.equal(faultWith('transactionIndex', () => 1), 'transaction-missing');
  assert.equal(faultWith('receipt', (text) => flipped(text, 12)), 'receipt-not-proven');
  assert.equal(faultOf({ ...sample(), rungs: fromL1().rungs }, 'checkpointed'), 'wrong-signature');
});

test('no bit of what was signed can be changed', () => {
  for (const [rung, key] of [[0, 'flashblock'], [1, 'chunk'], [2, 'certificate'], [3, 'certificate'], [3, 'header'], [1, 'receipt']] as const) {
    const text = sample().rungs[rung]![key] as string;
    for (let nibble = 2; nibble < text.length; nibble += Math.max(1, Math.floor(text.length / 30))) {
      const proof = sample();
      proof.rungs[rung]![key] = flipped(text, nibble);
      const verdict = verify(proof);
      assert.ok(!verdict.isValid, `${key} of rung ${rung}, nibble ${nibble}`);
      assert.notEqual(verdict.rungs[rung]!.fault, null);
    }
  }
});

test('a member, the seed and the epoch cannot be exchanged', () => {
  const exchanged = sample();
  exchanged.committee!.members.reverse();
  assert.ok(!verify(exchanged).isValid);
  const seed = sample();
  seed.committee!.seed = flipped(seed.committee!.seed, 10);
  assert.notEqual(verify(seed).committee, verify(sample()).committee);
  assert.equal(faultOf(sample(), 'proposed', { committee: verify(seed).committee! }), 'other-committee');
  assert.equal(faultOf(sample(), 'proposed', { slotsPerEpoch: 2 }), 'other-committee');
});

test('a proof of another rollup is refused', () => {
  assert.equal(faultOf(sample(), 'preconfirmed', { chainId: 1 }), 'other-rollup');
  const proof = sample();
  proof.chainId++;
  assert.equal(faultOf(proof, 'preconfirmed'), 'other-rollup');
});

test('another transaction is not shown by it', () => {
  const proof = sample();
  proof.transaction = flipped(proof.transaction, 20);
  assert.equal(faultOf(proof, 'preconfirmed'), 'transaction-missing');
  assert.equal(faultOf(proof, 'proposed'), 'transaction-missing');
});

test('a rung needs those that it stands on, in order', () => {
  const without = sample();
  without.rungs.splice(1, 1);
  assert.equal(faultOf(without, 'attested'), 'no-footing');
  assert.equal(faultOf(without, 'checkpointed'), 'no-footing');
  assert.equal(faultOf(without, 'finalized'), 'no-footing');
  assert.equal(verify(without).proven, 'preconfirmed');
  const twice = sample();
  twice.rungs.splice(2, 1, structuredClone(twice.rungs[1]!));
  assert.ok(!verify(twice).isValid);
  const nobody = sample();
  delete nobody.committee;
  assert.equal(faultOf(nobody, 'attested'), 'no-committee');
});

test('the chunks must be those that the checkpoint commits to', () => {
  const proof = sample();
  (proof.rungs[3]!['chunks'] as string[]).reverse();
  assert.equal(faultOf(proof, 'checkpointed'), 'not-committed');
});

test('what is no proof is refused with the reason', () => {
  for (const [document, reason] of [[null, /object/], [[], /object/], [{ format: 'x' }, /known/], [{ ...sample(), chainId: -1 }, /chainId/], [{ ...sample(), rungs: {} }, /rungs/], [{ ...sample(), transaction: '0x12' }, /32 bytes/]] as const) {
    assert.throws(() => verify(document), reason);
  }
  const malformed = sample();
  malformed.rungs[0]!['flashblock'] = '0xc0';
  assert.equal(faultOf(malformed, 'preconfirmed'), 'malformed');
  assert.equal(verify({ ...sample(), rungs: [] }).isValid, false);
});

test('RLP is read in its shortest form only', () => {
  for (const bad of ['8105', 'b80100', 'b90001', 'c1', '8180ff', '', 'f800']) {
    assert.throws(() => decode(Uint8Array.from(Buffer.from(bad, 'hex'))), bad);
  }
});

test('the command tells by its exit code', () => {
  const run = (...parameters: string[]) => command(...parameters, '--committee', committeeOf(sample()));
  const good = run(file);
  assert.equal(good.status, 0, good.stderr);
  assert.match(good.stdout, /^valid: attested$/m);
  assert.match(good.stdout, /only a second message of the same kind at the same slot and position counts/);
  assert.equal(command(file).status, 1);
  assert.equal(run(file, '--l1', 'no address').status, 2);
  assert.equal(run(file, '--chain', '1').status, 1);
  const missing = run('nothing.json');
  assert.equal(missing.status, 2);
  assert.match(missing.stderr, /^error: /);
  assert.equal(run(file, '--chain', 'x').status, 2);
});

test('the command reads a proof that was saved with a byte order mark', (context) => {
  const scratch = mkdtempSync(join(tmpdir(), 'verify-'));
  context.after(() => rmSync(scratch, { recursive: true }));
  const text = `\ufeff${readFileSync(file, 'utf8')}`;
  for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()]) {
    const saved = join(scratch, 'proof.json');
    writeFileSync(saved, bytes);
    const run = command(saved, '--committee', committeeOf(sample()));
    assert.match(run.stdout, /valid: attested/, run.stderr);
  }
});
