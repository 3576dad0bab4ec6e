// Provers against real contracts and a real node. It takes many epochs, so run it in driven time.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Interface } from 'ethers/abi';
import { encryptKeystoreJsonSync, Wallet } from 'ethers/wallet';
import { quantity, toHex, word, zeroAddress, zeroHash } from '../../dist/base/bytes.js';
import { sha256 } from '../../dist/base/crypto.js';
import { Server } from '../../dist/base/http.js';
import { Duties } from '../../dist/duties/duties.js';
import { abi, Contract, topicOf } from '../../dist/l1/contracts.js';
import { Endpoints } from '../../dist/l1/endpoints.js';
import { entryAt } from '../../dist/l1/ledger.js';
import { Sender } from '../../dist/l1/sender.js';
import { Watcher } from '../../dist/l1/watcher.js';
import type { Health } from '../../dist/monitor.js';
import { Store } from '../../dist/state/store.js';
import { genesis, temporaryFolder } from '../fixtures.js';
import { launch, password, payerKey, root, serve, startAnvil, until } from '../processes.js';

const home = join(root, 'clients/prover');
const keyOf = (seed: number): Wallet => new Wallet(toHex(word(seed)));
const [alice, bob, standby, firstStandby, payer] = [keyOf(11), keyOf(12), keyOf(13), keyOf(14), new Wallet(payerKey)];
const statements = new Interface(['function dropStatement(uint256)', 'function proofStatement(uint256)']);

/** A proof needs the node's prover, and one of Alice and Bob. */
async function startRollup(t: TestContext, folder: string) {
  const url = await startAnvil(t, '--block-time', '2', '--slots-in-an-epoch', '4', '--hardfork', 'osaka');
  const [l1, data] = [new Endpoints([url]), join(folder, 'node')];
  const cloud = async (...args: string[]): Promise<void> => {
    const program = join(root, 'artifacts/bin/Cli/release/cloud.dll');
    const command = launch(t, 'dotnet', program, ...args, '--l1', url, '--data', data);
    assert.equal(await command.ended, 0, command.output());
  };
  for (const key of [alice, bob, standby, firstStandby]) {
    await l1.call('anvil_setBalance', key.address, quantity(10n ** 19n));
    writeFileSync(join(folder, key.address), encryptKeystoreJsonSync(key, password, { scrypt: { N: 1024 } }));
  }
  await cloud('deploy', ...`--committee 1 --l1-block 2s --slot 12s --chunk 4s --max-gas 20 --challenge-period 1h
    --second-prover ${alice.address} --second-prover ${bob.address} --second-threshold 1 --fund ${payer.address}
    --standby-provers ${firstStandby.address} --standby-second-prover ${standby.address}
    --standby-delay 10m`.split(/\s+/));
  const node = launch(t, join(root, 'run.sh'),
    '--no-build', '--l1', url, '--data', data, '--listen', 'http://127.0.0.1:0');
  const gateway = await node.says(/gateway: (\S+)\n/);
  const { rollup } = JSON.parse(readFileSync(join(data, 'rollup.json'), 'utf8')) as { rollup: string };
  return { url, l1, data, cloud, node, gateway, rollup };
}

/** A copy of the prover that pays the vault too much. */
function plantBug(folder: string): string {
  const copy = join(folder, 'buggy');
  for (const name of ['dist', 'package.json']) cpSync(join(home, name), join(copy, name), { recursive: true });
  symlinkSync(join(home, 'node_modules'), join(copy, 'node_modules'));
  const file = join(copy, 'dist/evm/executor.js');
  writeFileSync(file, readFileSync(file, 'utf8').replace('* header.baseFeePerGas', '* header.baseFeePerGas + 1n'));
  return copy;
}

test('provers of the second implementation', async (t) => {
  const folder = temporaryFolder(t);
  const { url, l1, data, cloud, node, gateway, rollup } = await startRollup(t, folder);
  const at = async (address = rollup) => new Contract(l1, address, (await l1.block('latest')).number);
  const proven = async (): Promise<number> => Number((await (await at()).read('tips'))[3]);
  const statementOf = (name: string, number: number): Promise<string> =>
    l1.call('eth_call', { to: rollup, data: statements.encodeFunctionData(name, [number]) }, 'latest');
  const start = (key: Wallet, args: string[] = [], program = home) => {
    const own = ['--keystore', join(folder, key.address), '--data', join(folder, `${key.address}.data`)];
    const prover = launch(t, process.execPath, join(program, 'dist/cli.js'),
      '--l1', url, '--rollup', rollup, '--workers', '1', ...own, ...args);
    const get = async (path: string) => fetch(await prover.says(/metrics at (\S+)\n/) + path);
    const reaches = (holds: (health: Health) => boolean | Promise<boolean>) => until(
      () => `${String(holds)}:\n${prover.output()}\n${node.output().slice(-3000)}`,
      async () => holds(await (await get('/health')).json() as Health));
    return { ...prover, get, reaches };
  };
  // The deposit takes the first nonce.
  let nonce = 1;
  const send = async (fields: object): Promise<string> => new Server(gateway).call('eth_sendRawTransaction',
    await payer.signTransaction({ chainId: 7357, nonce: nonce++, gasLimit: 6e6, maxFeePerGas: 1e11, ...fields }));
  const step = async (title: string, body: () => Promise<void>): Promise<void> => {
    let hasPassed = false;
    await t.test(title, () => body().then(() => void (hasPassed = true)));
    assert.ok(hasPassed, 'the later steps build on this one');
  };
  let prover = start(alice, ['--gateway', gateway]);
  const provesMore = async (): Promise<void> => {
    const [posted] = await (await at()).read('tips');
    await prover.reaches(({ status, checkpoints }) => status === 'healthy' && checkpoints!.proven > posted);
  };

  await step('prove deposits, blobs that are posted ahead, and a creation with 0xEF00', async () => {
    await cloud('deposit', '1', '--url', gateway);
    await send({ data: '0x60ef5f5360025f5ff0' });
    for (let i = 0; i < 14; i++) await send({ to: zeroAddress, data: toHex(randomBytes(120_000)) });
    const named = { address: rollup, topics: [topicOf('BlobsNamed')] };
    await prover.reaches(async ({ l1Block }) => (await l1.logs(named, 0, l1Block ?? 0)).length > 0);
    await provesMore();
    assert.match(await (await prover.get('/metrics')).text(), /^preconf_prover_blocks_total{source="witness"} [1-9]/m);
    assert.match((await new Server(gateway).get('api/v1/proving')).toString(), /preconf-prover\/\d/);
  });

  await step('go on after kill -9 and after a reorganisation', async () => {
    await prover.kill();
    prover = start(alice);
    await provesMore();
    const before = await proven();
    await l1.call('anvil_reorg', 4, []);
    assert.ok(await proven() < before);
    await provesMore();
  });

  await step('lift a hold that was cast before a restart', async () => {
    await prover.kill();
    const { number } = await l1.block('latest');
    await until(() => "the key's last transaction", async () => (await l1.block('latest')).number > number + 1);
    const store = new Store(join(folder, `${alice.address}.data`)).claim();
    const watcher = new Watcher(l1, store, 0);
    while (!watcher.view?.isCurrent) await watcher.poll();
    const { ledger } = watcher.view;
    // This stop stands in for most of an hour of false mends.
    const entry = entryAt(ledger, ledger.proven)!;
    const stop = { entry, kind: 'unmended', reason: '', since: 0, triedAt: Infinity } as const;
    const sender = new Sender(l1, alice, ledger.domain.l1ChainId, 10n ** 12n);
    const duties = new Duties(l1, { ...genesis, rollup }, sender, 0, store);
    await duties.step(watcher.view, { followed: 0, endorsable: 0, stop });
    await store.close();
    const isVetoed = async () => (await (await at()).read('vetoes'))[0].includes(sender.address);
    await until(() => 'the hold', isVetoed);
    prover = start(alice);
    await prover.reaches(async () => !await isVetoed());
    await provesMore();
  });

  await step('reject a false snapshot, and endorse nothing from one that can be challenged', async () => {
    const store = join(folder, 'snapshots');
    await cloud('snapshot', 'create', store);
    const indexFile = join(store, rollup, 'index.json');
    const index = readFileSync(indexFile, 'utf8');
    const partFile = join(store, rollup, `${/"checkpoint":\s*(\d+)/.exec(index)![1]}-00001.part`);
    const part = readFileSync(partFile);
    const forged = Buffer.concat([part, Buffer.of(1), word(1), Buffer.of(4, 0, 0, 0, 0, 0, 1, 9)]);
    const restore = (text: string, bytes: Buffer) => {
      writeFileSync(indexFile, text);
      writeFileSync(partFile, bytes);
      return start(bob, ['--snapshot', store, '--data', join(folder, 'restored')]);
    };
    const cases: [string, Buffer, RegExp][] = [
      [index.replace(new RegExp(rollup, 'i'), zeroAddress), part, /of another rollup/],
      [index.replace(sha256(part).toString('hex'), sha256(forged).toString('hex')), forged, /proven state root/],
    ];
    for (const [text, bytes, reason] of cases) {
      const rejecting = restore(text, bytes);
      await rejecting.says(reason);
      assert.equal(await rejecting.ended, 1);
    }
    const restored = restore(index, part);
    const before = await proven();
    await restored.reaches(({ checkpoints }) => (checkpoints?.followed ?? 0) > before);
    await restored.says(/so nothing is endorsed/);
    assert.equal(await restored.kill('SIGTERM'), 0);
    assert.doesNotMatch(restored.output(), /sent the/);
  });

  await step('take no false blob, read an archive, and confirm the proofs that they have missed', async () => {
    const beacon = ['--beacon', await serve(t, () => ({ data: [toHex(Buffer.alloc(131_072).fill(1, 1, 2))] }))];
    const deceived = start(bob, beacon);
    await deceived.says(/checkpoint 1 is unavailable.*gives other bytes/);
    await deceived.kill();
    const late = start(bob, [...beacon, '--blobs', join(data, 'blobs')]);
    await late.reaches(async () => (await (await at()).read('proofOf', 1))[1][3] === zeroHash);
    const [posted] = await (await at()).read('tips');
    await late.reaches(({ checkpoints }) => checkpoints!.followed >= posted);
    await late.kill();
  });

  await step('with a bug, name the transaction, object and veto, and agree once it is mended', async () => {
    await prover.kill();
    const buggy = start(bob, ['--gateway', gateway], plantBug(folder));
    const hash = await send({ to: zeroAddress });
    await buggy.says(new RegExp(`disagreement at block .* transaction ${hash}: balance of 0x420+19`));
    const number = Number(await buggy.says(/sent the objection of checkpoint (\d+)/));
    const [[verifier], statement] = [await (await at()).read('verifier'), await statementOf('dropStatement', number)];
    await buggy.reaches(async () => (await (await at(verifier)).read('approvals', statement))[0] !== 0n);
    assert.ok((await new Server(gateway).get('api/v1/proving')).includes(hash));
    prover = start(alice);
    await buggy.reaches(async () => (await (await at()).read('vetoes'))[0].includes(bob.address.toLowerCase()));
    await buggy.kill();
    const mended = start(bob, ['--gateway', gateway]);
    await mended.reaches(async ({ status, checkpoints }) => status === 'healthy' && checkpoints!.followed >= number
      && !(await new Server(gateway).get('api/v1/proving')).includes(hash));
    await mended.kill();
    assert.doesNotMatch(mended.output(), /sent the lift/);
  });

  await step('endorse as a standby once that is due, and only a true statement', async () => {
    await prover.kill();
    const spare = start(standby, ['--snapshot', join(folder, 'snapshots')]);
    const posted = (await (await at()).read('tips'))[0];
    await spare.reaches(({ role, checkpoints }) => role === 'standby' && checkpoints!.followed > posted + 1n);
    await node.kill();
    await l1.call('anvil_mine', 1);
    const [to] = await (await at()).read('standby');
    const statement = await statementOf('proofStatement', Number((await (await at()).read('tips'))[0]));
    await l1.call('anvil_impersonateAccount', firstStandby.address);
    for (const input of [zeroHash, statement].map((one) => abi.encodeFunctionData('approve', [one]))) {
      await l1.call('eth_sendTransaction', { from: firstStandby.address, to, input });
    }
    const { number } = await l1.block('latest');
    await spare.reaches(({ l1Block }) => l1Block! > number + 3);
    assert.doesNotMatch(spare.output(), /sent the/);
    await l1.call('evm_increaseTime', 620);
    await spare.reaches(async () => (await (await at(to)).read('approvals', statement))[0] === 3n);
    assert.deepEqual(await (await at(to)).read('approvals', zeroHash), [1n]);
  });
});
