// Replays every transaction of an anvil under Amsterdam's rules: node replay.mjs URL
//
// For each transaction it prints a line of JSON with the least gas limit that succeeds, reads the limit to run it with
// from standard input, and prints a line with the result. The caller so decides the limit as the product would.
import { createInterface } from 'node:readline';
import { createBlock } from '@ethereumjs/block';
import { Common, Hardfork, Mainnet } from '@ethereumjs/common';
import { SimpleStateManager } from '@ethereumjs/statemanager';
import { createBlob4844Tx, createFeeMarket1559Tx } from '@ethereumjs/tx';
import { Account, bytesToHex, createAddressFromString, hexToBytes } from '@ethereumjs/util';
import { createVM, runTx } from '@ethereumjs/vm';

const blockGasLimit = 60_000_000n;
const create2Deployer = '0x4e59b44847b379578588920ca78fbf26c0b4956c';
const pointEvaluation = '0x000000000000000000000000000000000000000a';

async function rpc(method, ...params) {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
  const headers = { 'content-type': 'application/json' };
  const { result, error } = await (await fetch(process.argv[2], { method: 'POST', headers, body })).json();
  if (error) {
    throw new Error(`${method}: ${error.message}`);
  }

  return result;
}

// Anvil checks KZG openings, which spares this script a KZG library. Amsterdam leaves their price as it is (EIP-4844).
async function evaluatePoint({ data, gasLimit }) {
  const price = 50_000n;
  if (gasLimit < price) {
    return { returnValue: new Uint8Array(), executionGasUsed: gasLimit, exceptionError: { error: 'out of gas' } };
  }

  const answer = await rpc('eth_call', { to: pointEvaluation, data: bytesToHex(data) }, 'latest');
  return { returnValue: hexToBytes(answer), executionGasUsed: price };
}

const chain = { ...Mainnet, chainId: Number(await rpc('eth_chainId')) };
// A blob transaction is only made with a KZG library present. Without sidecars nothing calls it.
const common = new Common({ chain, hardfork: Hardfork.Amsterdam, customCrypto: { kzg: {} } });
const state = new SimpleStateManager({ common });
const customPrecompiles = [{ address: createAddressFromString(pointEvaluation), function: evaluatePoint }];
const vm = await createVM({ common, stateManager: state, evmOpts: { customPrecompiles } });

// Anvil's genesis: its rich accounts, and the CREATE2 deployer that the public networks have too.
for (const account of await rpc('eth_accounts')) {
  await state.putAccount(createAddressFromString(account), new Account(0n, 10n ** 27n));
}

await state.putCode(
  createAddressFromString(create2Deployer), hexToBytes(await rpc('eth_getCode', create2Deployer, 'latest')));

// Another gas limit would need another signature, so the sender is taken from anvil.
function run(block, original, gasLimit) {
  const { nonce, to, value, input, maxFeePerGas, maxPriorityFeePerGas } = original;
  const { maxFeePerBlobGas, blobVersionedHashes } = original;
  const fields = { nonce, to: to ?? undefined, value, data: input, maxFeePerGas, maxPriorityFeePerGas, gasLimit };
  const options = { common, freeze: false };
  const tx = blobVersionedHashes?.length
    ? createBlob4844Tx({ ...fields, maxFeePerBlobGas, blobVersionedHashes }, options)
    : createFeeMarket1559Tx(fields, options);
  tx.getSenderAddress = () => createAddressFromString(original.from);
  return runTx(vm, { tx, block });
}

// The result of a run that changes nothing; null where it fails.
async function simulate(block, original, gasLimit) {
  await state.checkpoint();
  try {
    const result = await run(block, original, gasLimit);
    return result.execResult.exceptionError ? null : result;
  } finally {
    await state.revert();
  }
}

// Bisection to 1.5 %, which is the precision of geth's eth_estimateGas. Zero where no limit succeeds.
async function estimate(block, original) {
  const unlimited = await simulate(block, original, blockGasLimit);
  if (unlimited === null) {
    return 0n;
  }

  let low = unlimited.blockGasSpent;
  let high = blockGasLimit;
  for (let guess = low + low / 100n; (high - low) * 1000n > high * 15n; ) {
    if (await simulate(block, original, guess)) {
      high = guess;
    } else {
      low = guess;
    }

    const middle = (low + high) / 2n;
    guess = middle < low + low / 8n ? middle : low + low / 8n;
  }

  return high;
}

const input = createInterface({ input: process.stdin });
const limits = input[Symbol.asyncIterator]();
const newest = Number(await rpc('eth_blockNumber'));
for (let height = 1; height <= newest; height++) {
  const { number, timestamp, mixHash, miner, baseFeePerGas, transactions } =
    await rpc('eth_getBlockByNumber', `0x${height.toString(16)}`, true);
  const header = { number, timestamp, mixHash, coinbase: miner, baseFeePerGas, gasLimit: blockGasLimit };
  const block = createBlock({ header }, { common, skipConsensusFormatValidation: true });
  for (const original of transactions) {
    const { hash, to, input: data } = original;
    const osakaGas = Number((await rpc('eth_getTransactionReceipt', hash)).gasUsed);
    console.log(JSON.stringify({ hash, to, data, osakaGas, estimate: Number(await estimate(block, original)) }));
    const { execResult, totalGasSpent } = await run(block, original, BigInt((await limits.next()).value));
    console.log(JSON.stringify({ error: execResult.exceptionError?.error ?? null, gas: Number(totalGasSpent) }));
  }
}

input.close();
