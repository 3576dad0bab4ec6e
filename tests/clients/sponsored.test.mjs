// viem's account-abstraction client, for customers without ETH.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import {
  createWalletClient, defineChain, encodeFunctionData, http as overHttp, parseEther, parseEventLogs, publicActions,
} from 'viem';
import {
  createBundlerClient, entryPoint07Abi, entryPoint07Address, entryPoint08Address, getUserOperationHash,
  toSimple7702SmartAccount, toSmartAccount,
} from 'viem/account-abstraction';
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts';
import { chainId, http, keys, token } from './support.mjs';

const chain = defineChain({
  id: chainId,
  name: 'test',
  nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 },
  rpcUrls: { default: { http: [http] } },
});
const client = createWalletClient({
  chain, account: privateKeyToAccount(keys[0]), transport: overHttp(), pollingInterval: 50,
}).extend(publicActions);
const mined = async (sent) => client.waitForTransactionReceipt({ hash: await sent });

async function operate(method, path, body) {
  const headers = { authorization: 'Bearer the-operator-key-of-the-tests-of-sponsored-gas' };
  const response = await fetch(`${http}operator/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  assert.equal(response.status, 200);
  return response.json();
}

const artifact = (name) => JSON.parse(readFileSync(
  new URL(`../../contracts/predeploys/node_modules/account-abstraction-0.7/artifacts/${name}.json`, import.meta.url)));
const [simple, maker] = [artifact('SimpleAccount'), artifact('SimpleAccountFactory')];
const coin = (await mined(client.deployContract({ ...token, args: [1000n] }))).contractAddress;
const factory = (await mined(client.deployContract({ ...maker, args: [entryPoint07Address] }))).contractAddress;
const { secret } = await operate('POST', 'keys', { id: 'shop', scopes: ['rpc'], perSecond: 0 });
const sponsor = await operate('PUT', 'sponsor/shop', { budgetEther: 0.5, contracts: [coin, factory] });
await mined(client.sendTransaction({ to: sponsor.account, value: parseEther('1') }));

const bundler = createBundlerClient({ client, transport: overHttp(`${http}rpc/${secret}`), pollingInterval: 50 });
const free = { maxFeePerGas: 0n, maxPriorityFeePerGas: 0n };
const transfer = (value) =>
  ({ to: coin, abi: token.abi, functionName: 'transfer', args: [client.account.address, value] });
const give = (to) =>
  mined(client.writeContract({ address: coin, abi: token.abi, functionName: 'transfer', args: [to, 10n] }));

test('an ordinary account without ETH pays with a token, through EIP-7702', async () => {
  assert.deepEqual(
    await bundler.getSupportedEntryPoints(), [entryPoint08Address.toLowerCase(), entryPoint07Address.toLowerCase()]);
  const owner = privateKeyToAccount(generatePrivateKey());
  await give(owner.address);
  const account = await toSimple7702SmartAccount({ client, owner });
  const calls = [transfer(3n)];
  await assert.rejects(bundler.sendUserOperation({ account, calls, ...free }), /sign the authorization/);
  await assert.rejects(bundler.sendUserOperation({ account, calls }), /only sponsored operations/);

  const authorization = await client.signAuthorization({ ...account.authorization });
  const hash = await bundler.sendUserOperation({ account, authorization, calls, ...free });
  const receipt = await bundler.waitForUserOperationReceipt({ hash });
  assert.equal(receipt.success, true);
  assert.deepEqual(parseEventLogs({ abi: token.abi, logs: receipt.logs }).map(({ args }) => args.value), [3n]);
  assert.equal(receipt.logs.length, 1);
  const { userOperation } = await bundler.getUserOperation({ hash });
  const entryPoint = { entryPointAddress: entryPoint08Address, entryPointVersion: '0.8', chainId };
  assert.equal(getUserOperationHash({ ...entryPoint, userOperation }), hash);
  assert.equal(await client.getBalance(owner), 0n);

  // The account keeps its code, so later operations need no authorization.
  await client.waitForTransactionReceipt({ hash: receipt.receipt.transactionHash, confirmations: 2 });
  const again = await bundler.sendUserOperation({ account, calls, ...free });
  assert.equal((await bundler.waitForUserOperationReceipt({ hash: again })).success, true);
  await assert.rejects(bundler.sendUserOperation({ account, calls: [transfer(99n)], ...free }), /ds-math-sub/);
  await assert.rejects(
    bundler.sendUserOperation({ account, calls: [...calls, { to: sponsor.account }], ...free }), /list of contracts/);
  const signature = await account.getStubSignature();
  await assert.rejects(bundler.sendUserOperation({ account, calls, signature, ...free }), /AA24/);
});

test('a factory creates an account in its first operation, at EntryPoint 0.7', async () => {
  const owner = privateKeyToAccount(generatePrivateKey());
  const args = [owner.address, 0n];
  const address = await client.readContract({ address: factory, abi: maker.abi, functionName: 'getAddress', args });
  await give(address);
  const entryPoint = { entryPointAddress: entryPoint07Address, entryPointVersion: '0.7', chainId };
  const account = await toSmartAccount({
    client,
    entryPoint: { abi: entryPoint07Abi, address: entryPoint07Address, version: '0.7' },
    getAddress: () => address,
    getFactoryArgs: () =>
      ({ factory, factoryData: encodeFunctionData({ abi: maker.abi, functionName: 'createAccount', args }) }),
    encodeCalls: ([{ to, data }]) =>
      encodeFunctionData({ abi: simple.abi, functionName: 'execute', args: [to, 0n, data] }),
    getStubSignature: () => owner.signMessage({ message: 'a stub' }),
    signUserOperation: (operation) => owner.signMessage(
      { message: { raw: getUserOperationHash({ ...entryPoint, userOperation: { ...operation, sender: address } }) } }),
  });

  const hash = await bundler.sendUserOperation({ account, calls: [transfer(1n)], ...free });

  assert.equal((await bundler.waitForUserOperationReceipt({ hash })).success, true);
  const { balanceWei, keys: [{ spentWei }] } = await operate('GET', 'sponsor');
  assert.equal(BigInt(spentWei), parseEther('1') - BigInt(balanceWei));
});
