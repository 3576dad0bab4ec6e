// Tools that call the contracts of genesis without asking whether they exist.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import test from 'node:test';
import { encodeFunctionData, erc20Abi, getContractAddress, http, parseAbi, parseEther, toHex } from 'viem';
import {
  createBundlerClient, entryPoint07Abi, entryPoint07Address, getUserOperationHash, toSmartAccount,
} from 'viem/account-abstraction';
import { accountOf, folder, freePort, keyOf, pathOf, start, startChain, startNode, until, weth } from './support.mjs';

const require = createRequire(import.meta.url);
const { chain, url, l1, l2 } = await startChain();
const done = async (hash) => l2.waitForTransactionReceipt({ hash: await hash });

test("viem's multicall works on the L2 with the printed chain definition, and on the local L1", async () => {
  await done(l2.sendTransaction({ to: weth, value: 5n }));
  const token = { address: weth, abi: erc20Abi };
  const contracts = [
    { ...token, functionName: 'symbol' },
    { ...token, functionName: 'balanceOf', args: [l2.account.address] },
  ];
  assert.deepEqual(await l2.multicall({ contracts, allowFailure: false }), ['WETH', 5n]);

  const { address } = chain.contracts.multicall3;
  const abi = parseAbi(['function getEthBalance(address) view returns (uint256)']);
  const balance = { address, abi, functionName: 'getEthBalance', args: [l1.account.address] };
  const [{ result }] = await l1.multicall({ contracts: [balance], multicallAddress: address });
  assert.equal(result, parseEther('10000'));
});

test('forge script creates a contract with a salt', async () => {
  const cwd = join(folder, 'forge');
  mkdirSync(join(cwd, 'script'), { recursive: true });
  writeFileSync(join(cwd, 'foundry.toml'), `[profile.default]\nsolc = "${pathOf('../clients/solc.mjs')}"\n`);
  writeFileSync(join(cwd, 'script/Salted.s.sol'), `// SPDX-License-Identifier: Apache-2.0
    pragma solidity ^0.8.0;
    interface Cheats { function broadcast() external; }
    contract Answer { uint256 public number = 42; }
    contract Deploy {
      bool public constant IS_SCRIPT = true;
      function run() external {
        Cheats(address(uint160(uint256(keccak256("hevm cheat code"))))).broadcast();
        new Answer{salt: bytes32(uint256(7))}();
      }
    }`);
  const forge = start(
    'forge',
    pathOf('../clients/node_modules/@foundry-rs/forge-linux-amd64/bin/forge'),
    ['script', 'script/Salted.s.sol:Deploy', '--rpc-url', url, '--private-key', keyOf(2), '--broadcast'],
    { cwd, env: { FOUNDRY_OFFLINE: 'true' } },
  );
  assert.equal(await forge.exit, 0, forge.output);

  const bytecode = JSON.parse(readFileSync(join(cwd, 'out/Salted.s.sol/Answer.json'), 'utf8')).bytecode.object;
  const from = '0x4e59b44847b379578588920cA78FbF26c0B4956C';
  const address = getContractAddress({ opcode: 'CREATE2', from, salt: toHex(7, { size: 32 }), bytecode });
  const abi = parseAbi(['function number() view returns (uint256)']);
  assert.equal(await l2.readContract({ address, abi, functionName: 'number' }), 42n);
});

// The sample account of ERC-4337, which its first operation creates.
async function simpleAccount(owner) {
  const { abi, bytecode } = require('@account-abstraction/contracts/artifacts/SimpleAccountFactory.json');
  const { contractAddress: factory } = await done(l2.deployContract({ abi, bytecode, args: [entryPoint07Address] }));
  const args = [owner.address, 0n];
  const address = await l2.readContract({ address: factory, abi, functionName: 'getAddress', args });
  const execute = parseAbi(['function execute(address, uint256, bytes)']);
  const entryPoint = { entryPointAddress: entryPoint07Address, entryPointVersion: '0.7', chainId: chain.id };
  return toSmartAccount({
    client: l2,
    entryPoint: { abi: entryPoint07Abi, address: entryPoint07Address, version: '0.7' },
    getAddress: () => address,
    getFactoryArgs: () => ({ factory, factoryData: encodeFunctionData({ abi, functionName: 'createAccount', args }) }),
    encodeCalls: ([{ to, value }]) => encodeFunctionData({ abi: execute, args: [to, value, '0x'] }),
    getStubSignature: () => owner.signMessage({ message: 'any valid signature' }),
    signUserOperation: (operation) => owner.signMessage({
      message: { raw: getUserOperationHash({ ...entryPoint, userOperation: { ...operation, sender: address } }) },
    }),
  });
}

test('a user operation goes through alto and the EntryPoint of genesis', async () => {
  const account = await simpleAccount(accountOf(3));
  await done(l2.sendTransaction({ to: account.address, value: parseEther('1') }));

  // Alto's safe mode needs a JavaScript tracer, which the gateway does not run.
  const port = await freePort();
  startNode('alto', 'node_modules/@pimlico/alto/esm/cli/alto.js', [
    '--rpc-url', url, '--port', `${port}`, '--entrypoints', entryPoint07Address, '--safe-mode', 'false',
    '--executor-private-keys', keyOf(4), '--utility-private-key', keyOf(5), '--block-time', '2000', '--json',
  ]);
  const bundler = createBundlerClient({ account, client: l2, transport: http(`http://127.0.0.1:${port}`) });
  await until('alto listened', () => bundler.getSupportedEntryPoints());

  const { fast } = await bundler.request({ method: 'pimlico_getUserOperationGasPrice', params: [] });
  const hash = await bundler.sendUserOperation({
    calls: [{ to: weth, value: 7n }],
    maxFeePerGas: BigInt(fast.maxFeePerGas),
    maxPriorityFeePerGas: BigInt(fast.maxPriorityFeePerGas),
  });
  const { success, receipt } = await until('the operation ran', () => bundler.getUserOperationReceipt({ hash }));
  assert.equal(success, true);
  assert.equal((await l2.getTransaction({ hash: receipt.transactionHash })).to, entryPoint07Address.toLowerCase());
  const balance = { address: weth, abi: erc20Abi, functionName: 'balanceOf', args: [account.address] };
  assert.equal(await l2.readContract(balance), 7n);
});
