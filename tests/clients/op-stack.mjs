// Walks viem's OP Stack actions through a deposit and a withdrawal. Cli.Tests runs it against a rollup on a local L1.
import assert from 'node:assert/strict';
import { createPublicClient, createWalletClient, defineChain, http, parseAbi, parseEther, toHex } from 'viem';
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts';
import {
  chainConfig, getL2TransactionHashes, publicActionsL1, publicActionsL2, walletActionsL1, walletActionsL2,
} from 'viem/op-stack';

const [urlL1, urlL2, rollup] = process.argv.slice(2);
const account = privateKeyToAccount(generatePrivateKey());
const receiver = privateKeyToAccount(generatePrivateKey()).address;
const options = { transport: http(undefined, { timeout: 60_000 }), pollingInterval: 500 };
const define = async (url, more) => defineChain({
  id: await createPublicClient({ transport: http(url, { timeout: 60_000 }) }).getChainId(),
  name: url,
  nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 },
  rpcUrls: { default: { http: [url] } },
  ...more,
});
const multicall3 = { address: '0xcA11bde05977b3631167028862bE2a173976CA11' };
const chainL1 = await define(urlL1, { contracts: { multicall3 } });
const l1 = createPublicClient({ ...options, chain: chainL1 }).extend(publicActionsL1());
const abi = parseAbi(['function portal() view returns (address)']);
const portal = await l1.readContract({ address: rollup, abi, functionName: 'portal' });
const onL1 = { [chainL1.id]: { address: portal } };
const targetChain = await define(
  urlL2, { ...chainConfig, contracts: { ...chainConfig.contracts, portal: onL1, l2OutputOracle: onL1 } });
const l2 = createPublicClient({ ...options, chain: targetChain }).extend(publicActionsL2());
const walletL1 = createWalletClient({ ...options, account, chain: chainL1 }).extend(walletActionsL1());
const walletL2 = createWalletClient({ ...options, account, chain: targetChain }).extend(walletActionsL2());

async function done(client, hash) {
  const receipt = await client.waitForTransactionReceipt({ hash: await hash, timeout: 300_000 });
  assert.equal(receipt.status, 'success');
  return receipt;
}

async function until(condition) {
  while (!(await condition())) {
    await new Promise((resolve) => setTimeout(resolve, options.pollingInterval));
  }
}

await l1.request({ method: 'anvil_setBalance', params: [account.address, toHex(parseEther('10'))] });
assert.equal((await l1.getPortalVersion({ targetChain })).major, 2);

const deposit = await l2.buildDepositTransaction({ mint: parseEther('1'), to: account.address });
assert.ok((await l1.estimateDepositTransactionGas({ ...deposit, account })) > 0n);
const deposits = [
  await done(l1, walletL1.depositTransaction({ ...deposit, account })),
  await done(l1, walletL1.sendTransaction({ to: portal, value: parseEther('2') })),
];
for (const [index, receipt] of deposits.entries()) {
  const [hash, ...others] = getL2TransactionHashes(receipt);
  assert.deepEqual(others, []);
  const arrived = await done(l2, hash);
  const { type, mint, hash: inBlock } = await l2.getTransaction({ hash });
  assert.deepEqual([type, mint, inBlock], ['deposit', parseEther(`${index + 1}`), arrived.transactionHash]);
}
await until(async () => (await l2.getBalance({ address: account.address })) === parseEther('3'));

const start = await l1.buildInitiateWithdrawal({ to: receiver, value: parseEther('0.5') });
assert.ok((await l2.estimateInitiateWithdrawalGas({ ...start, account })) > 0n);
const { transactionHash: hash } = await done(l2, walletL2.initiateWithdrawal({ ...start, account }));

// A block that misses L1 is built again, so the transaction's place is certain only once L1 has it.
let receipt;
await until(async () => {
  receipt = await l2.getTransactionReceipt({ hash }).catch(() => undefined);
  return receipt !== undefined && (await l2.getBlock({ blockTag: 'safe' })).number >= receipt.blockNumber;
});
const status = () => l1.getWithdrawalStatus({ receipt, targetChain });
assert.match(await status(), /^(waiting|ready)-to-prove$/);
const { seconds, interval } = await l1.getTimeToProve({ receipt, targetChain });
assert.ok(interval > 0 && seconds >= 0, `${seconds} s by an interval of ${interval} s`);

const { output, withdrawal } = await l1.waitToProve({ receipt, targetChain });
assert.equal(await status(), 'ready-to-prove');
const proof = await l2.buildProveWithdrawal({ account, output, withdrawal });
assert.ok((await l1.estimateProveWithdrawalGas(proof)) > 0n);
await done(l1, walletL1.proveWithdrawal(proof));
assert.match(await status(), /^(waiting|ready)-to-finalize$/);

await l1.waitToFinalize({ targetChain, withdrawalHash: withdrawal.withdrawalHash });
assert.equal(await status(), 'ready-to-finalize');

// viem goes by this machine's clock. A busy local L1 can be behind it.
const now = BigInt(Math.ceil(Date.now() / 1000));
await until(async () => (await l1.getBlock()).timestamp >= now);
const estimate = await l1.estimateFinalizeWithdrawalGas({ account, targetChain, withdrawal });
assert.ok(estimate > 0n);

// The contract searches its proofs, so one that lands after the estimate can make the payment cost more.
await done(l1, walletL1.finalizeWithdrawal({ targetChain, withdrawal, gas: estimate + 20_000n }));
assert.equal(await status(), 'finalized');
assert.equal(await l1.getBalance({ address: receiver }), parseEther('0.5'));
