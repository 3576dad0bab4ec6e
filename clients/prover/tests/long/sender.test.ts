import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Wallet } from 'ethers/wallet';
import { toHex, word, zeroAddress } from '../../dist/base/bytes.js';
import { Endpoints } from '../../dist/l1/endpoints.js';
import { Sender, type Call } from '../../dist/l1/sender.js';
import { payerKey, startAnvil } from '../processes.js';

type Pending = Record<'to' | 'maxFeePerGas' | 'maxPriorityFeePerGas', string>;

test('a call is bid up to its ceiling and then overdue, and a needless veto is cancelled', async (t) => {
  const l1 = new Endpoints([await startAnvil(t, '--no-mining')]);
  const ceiling = 200n * 10n ** 9n;
  const senderOf = (key: string): Sender => new Sender(l1, new Wallet(key), 31_337n, ceiling);
  const sender = senderOf(payerKey);
  const veto: Call = { kind: 'veto', subject: 'a proof', to: zeroAddress, data: '0x01' };
  const pending = async (): Promise<Pending[]> =>
    (await l1.call<{ transactions: Pending[] }>('eth_getBlockByNumber', 'pending', true)).transactions;
  // Blocks without room for a transaction.
  const skip = async (blocks: number) => {
    await l1.call('evm_setBlockGasLimit', '0x1388');
    await l1.call('anvil_mine', blocks);
    await l1.call('evm_setBlockGasLimit', '0x1000000');
    return l1.block('latest');
  };
  await assert.rejects(senderOf(toHex(word(7))).offer(veto, await l1.block('latest')), /needs ETH on L1/);
  await sender.offer(veto, await l1.block('latest'));
  await sender.rest(await l1.block('latest'));
  assert.deepEqual((await pending()).map(({ to }) => to), [sender.address]);
  await l1.call('anvil_mine', 1);
  const estimate = l1.call.bind(l1);
  // anvil would estimate within the gas limit of those blocks.
  t.mock.method(l1, 'call', (method: string, ...params: unknown[]) =>
    method === 'eth_estimateGas' ? Promise.resolve('0x6000') : estimate(method, ...params));
  for (let i = 0; i < 11; i++) await sender.offer(veto, await skip(3));
  const bids = (await pending()).map((bid) => [BigInt(bid.maxFeePerGas), BigInt(bid.maxPriorityFeePerGas)]);
  assert.deepEqual(bids, [[ceiling, ceiling / 20n]]);
  await assert.rejects(sender.offer(veto, await skip(3)), /not mined after 32 blocks/);
});
