import { fromHex, toHex, zeroAddress, zeroHash, type Hex } from '../base/bytes.js';
import { State } from '../state/state.js';
import { emptyRoot, noPreimages, type Changes } from '../state/trie.js';
import type { Allocation, Genesis } from './genesis.js';
import { constantFields, sealed, type Header } from './header.js';
import { timestampAt } from './schedule.js';

/** EIP-4788. */
export const beaconRoots = {
  address: '0x000f3df6d732807ef1319fb7b8bb8522d0beac02',
  code: fromHex('0x3373fffffffffffffffffffffffffffffffffffffffe14604d57602036146024575f5ffd5b5f35801560495762001fff81'
    + '0690815414603c575f5ffd5b62001fff01545f5260205ff35b5f5ffd5b62001fff42064281555f359062001fff015500'),
};

/** EIP-2935. */
export const blockHashes = {
  address: '0x0000f90827f1c53a10cb7a02335b175320002935',
  code: fromHex('0x3373fffffffffffffffffffffffffffffffffffffffe14604657602036036042575f35600143038111604257611fff8143'
    + '0311604257611fff9006545f5260205ff35b5f5ffd5b5f35611fff60014303065500'),
};

export function allocate(alloc: Map<Hex, Allocation>): { stateRoot: Hex; changes: Changes } {
  const state = new State(emptyRoot, noPreimages);
  for (const [address, { nonce, balance, code, storage }] of alloc) {
    state.update(address, { nonce, balance });
    state.setCode(address, code);
    for (const [position, value] of storage) state.setSlot(address, position, value);
  }
  return { stateRoot: state.commit(), changes: state.changes };
}

export function blockZero(genesis: Genesis): { header: Header; changes: Changes } {
  const system = [beaconRoots, blockHashes]
    .map(({ address, code }): [Hex, Allocation] => [address, { nonce: 1n, balance: 0n, code, storage: [] }]);
  const { stateRoot, changes } = allocate(new Map([...system, ...genesis.alloc]));
  const header = sealed({
    ...constantFields,
    parentHash: zeroHash,
    coinbase: zeroAddress,
    stateRoot,
    transactionsRoot: emptyRoot,
    receiptsRoot: emptyRoot,
    logsBloom: toHex(Buffer.alloc(256)),
    number: 0n,
    gasLimit: BigInt(genesis.gasLimit),
    gasUsed: 0n,
    timestamp: BigInt(Math.max(timestampAt(genesis, { slot: 0, index: 0 }) - 1, 0)),
    extraData: genesis.rollup,
    prevRandao: genesis.randao,
    baseFeePerGas: genesis.fees.initial,
  });
  return { header, changes };
}
