import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Chain } from '../../src/bridge/chain.js';
import { readGetters } from '../../src/bridge/getters.js';
import { followUnmined } from '../../src/bridge/inclusion.js';
import { readReceiver } from '../../src/bridge/receivers.js';
import { newTransfer, Transfers } from '../../src/bridge/transfers.js';
import { switchTo, type Provider } from '../../src/wallet.js';
import { Scenario } from '../scenario/scenario.js';

const network = new Scenario(1).network();
const alice = `0x${'a'.repeat(40)}` as const;
const first = newTransfer('deposit', `0x${'1'.repeat(64)}`, alice, 1n, 1000);
const second = newTransfer('withdrawal', `0x${'2'.repeat(64)}`, alice, 2n, 2000);

/** A wallet on chain 1 that answers from a table, and throws the entries that are errors. */
function walletOf(answers: Record<string, unknown>): Provider {
  return {
    request({ method }) {
      const answer: unknown = { eth_chainId: '0x1', ...answers }[method];
      return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
    },
  };
}

function storageOf(entries: Map<string, string>): Storage {
  return {
    get length() {
      return entries.size;
    },
    key: (index) => [...entries.keys()][index] ?? null,
    getItem: (key) => entries.get(key) ?? null,
    setItem: (key, value) => void entries.set(key, value),
    removeItem: (key) => void entries.delete(key),
    clear: () => entries.clear(),
  };
}

test('a receiver in mixed case needs its checksum', () => {
  const dead = `0x${'0'.repeat(36)}dead`;
  for (const tail of ['dead', 'DEAD', 'dEaD']) {
    assert.equal(readReceiver(` ${dead.replace('dead', tail)}\n`), dead);
  }
  assert.equal(readReceiver(' '), null);
  assert.throws(() => readReceiver(dead.replace('dead', 'DeaD')), /wrong checksum/);
  assert.throws(() => readReceiver(dead.slice(0, -1)), /not an address/);
  assert.throws(() => readReceiver(`0x${'0'.repeat(40)}`), /zero address/);
});

test('two tabs keep each other\'s transfers, and another chain at the same address has none of them', () => {
  const storage = storageOf(new Map());
  const [left, right] = [new Transfers(network, storage), new Transfers(network, storage)];
  left.save(first);
  right.save(second);
  left.update(second.hash, { stage: 'provable' });
  assert.deepEqual(right.all(), [{ ...second, stage: 'provable' }, first]);
  right.remove(first.hash);
  left.update(first.hash, { stage: 'queued' });
  assert.equal(left.all().length, 1);
  const later = { ...network, timing: { ...network.timing, genesis: '2031-01-01T00:00:00Z' } };
  assert.deepEqual(new Transfers(later, storage).all(), []);
});

test('a damaged record is skipped, and without storage the list lasts for the visit', () => {
  const entries = new Map<string, string>();
  const transfers = new Transfers(network, storageOf(entries));
  transfers.save(first);
  transfers.save(second);
  for (const damaged of ['{"kind', 'null', JSON.stringify({ ...first, wei: '1.5' }), JSON.stringify({ kind: 'x' })]) {
    entries.set([...entries.keys()][0]!, damaged);
    assert.deepEqual(transfers.all(), [second]);
  }
  const forbidden = new Transfers(network, null);
  forbidden.save(first);
  assert.deepEqual([forbidden.all(), forbidden.isDurable, transfers.isDurable], [[first], false, true]);
});

test('an answer from a wallet that has switched networks is not used', async () => {
  const wallet = walletOf({ eth_getBalance: '0x7' });
  assert.equal(await Chain.behind(wallet, 'L1', 1).balance(alice), 7n);
  await assert.rejects(Chain.behind(wallet, 'L1', 5).balance(alice), /L1 did not answer: the wallet is on chain 1/);
});

test('a simulation tells a chain that rejects from one that does not answer', async () => {
  const simulate = (message: string) => Chain.behind(walletOf({ eth_estimateGas: new Error(message) }), 'L1', 1)
    .simulate(alice, { to: alice, value: 1n });
  assert.deepEqual(await simulate('execution reverted'), { failure: 'execution reverted' });
  await assert.rejects(simulate('Failed to fetch'), /L1 did not answer: Failed to fetch/);
});

test('a transaction counts as replaced only when its nonce is used', async () => {
  const stageAt = async (count: string) => {
    const l1 = Chain.behind(walletOf({ eth_getTransactionByHash: null, eth_getTransactionCount: count }), 'L1', 1);
    return (await followUnmined(l1, { ...first, origin: { from: alice, nonce: 4 } }, '')).stage;
  };
  assert.deepEqual([await stageAt('0x4'), await stageAt('0x5')], ['sent', 'replaced']);
});

test('a wallet that lacks L1 is not given a URL for it', async () => {
  const wallet = walletOf({ wallet_switchEthereumChain: Object.assign(new Error('unknown'), { code: 4902 }) });
  await assert.rejects(switchTo(wallet, { ...network, l1ChainId: 5 }, 'L1'), /L1 \(chain 5\): it does not have that/);
});

test('a token is read through the wallet, whose failure never counts as a missing name', async () => {
  const read = (answer: unknown) => readGetters(Chain.behind(walletOf({ eth_call: answer }), 'L1', 1), alice);
  assert.equal((await read(`0x55${'00'.repeat(4095)}`)).name, `0x55${'00'.repeat(1023)}`);
  await assert.rejects(read(`0x${'55'.repeat(1025)}`), /too long for this page/);
  await assert.rejects(read('0x'), /is no ERC-20 token/);
  await assert.rejects(read(new Error('execution reverted')), /is no ERC-20 token/);
  await assert.rejects(read(new Error('too many requests')), /L1 did not answer/);
});
