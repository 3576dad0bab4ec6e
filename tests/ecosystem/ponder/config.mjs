import { createConfig } from 'ponder';
import { parseAbi } from 'viem';

const { CHAIN_ID, RPC_URL, WETH, DEPOSITOR, LAST_BLOCK } = process.env;
const range = { chain: 'rollup', startBlock: 1, endBlock: LAST_BLOCK ? Number(LAST_BLOCK) : undefined };
const abi = parseAbi([
  'event Deposit(address indexed to, uint256 value)', 'function deposit() payable', 'function withdraw(uint256)',
]);

export default createConfig({
  chains: { rollup: { id: Number(CHAIN_ID), rpc: RPC_URL } },
  contracts: { Weth: { ...range, abi, address: WETH, includeCallTraces: true, includeTransactionReceipts: true } },
  accounts: { Depositor: { ...range, address: DEPOSITOR, includeTransactionReceipts: true } },
  blocks: { Every: { ...range, interval: 1 } },
});
