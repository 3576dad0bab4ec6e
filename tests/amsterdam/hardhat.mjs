// Runs Hardhat's network under Amsterdam's rules on a free loopback port, prints its URL, and ends with standard input.
// Hardhat is used as a library: its command line would ask for telemetry and fetch a banner, and no compiler is needed.
import { createHardhatRuntimeEnvironment } from 'hardhat/hre';

const network = {
  type: 'edr-simulated',
  chainType: 'l1',
  hardfork: 'amsterdam',
  blockGasLimit: 60_000_000,
  // The cap of EIP-7825 holds for execution only under Amsterdam, and Hardhat would apply it to the whole limit.
  transactionGasCap: false,
  // As a real node does, it answers a transaction that reverts with its hash.
  throwOnTransactionFailures: false,
};
const hardhat = await createHardhatRuntimeEnvironment({ networks: { default: network } }, {}, import.meta.dirname);
const server = await hardhat.network.createServer('default', '127.0.0.1', 0);
const { address, port } = await server.listen();
console.log(`http://${address}:${port}`);
process.stdin.on('end', () => process.exit(0)).resume();
