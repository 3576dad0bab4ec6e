// A thread that gives the versioned hash of each blob.
import { parentPort } from 'node:worker_threads';
import { versionedHashOf } from './commitment.js';

parentPort!.on('message', (blob: Uint8Array) => parentPort!.postMessage(versionedHashOf(blob)));
