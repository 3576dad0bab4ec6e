// Ethereum's state tests and precompile vectors, on the EVM as the prover has changed it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { EVM } from '@ethereumjs/evm';
import { fromHex, toHex } from '../../dist/base/bytes.js';
import { hashOf, keccak } from '../../dist/base/crypto.js';
import { Machine } from '../../dist/evm/machine.js';
import { encodeLogs } from '../../dist/evm/receipts.js';
import { allocate } from '../../dist/rules/block-zero.js';
import { parseAlloc } from '../../dist/rules/genesis.js';
import { State } from '../../dist/state/state.js';
import { preimagesOf } from '../../dist/state/trie.js';
import { temporaryFolder } from '../fixtures.js';

interface StateTest {
  env: Record<`current${'Coinbase' | 'GasLimit' | 'Number' | 'Timestamp' | 'Random' | 'BaseFee'}`, string>;
  pre: Record<string, unknown>;
  post?: Record<string, { hash: string; logs: string; txbytes: string; expectException?: string }[]>;
}

const machines = { Prague: new Machine(1n, false), Osaka: new Machine(1n, true) };

function withArchive(title: string, name: string, body: (files: string[], t: TestContext) => Promise<void>): void {
  const archive = join(process.env.VECTORS_DIR ?? '', name);
  test(title, { skip: !existsSync(archive) && `${name} is not among the vectors; set VECTORS_DIR` }, (t) => {
    const folder = temporaryFolder(t);
    execFileSync('tar', ['xJf', archive, '-C', folder]);
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.json'));
    return body(files.map((file) => join(folder, file)), t);
  });
}

async function* outcomesOf({ env, pre, post }: StateTest): AsyncGenerator<boolean> {
  for (const [fork, machine] of Object.entries(machines)) {
    // The L2 has no blob transactions.
    for (const expected of post?.[fork]?.filter(({ txbytes }) => !txbytes.startsWith('0x03')) ?? []) {
      const { stateRoot, changes } = allocate(parseAlloc(pre));
      const state = new State(stateRoot, preimagesOf(changes.added.map(([, bytes]) => bytes)));
      const [number, gasLimit] = [BigInt(env.currentNumber), BigInt(env.currentGasLimit)];
      const hashes = Array.from({ length: Math.min(Number(number), 256) },
        (_, i) => keccak(Buffer.from(`${number - BigInt(i + 1)}`)));
      machine.begin(state, {
        number, gasLimit, coinbase: env.currentCoinbase, prevRandao: env.currentRandom,
        timestamp: BigInt(env.currentTimestamp), baseFeePerGas: BigInt(env.currentBaseFee),
      }, Buffer.concat(hashes));
      const effect = await machine.runSigned(fromHex(expected.txbytes), gasLimit);
      // The L2 must reject a longer transaction, which Ethereum includes.
      const isTooLong = fromHex(expected.txbytes).length > 131_072;
      yield typeof effect === 'string'
        ? expected.expectException !== undefined || isTooLong
        : !isTooLong && state.commit() === expected.hash && hashOf(encodeLogs(effect.logs)) === expected.logs;
    }
  }
}

for (const name of ['prague', 'osaka', 'eest-v5.4.0']) {
  withArchive(`the state tests of ${name} give their roots and logs`, `more/${name}.tar.xz`, async (files, t) => {
    const failures: string[] = [];
    let count = 0;
    for (const file of files) {
      for (const [title, one] of Object.entries(JSON.parse(readFileSync(file, 'utf8')) as Record<string, StateTest>)) {
        for await (const hasPassed of outcomesOf(one)) {
          count++;
          if (!hasPassed) failures.push(title);
        }
      }
    }
    t.diagnostic(`${count} cases`);
    assert.ok(count > 0);
    assert.deepEqual(failures, []);
  });
}

withArchive('the precompiles give their vectors', 'basics.tar.xz', async (files) => {
  const addresses = {
    ecRecover: 1, modexp_eip2565: 5, modexp_eip7883: 5, bn256Add: 6, bn256ScalarMul: 7, bn256Pairing: 8, blake2F: 9,
    pointEvaluation: 10, blsG1Add: 11, blsG1Mul: 12, blsG2Add: 13, blsG2Mul: 14, blsPairing: 15, blsMapG1: 16,
    blsMapG2: 17, p256Verify: 256,
  };
  for (const [name, address] of Object.entries(addresses)) {
    const evm = machines[name === 'modexp_eip2565' ? 'Prague' : 'Osaka'].vm.evm as EVM;
    const cases = files.filter((file) => file.includes('/precompiles/') && file.includes(name)).flatMap((file) =>
      JSON.parse(readFileSync(file, 'utf8')) as { Name: string; Input: string; Expected?: string; Gas?: number }[]);
    assert.ok(cases.length > 0, name);
    for (const { Name, Input, Expected, Gas } of cases) {
      const input = { data: fromHex(`0x${Input}`), gasLimit: 10n ** 9n, common: evm.common, _EVM: evm };
      const result = await evm.getPrecompile(`0x${address.toString(16)}`)!(input);
      const found = result.exceptionError ? [] : [toHex(result.returnValue), Number(result.executionGasUsed)];
      assert.deepEqual(found, Expected === undefined ? [] : [`0x${Expected}`, Gas], Name);
    }
  }
});
