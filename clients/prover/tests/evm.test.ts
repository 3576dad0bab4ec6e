import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Common, Hardfork, Mainnet } from '@ethereumjs/common';
import { createEVM, type EVM, type EVMInterface } from '@ethereumjs/evm';
import { fromHex, toHex, word } from '../dist/base/bytes.js';
import { Machine } from '../dist/evm/machine.js';
import { create, helper, main, points, run } from './programs.js';

const machine = new Machine(1n, true);
const words = (...values: (bigint | number)[]): string => values.map((value) => word(value).toString('hex')).join('');

async function precompile(evm: EVMInterface, address: number, input: string) {
  const call = (evm as EVM).getPrecompile(`0x${address.toString(16)}`)!;
  const result = await call({ data: fromHex(`0x${input}`), gasLimit: 2n ** 24n, common: evm.common, _EVM: evm });
  return { output: toHex(result.returnValue), gas: result.executionGasUsed, hasFailed: !!result.exceptionError };
}

test('a creation whose code begins with 0xEF00 takes a nonce and its gas', async () => {
  for (const creation of ['6002 5f 5f f0', '5f 6002 5f 5f f5']) {
    const { state, gasUsed, isSuccess } = await run(machine, { code: `60ef 5f 53 ${creation}` }, 1_000_000n);
    assert.deepEqual([isSuccess, state.account(main)!.nonce, gasUsed > 980_000n], [true, 1n, true]);
  }
});

for (const [fork, machine] of [['Prague', new Machine(1n, false)], ['Osaka', new Machine(1n, true)]] as const) {
  const revertingWith = (byte: string): string => `60${byte}5f5360015ffd`;

  test(`a transaction whose constructor reverts with 0xEF keeps its gas under ${fork}`, async () => {
    const { isSuccess, gasUsed } = await create(machine, { code: '', data: revertingWith('ef') }, 200_000n);
    assert.deepEqual([isSuccess, gasUsed], [false, 53_146n]);
  });

  for (const [name, creation] of Object.entries({ CREATE: '6008 6018 5f f0', CREATE2: '5f 6008 6018 5f f5' })) {
    test(`a ${name} whose constructor reverts with 0xEF keeps its gas and its data under ${fork}`, async () => {
      const logging = (byte: string) =>
        run(machine, { code: `67${revertingWith(byte)} 5f 52 ${creation} 3d 5f 5f 3e 3d 5f a0` }, 200_000n);
      const { gasUsed, logs } = await logging('ef');
      assert.deepEqual([gasUsed, logs.map(([, , data]) => toHex(data))], [(await logging('ee')).gasUsed, ['0xef']]);
    });
  }
}

test('code of block 0 that begins with 0xEF00 has its own size', async () => {
  const { state } = await run(machine, { code: `73${helper.slice(2)} 3b 5f 55`, helperCode: 'ef00010203' }, 100_000n);
  assert.equal(state.slot(main, toHex(word(0))).value, '0x05');
});

test('code of block 0 that begins like a delegation and has another length is invalid code', async () => {
  for (const length of [0, 19, 21]) {
    const code = `5f5f5f5f5f 73${helper.slice(2)} 6064 f1 15 5f 55 73${helper.slice(2)} 3b 6001 55`;
    const { state, gasUsed } = await run(machine, { code, helperCode: `ef0100${'cc'.repeat(length)}` }, 100_000n);
    const [hasFailed, size] = [0, 1].map((at) => Number(state.slot(main, toHex(word(at))).value));
    assert.deepEqual([hasFailed, size, gasUsed], [1, 3 + length, 68_027n]);
  }
});

test('BLOCKHASH gives the 256 blocks before the current one, and zero for others', async () => {
  for (const [number, byte] of [[1000, ''], [999, 'ff'], [998, 'fe'], [745, '01'], [743, '']] as const) {
    const { state } = await run(machine, { code: `7f${words(number)} 40 5f 55` }, 100_000n);
    assert.equal(state.slot(main, toHex(word(0))).value, `0x${byte.repeat(32)}`);
  }
});

test('a call gets no copy of what its transaction has created and destroyed', async (t) => {
  const { evm } = machine.vm;
  const runCall = evm.runCall.bind(evm);
  const sizes: number[] = [];
  t.mock.method(evm, 'runCall', (options: Parameters<typeof runCall>[0]) => {
    if (options.message) sizes.push(options.message.selfdestruct!.size + options.message.createdAddresses!.size);
    return runCall(options);
  });
  await run(machine, { code: '6001 5f5f f0 5f5f5f5f5f 611001 5a f1 5f5f5f5f5f 5a fa', others: ['33ff'] }, 200_000n);
  assert.deepEqual(sizes, [0, 0, 0]);
});

test('a revert undoes the SELFDESTRUCT of a new contract, but not an earlier one', async () => {
  // The contract has the code 33ff. Its address goes to slot 0, where the helper finds it.
  const creation = '69 6133ff5f526002601ef3 5f 52 600a 6016 5f f0 5f 55';
  const destroy = '5f5f5f5f5f 5f54 5a f1';
  for (const [before, end, survives] of [['', '00', false], ['', 'fd', true], [destroy, 'fd', false]] as const) {
    const code = `${creation} ${before} 5f5f5f5f 73${helper.slice(2)} 5a f4`;
    const { state } = await run(machine, { code, helperCode: `${destroy} 5f5f ${end}` }, 300_000n);
    assert.equal(!!state.account(state.slot(main, toHex(word(0))).value), survives);
  }
});

test('calls nest to the depth limit without overflowing the stack', async () => {
  const { state } = await run(machine, { code: '5f54 6001 01 5f55 5f5f5f5f5f 30 5a f1' }, 10n ** 14n);
  assert.equal(Number(state.slot(main, toHex(word(0))).value), 1025);
});

test("the replaced precompiles equal ethereumjs's own at the edges of their inputs", async () => {
  const { bn1, bn2, bls1, bls2 } = points;
  const p = 21888242871839275222246405745257275088696311157297823662689037894645226208583n;
  const r = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;
  const n = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
  const top = 2n ** 256n - 1n;
  const zeros = (point: string): string => '0'.repeat(point.length);
  const pairs = (left: string[], right: string[]): string[] => left.flatMap((a) => right.map((b) => a + b));
  const g1 = [bn1, zeros(bn1), words(1, p - 2n), words(1, 3), words(p + 1n, 2), words(p, 0), words(0, 1)];
  const variants = (point: string): string[] =>
    [point, zeros(point), `${point.slice(0, -1)}0`, `${point.slice(0, 32)}f${point.slice(33)}`];
  const scalars = [0n, 1n, r, r + 1n, top].map((value) => words(value));
  const signed = [0n, 1n, 5n, n - 1n, n, top].map((value) => words(value));
  const sizes = [0n, 1n, 33n, 1025n, top].map((value) => words(value));
  const inputs: [number, string[]][] = [
    [0x01, pairs([words(0, 27), words(top, 28), words(1, 0)], pairs(signed, signed))],
    [0x05, pairs(pairs(pairs(sizes, sizes), sizes), ['', '000001', '03'.repeat(70)])],
    [0x06, ['', ...pairs(g1, g1)]],
    [0x07, pairs(g1, scalars)],
    [0x08, ['', bn1 + bn2 + g1[2] + bn2, ...pairs(g1.slice(0, 4), variants(bn2))]],
    [0x0b, pairs(variants(bls1), variants(bls1))],
    [0x0c, pairs(variants(bls1), scalars)],
    [0x0d, pairs(variants(bls2), variants(bls2))],
    [0x0e, pairs(variants(bls2), scalars)],
    [0x0f, pairs(variants(bls1), variants(bls2))],
    [0x10, [words(0, 0), words(0, 1), words(2n ** 128n - 1n, top)]],
    [0x11, [words(0, 0, 0, 0), words(0, 1, 0, top)]],
  ];
  for (const hardfork of [Hardfork.Prague, Hardfork.Osaka]) {
    const plain = await createEVM({ common: new Common({ chain: Mainnet, hardfork }) });
    const { evm } = new Machine(1n, hardfork === Hardfork.Osaka).vm;
    for (const [address, cases] of inputs.filter(([address]) => hardfork === Hardfork.Osaka || address === 0x05)) {
      for (const input of cases) {
        const [own, theirs] = [await precompile(evm, address, input), await precompile(plain, address, input)];
        assert.deepEqual(own, theirs, `${hardfork} ${address} ${input}`);
      }
    }
  }
});

test('the longest sums that a transaction can pay for are right', async () => {
  for (const [address, point, count] of [[0x0c, points.bls1, 2600], [0x0e, points.bls2, 1400]] as const) {
    const sum = await precompile(machine.vm.evm, address, (point + words(3)).repeat(count));
    assert.equal(sum.hasFailed, false);
    assert.equal(sum.output, (await precompile(machine.vm.evm, address, point + words(3 * count))).output);
  }
});

test("Prague's modexp ends for an exponent of 200 kB", async () => {
  const input = `${words(1, 200_000, 1)}02${'ff'.repeat(200_000)}05`;
  assert.equal((await precompile(new Machine(1n, false).vm.evm, 0x05, input)).output, '0x03');
});
