// The chain's base fee rises at the full rate, and every transaction misses one block. All fees are the defaults.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { JsonRpcProvider, Wallet } from 'ethers';
import { createWalletClient, defineChain, http as overHttp, publicActions } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { chainConfig, estimateL1Fee, estimateOperatorFee, estimateTotalFee } from 'viem/op-stack';
import { chainId, http, keys } from './support.mjs';

const to = '0x00000000000000000000000000000000000abcde';
const chain = defineChain({
  id: chainId,
  name: 'test',
  nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 },
  rpcUrls: { default: { http: [http] } },
  contracts: { gasPriceOracle: chainConfig.contracts.gasPriceOracle },
});
const viem = (key) =>
  createWalletClient({ chain, account: privateKeyToAccount(key), transport: overHttp() }).extend(publicActions);

// A transaction that had to wait has no receipt, and the lookup throws.
async function receiptOf(hash) {
  const receipt = await viem(keys[0]).getTransactionReceipt({ hash });
  assert.equal(receipt.status, 'success');
  return { ...receipt, left: await viem(keys[0]).getBalance({ address: receipt.from }) };
}

test('viem sends', async () => {
  await receiptOf(await viem(keys[0]).sendTransaction({ to, value: 1n }));
});

test('viem sends all, and keeps what its fee cap did not need', async () => {
  const client = viem(keys[1]);
  const fees = await client.estimateFeesPerGas();
  const gas = await client.estimateGas({ to, value: 1n });
  const value = await client.getBalance(client.account) - gas * fees.maxFeePerGas;
  const receipt = await receiptOf(await client.sendTransaction({ to, value, gas, ...fees }));
  assert.equal(receipt.left, gas * (fees.maxFeePerGas - receipt.effectiveGasPrice));
});

test('viem sends all at the gas price, and keeps nothing', async () => {
  const client = viem(keys[2]);
  const gasPrice = await client.getGasPrice();
  const value = await client.getBalance(client.account) - 21_000n * gasPrice;
  assert.equal((await receiptOf(await client.sendTransaction({ to, value, gas: 21_000n, gasPrice }))).left, 0n);
});

test('viem finds no fee besides gas at the oracle', async () => {
  const client = viem(keys[0]);
  const request = { account: client.account, to, value: 1n };
  assert.equal(await estimateL1Fee(client, request), 0n);
  assert.equal(await estimateOperatorFee(client, request), 0n);
  assert.equal(await estimateTotalFee(client, request), 21_000n * await client.getGasPrice());
});

test('ethers sends, and sends all', async (context) => {
  const provider = new JsonRpcProvider(http);
  context.after(() => provider.destroy());
  await receiptOf((await new Wallet(keys[3], provider).sendTransaction({ to, value: 1n })).hash);

  const wallet = new Wallet(keys[4], provider);
  const { maxFeePerGas, maxPriorityFeePerGas } = await provider.getFeeData();
  const value = await provider.getBalance(wallet) - 21_000n * maxFeePerGas;
  const sent = await wallet.sendTransaction({ to, value, maxFeePerGas, maxPriorityFeePerGas });
  const receipt = await receiptOf(sent.hash);
  assert.equal(receipt.left, 21_000n * (maxFeePerGas - receipt.effectiveGasPrice));
});

test('forge broadcasts a script that deploys, and then sends all but the price of its gas', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'forge-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const solc = fileURLToPath(new URL('solc.mjs', import.meta.url));
  writeFileSync(join(folder, 'foundry.toml'), `[profile.default]\nsolc = "${solc}"\nevm_version = "cancun"\n`);
  writeFileSync(join(folder, 'Send.s.sol'), `// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.0;
interface Cheats { function startBroadcast() external; }
contract Purse { receive() external payable {} }
contract Send {
  function run(uint256 baseFee) external {
    Cheats(address(uint160(uint256(keccak256("hevm cheat code"))))).startBroadcast();
    (bool isSent,) = address(new Purse()).call{value: msg.sender.balance - 200_000 * 2 * baseFee}("");
    require(isSent);
  }
}
`);
  const client = viem(keys[5]);
  const { baseFeePerGas } = await client.getBlock();
  const forge = `@foundry-rs/forge-${process.platform}-${process.arch === 'arm64' ? 'arm64' : 'amd64'}/bin/forge`;
  const { stdout } = await promisify(execFile)(
    createRequire(import.meta.url).resolve(forge),
    [
      'script', 'Send.s.sol:Send', '--sig', 'run(uint256)', `${baseFeePerGas}`,
      '--rpc-url', http, '--private-key', keys[5], '--broadcast', '--slow', '--non-interactive',
    ],
    { cwd: folder, timeout: 180_000, env: { ...process.env, FOUNDRY_OFFLINE: 'true' } },
  );
  assert.match(stdout, /ONCHAIN EXECUTION COMPLETE & SUCCESSFUL/);
  assert.equal(await client.getTransactionCount(client.account), 2);
  assert.ok(await client.getBalance(client.account) < 400_000n * baseFeePerGas);
});
