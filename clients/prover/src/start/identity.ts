import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { fromHex, zeroHash, type Hex } from '../base/bytes.js';
import { hashOf } from '../base/crypto.js';
import { Fatal } from '../base/errors.js';
import { warn } from '../base/log.js';
import { tipName } from '../derivation/derivation.js';
import { Contract, eventsOf, topicOf } from '../l1/contracts.js';
import { isRevert, type Endpoints } from '../l1/endpoints.js';
import { ledgerAt, type Entry } from '../l1/ledger.js';
import type { Settled } from '../l1/watcher.js';
import { blockZero } from '../rules/block-zero.js';
import { parseGenesis, type Genesis } from '../rules/genesis.js';
import { tipAt } from '../rules/plan.js';
import type { Domain } from '../rules/statements.js';
import type { Store } from '../state/store.js';
import type { Options } from './options.js';
import { restoreSnapshot, type Beginning } from './snapshot.js';

/** Which chain a data folder holds. It is written last, so a folder without it counts as empty. */
export interface Identity extends Domain {
  format: number;
  /** L1 expires the event that has it. */
  genesisFile: Uint8Array;
  genesisHash: Hex;
  createdIn: number;
  /** The checkpoint that the state began with. */
  firstCheckpoint: number;
}

const format = 1;
const weekSeconds = 7 * 86_400;

export const checkpointZero: Entry = {
  number: 0, payloadHash: zeroHash, blobsHash: zeroHash, slot: 0, depositCount: 0, mends: [],
  origin: { block: -1, blockHash: zeroHash, logIndex: 0, transaction: zeroHash },
};

function insist(condition: boolean, otherwise: string): asserts condition {
  if (!condition) throw new Fatal(otherwise);
}

function fatally<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new Fatal(what, { cause });
  }
}

export function genesisOf(file: Uint8Array): Genesis {
  return fatally('The genesis file is malformed', () => parseGenesis(Buffer.from(file).toString()));
}

async function requireVersion(l1: Endpoints, rollup: Contract): Promise<void> {
  const none = `L1 has no rollup at ${rollup.address}. Check --rollup and --l1.`;
  insist(await l1.call('eth_getCode', rollup.address, 'latest') !== '0x', none);
  const [version] = await rollup.read('VERSION').catch((error: unknown) => {
    throw isRevert(error) ? new Fatal(none) : error;
  });
  const remedy = version < 4n ? 'Use cloud prove, or upgrade the contracts.' : 'Upgrade preconf-prover.';
  insist(version === 4n || version === 5n,
    `The rollup has contract version ${version}, and this prover needs version 4 or 5. ${remedy}`);
}

async function publishedFile(l1: Endpoints, address: Hex, block: number): Promise<Uint8Array> {
  const filter = { address, topics: [topicOf('GenesisPublished')] };
  const [event] = block === 0 ? [] : eventsOf(await l1.logs(filter, block, block).catch((cause: unknown) => {
    throw new Error('the genesis file cannot be read from L1; --genesis can name it', { cause });
  }));
  insist(event?.name === 'GenesisPublished' && event.args[1] !== '0x', 'L1 lacks the genesis file. Give --genesis.');
  return fatally('The genesis file on L1 does not decompress',
    () => brotliDecompressSync(fromHex(event.args[1]), { maxOutputLength: 256 * 2 ** 20 }));
}

/** Checks the options and the data folder against L1, and fills a folder that is empty or cleared. */
export async function establish(options: Options, l1: Endpoints, store: Store): Promise<Identity> {
  const { rollup, data, genesis: path, snapshot, deploymentBlock } = options;
  const stored = store.get<Identity>('identity');
  insist(!stored || stored.format === format, `${data} is of a newer release. Upgrade preconf-prover.`);
  insist(!stored || stored.rollup === rollup, `${data} is of the rollup ${stored?.rollup}. Give another --data.`);
  const given = path === undefined ? undefined : fatally('--genesis cannot be read', () => readFileSync(path));
  // The state at the head of an endpoint that is far behind may be pruned everywhere.
  await l1.survey();
  const head = await l1.block('latest');
  const contract = new Contract(l1, rollup, head.number);
  await requireVersion(l1, contract);
  const [[fileHash, publishedIn, created], [genesisHash]] =
    await Promise.all([contract.read('genesisFile'), contract.read('genesisHash')]);
  const genesisFile = given ?? stored?.genesisFile ?? await publishedFile(l1, rollup, Number(publishedIn));
  const isSame = !stored || (stored.genesisHash === genesisHash && hashOf(stored.genesisFile) === hashOf(genesisFile));
  insist(isSame, `${data} began with another genesis file. Give another --data.`);
  insist([zeroHash, hashOf(genesisFile)].includes(fileHash), `The genesis file lacks L1's hash of it, ${fileHash}.`);
  if (stored && store.get('settled')) return { ...stored, createdIn: deploymentBlock ?? stored.createdIn };

  const genesis = genesisOf(genesisFile);
  const { header, changes } = blockZero(genesis);
  insist(genesis.rollup === rollup && header.hash === genesisHash, "The genesis file does not give L1's block 0.");
  const domain = { l1ChainId: BigInt(await l1.call<string>('eth_chainId')), rollup };
  // A rollup that began with version 3 does not know its first block. After a snapshot that is only a bound.
  const createdIn = deploymentBlock ?? (stored?.createdIn || (created > 0n || snapshot !== undefined
    ? Number(created)
    : await l1.firstBlockAt(genesis.timing.genesis / 1000 - weekSeconds, head.number)));
  store.clear();
  const zero: Beginning = { entry: checkpointZero, inHash: zeroHash, tip: tipAt([header]) };
  const { entry, inHash, tip } = snapshot === undefined
    ? zero
    : await restoreSnapshot(l1, rollup, store, snapshot).catch((error: unknown) => {
      // After a revocation nobody is there to change the options.
      if (!stored || !(error instanceof Fatal)) throw error;
      store.clear();
      return zero;
    });
  if (stored && entry.number === 0) {
    warn('without a usable snapshot it starts from block 0; if L1 has pruned old blobs, give --blobs, '
      + 'or an empty --data and a --snapshot whose proof stands');
  }
  const identity = { ...domain, format, genesisFile, genesisHash, createdIn, firstCheckpoint: entry.number };
  store.write(() => {
    if (entry.number === 0) store.retain(changes.added);
    store.put(tipName(entry.number), tip);
    store.put<Settled>('settled', { ledger: ledgerAt(domain, genesis.slotsPerEpoch, entry, inHash) });
    store.put<Identity>('identity', identity);
  });
  return identity;
}
