import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fromHex, type Hex } from '../base/bytes.js';
import { describe } from '../base/errors.js';
import { Refused, Server } from '../base/http.js';
import { warn } from '../base/log.js';
import type { L1Block } from './endpoints.js';

/** A place that may have a blob. It is not trusted. */
export interface BlobSource {
  name: string;
  candidates(versionedHash: Hex, block: L1Block): Promise<Uint8Array[]>;
}

/** The prover's own copy of each blob that it has read. Users can claim with it if the operator is gone. */
export interface KeptBlobs extends BlobSource {
  keep(versionedHash: Hex, blob: Uint8Array): Promise<void>;
}

/** More than an L1 block has, for a beacon node that ignores the filter. */
const mostCandidates = 128;

const pathOf = (hash: Hex): string => `${hash.slice(4, 6)}/${hash.slice(2)}`;
const isAbsent = (error: unknown): boolean => error instanceof Refused && [400, 404, 405].includes(error.status);

export function beaconNode(url: string): BlobSource {
  const server = new Server(url);
  const read = async <T>(path: string, query?: Record<string, string>): Promise<T> =>
    (await server.getJson(`eth/v1/${path}`, query) as { data: T }).data;
  let clock: { genesis: number; slotSeconds: number } | undefined;

  async function idOf(block: L1Block): Promise<number> {
    try {
      if (!clock) {
        const spec = await read<Record<string, string>>('config/spec');
        const genesis = Number((await read<Record<string, string>>('beacon/genesis')).genesis_time);
        clock = { genesis, slotSeconds: Number(spec.SECONDS_PER_SLOT ?? Number(spec.SLOT_DURATION_MS) / 1000) };
      }
      return Math.floor((block.time - clock.genesis) / clock.slotSeconds);
    } catch (error) {
      // anvil has no configuration, and names blocks by number.
      if (isAbsent(error)) return block.number;
      throw error;
    }
  }

  return {
    name: server.name,
    async candidates(hash, block) {
      const blobs = await read<unknown[]>(`beacon/blobs/${await idOf(block)}`, { versioned_hashes: hash });
      return blobs.slice(0, mostCandidates).map(fromHex);
    },
  };
}

/** A node's blob store: a folder, or a server that has the files with or without their subfolders. */
function blobArchive(place: string): BlobSource {
  if (!/^https?:/.test(place)) {
    return { name: place, candidates: async (hash) => [await readFile(join(place, pathOf(hash)))] };
  }
  const server = new Server(place);
  return {
    name: server.name,
    async candidates(hash) {
      try {
        return [await server.get(pathOf(hash))];
      } catch (error) {
        if (isAbsent(error)) return [await server.get(hash.slice(2))];
        throw error;
      }
    },
  };
}

/** The folder has the layout of a node's store, so that `--blobs` of every program reads it. */
export function keptIn(folder: string): KeptBlobs {
  const fileOf = (hash: Hex): string => join(folder, pathOf(hash));
  return {
    name: 'its data folder',
    candidates: async (hash) => existsSync(fileOf(hash)) ? [await readFile(fileOf(hash))] : [],
    async keep(hash, blob) {
      const file = fileOf(hash);
      try {
        await mkdir(dirname(file), { recursive: true });
        await writeFile(`${file}.draft`, blob, { flush: true });
        await rename(`${file}.draft`, file);
      } catch (error) {
        // A verdict or a veto must not wait for the copy.
        warn(`the blob ${hash} is not kept for claims: ${describe(error)}. Give ${folder} room and the right to write`);
      }
    },
  };
}

/** A node serves the blobs of its data folder and its archive beside its JSON-RPC. */
function gateway(url: string): BlobSource {
  const root = new URL(url);
  const [, path = '', key] = /^(.*?)(?:\/rpc(?:\/([^/]+))?)?\/?$/.exec(root.pathname)!;
  root.pathname = path;
  if (key !== undefined) root.username = key;
  const server = new Server(root.href);
  return { name: server.name, candidates: async (hash) => [await server.get(`peer/blobs/${hash}`)] };
}

/** L1 comes first. The others have what it has pruned, which a prover needs when it starts anew. */
export function sourcesOf(places: { beacons: string[]; blobs: string | undefined; gateways: string[] }): BlobSource[] {
  const archives = places.blobs === undefined ? [] : [blobArchive(places.blobs)];
  return [...places.beacons.map(beaconNode), ...archives, ...places.gateways.map(gateway)];
}
