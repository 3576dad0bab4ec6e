import { readFileSync } from 'node:fs';
import { startChain } from 'preconf-cloud-verify/testing';
import { preconfActions } from 'preconf-cloud-verify/viem';
import solc from 'solc';
import { createWalletClient, http, publicActions } from 'viem';
import { createBundlerClient, toSimple7702SmartAccount } from 'viem/account-abstraction';
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { follow } from './shop.mjs';

const { Token, Checkout } = JSON.parse(solc.compile(JSON.stringify({
  language: 'Solidity',
  sources: { all: { content: readFileSync(new URL('Checkout.sol', import.meta.url), 'utf8') } },
  settings: { outputSelection: { all: { '*': ['abi', 'evm.bytecode.object'] } } },
}))).contracts.all;

const chain = await startChain();
afterAll(chain.stop);
const clientOf = (account) =>
  createWalletClient({ account, chain, transport: http() }).extend(publicActions).extend(preconfActions(chain));
const [shop, customer] = chain.accounts.map(clientOf);

async function deploy({ abi, evm }, ...args) {
  const hash = await shop.deployContract({ abi, bytecode: `0x${evm.bytecode.object}`, args });
  return { abi, address: (await shop.waitForTransactionReceipt({ hash })).contractAddress };
}
async function send(client, contract, functionName, ...args) {
  const hash = await client.writeContract({ ...contract, functionName, args });
  await client.waitForStatus({ hash, status: 'preconfirmed' });
  return hash;
}

const [order, price] = [1n, 100n];
const token = await deploy(Token);
const checkout = await deploy(Checkout, token.address);
const tokensOf = ({ account }) => shop.readContract({ ...token, functionName: 'balanceOf', args: [account.address] });
const statesOf = (hash) => follow(shop, { checkout: checkout.address, order, price, hash });
await send(shop, token, 'mint', customer.account.address, price);
await send(customer, token, 'approve', checkout.address, price);

beforeEach(async () => {
  const saved = await chain.snapshot();
  return () => chain.revert(saved);
});

test('an order is paid at once, and shipped when it is locked', async () => {
  const hash = await send(customer, checkout, 'pay', order, price);
  await chain.advanceTo(hash, 'locked');
  expect(await Array.fromAsync(statesOf(hash))).toEqual(['paid', 'shipped']);
  await send(shop, checkout, 'collect', order);
  expect(await tokensOf(shop)).toBe(price);
});

test('too small a payment is not shown as paid', async () => {
  const hash = await send(customer, checkout, 'pay', order, price - 1n);
  await expect(statesOf(hash).next()).rejects.toThrow('does not pay');
});

test('a lost preconfirmation ships nothing', async () => {
  await chain.breakNextPromise('preconfirmed');
  const hash = await send(customer, checkout, 'pay', order, price);
  const states = statesOf(hash);
  expect((await states.next()).value).toBe('paid');
  await chain.advanceTo(hash, 'broken');
  expect(await Array.fromAsync(states)).toEqual(['lost']);
  expect(await tokensOf(customer)).toBe(price);
});

test('a payment that the shop has not collected is refunded after 31 days', async () => {
  await send(customer, checkout, 'pay', order, price);
  await expect(send(customer, checkout, 'refund', order)).rejects.toThrow('too early');
  await chain.increaseTime({ days: 31 });
  await send(customer, checkout, 'refund', order);
  expect(await tokensOf(customer)).toBe(price);
});

test('a customer without ETH pays, and the shop pays the gas', async () => {
  const owner = privateKeyToAccount(generatePrivateKey());
  const client = clientOf(owner);
  await send(shop, token, 'mint', owner.address, price);
  const account = await toSimple7702SmartAccount({ client, owner });
  const transport = http(await chain.sponsor([token.address, checkout.address]));
  const bundler = createBundlerClient({ client, account, transport });

  const operation = await bundler.sendUserOperation({
    calls: [
      { to: token.address, abi: token.abi, functionName: 'approve', args: [checkout.address, price] },
      { to: checkout.address, abi: checkout.abi, functionName: 'pay', args: [order, price] },
    ],
    authorization: await client.signAuthorization(account.authorization),
    maxFeePerGas: 0n,
    maxPriorityFeePerGas: 0n,
  });

  const hash = (await bundler.waitForUserOperationReceipt({ hash: operation })).receipt.transactionHash;
  await chain.advanceTo(hash, 'locked');
  expect(await Array.fromAsync(statesOf(hash))).toEqual(['paid', 'shipped']);
  expect(await client.getBalance({ address: owner.address })).toBe(0n);
});
