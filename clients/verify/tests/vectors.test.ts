// Answers that were recorded from a chain, and lies about them. The client for .NET gets the same.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { concat, createPublicClient, http, toEventSelector, toHex, type Address, type Hash } from 'viem';
import { entryPoint07Address, entryPoint08Address } from 'viem/account-abstraction';
import { preconfActions, verified, type Status } from '../src/client/index.js';
import { isFailedBundle } from '../src/operations.js';
import { verify } from '../src/verify.js';
import { serve, type Call } from './serve.js';

/** A lie is `in` one answer. It replaces that `with` another, or changes its text `from` one `to` another. */
type Vector = Partial<Record<'in' | 'with' | 'from' | 'to' | 'gives' | 'error' | 'why', string>>
  & { ask: string; hash?: Hash };

const { rollup, till: address, hash, answers, cases } = JSON.parse(
  readFileSync(new URL('client-vectors.json', import.meta.url), 'utf8'),
) as { rollup: Address; till: Address; hash: Hash; answers: Record<string, unknown>; cases: Record<string, Vector> };

const selectorOf = ({ params }: Call) => (params[0] as { data?: string }).data?.slice(0, 10);

function answerOf(vector: Vector, key: string): unknown {
  return vector.in !== key ? answers[key]
    : vector.with !== undefined ? answers[vector.with]
    : JSON.parse(JSON.stringify(answers[key]).replaceAll(vector.from!, vector.to!));
}

async function ask(url: string, vector: Vector): Promise<unknown> {
  const reader = createPublicClient({ transport: verified(http(url), { l1: url, rollup }) });
  switch (vector.ask) {
    case 'balance': return reader.getBalance({ address });
    case 'nonce': return reader.getTransactionCount({ address });
    case 'storage': return BigInt((await reader.getStorageAt({ address, slot: '0x0' }))!);
    case 'code': return reader.getCode({ address });
    case 'payment': {
      const { to, value, input } = await preconfActions({ l1: url, rollup })(reader).getVerifiedReceipt({ hash });
      return `${to} ${value} ${input}`;
    }
    default: {
      const { logs } = await preconfActions({ l1: url, rollup })(reader)
        .getVerifiedReceipt({ hash: vector.hash ?? hash, status: vector.ask as Status });
      return logs.flatMap((log) => [log.address, ...log.topics, log.data]).join(' ');
    }
  }
}

for (const [name, vector] of Object.entries(cases)) {
  test(name, async (t) => {
    const url = await serve(t, (path, call) => call === undefined
      ? answerOf(vector, path.replace('/api/v1/', '').replace(/s\/0x\w+/, ''))
      : { id: call.id, result: answerOf(vector, selectorOf(call) ?? call.method) });
    if (vector.error === undefined) {
      assert.equal(String(await ask(url, vector)), vector.gives);
      return;
    }
    await assert.rejects(ask(url, vector), (error: Error) => {
      assert.ok([error, error.cause].some((one) => (one as Error | undefined)?.name === `${vector.error}Error`), error);
      assert.ok(error.message.includes(vector.why!), error);
      return true;
    });
  });
}

test('the command exits with 3 for a transaction that has reverted, unless that is allowed', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'reverted-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [file, proof] = [join(folder, 'proof.json'), answers['reverted']];
  writeFileSync(file, JSON.stringify(proof));
  const run = (...more: string[]) => spawnSync(
    process.execPath, ['--import', 'tsx', 'src/cli.ts', file, '--committee', verify(proof).committee!, ...more],
    { cwd: new URL('..', import.meta.url), encoding: 'utf8', env: { ...process.env, PRECONF_L1: '' } });
  const { status, stdout } = run();
  assert.deepEqual([status, run('--allow-revert').status], [3, 0]);
  assert.match(stdout, /^REVERTED/m);
});

test('the command exits with 4 under a veto', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'unfinished-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const codeOf = async (proof: unknown, vector: Vector): Promise<unknown> => {
    const file = join(folder, 'proof.json');
    writeFileSync(file, JSON.stringify(proof));
    const l1 = await serve(t, (_, call) =>
      ({ id: call!.id, result: answerOf(vector, selectorOf(call!) ?? call!.method) }));
    const command = ['--import', 'tsx', 'src/cli.ts', file, '--l1', l1, '--rollup', rollup];
    return (await once(spawn(process.execPath, command, { cwd: new URL('..', import.meta.url) }), 'exit'))[0];
  };
  const attested = answers['transaction/proof?rung=attested'];
  const [honest, vetoed] = [{ ask: 'attested' }, cases['a hidden veto']!];
  assert.equal(await codeOf(attested, honest), 0);
  assert.equal(await codeOf(attested, vetoed), 4);
});

test('a transaction counts as reverted if it is a bundle whose operations have all failed', () => {
  const topics = [toEventSelector('UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)')];
  const logOf = (emitter: string, success: bigint) =>
    ({ address: emitter, topics, data: concat([7n, success, 1n, 1n].map((word) => toHex(word, { size: 32 }))) });
  const [failed, done] = [logOf(entryPoint08Address, 0n), logOf(entryPoint08Address, 1n)];
  assert.ok(isFailedBundle([failed], entryPoint08Address));
  assert.ok(isFailedBundle([logOf(entryPoint07Address, 0n)]));
  assert.ok(!isFailedBundle([failed, done], entryPoint08Address));
  assert.ok(!isFailedBundle([failed], address));
  assert.ok(!isFailedBundle([logOf(address, 0n)]));
});
