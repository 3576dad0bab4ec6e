import { bls12_381 } from '@noble/curves/bls12-381.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js';
import { isPublic, readL1 } from './l1.js';
import { isFailedBundle } from './operations.js';
import { follow } from './trie-proof.js';
import { bytes, decode, encodeList, fields, integer, number, type Item } from './rlp.js';

export const format = 'preconf-proof/1';

/** What is taken for granted. Without a committee or L1, no status is valid. */
export interface Trust {
  chainId?: number;
  rollup?: string;
  /** What the rollup contract keeps of the epoch's committee. */
  committee?: string;
  slotsPerEpoch?: number;
  /** How many of checkpointed, proven and finalized L1 shows of the proof's checkpoint. `verifyOnL1` reads it. */
  statusesOnL1?: number;
}

export interface Log {
  address: string;
  topics: string[];
  data: string;
}

/** What a rung claims about L1. */
export interface L1Anchor {
  checkpoint: number;
  payloadHash: string;
  blockNumber: number;
  blockHash: string;
  transaction?: string;
  blobHashes: string[];
}

/** Who pays a penalty on L1 for a second signed message of the same kind at the same slot and position. */
export interface Liability {
  producer: boolean;
}

export interface RungVerdict {
  status: string;
  /** Whether it has no fault, and a trusted committee has signed it or L1 shows it. */
  isValid: boolean;
  fault: string | null;
  detail: string;
  /** Null for a status that does not rest on signatures which can be contradicted. */
  liable: Liability | null;
  toConfirm: L1Anchor | null;
}

export interface Verdict {
  rungs: RungVerdict[];
  /** The transaction's hash. */
  transaction: string;
  chainId: number;
  rollup: string;
  /** Commitment of the committee that the proof names. */
  committee: string | null;
  /** Who signed the transaction; null unless the proof is valid and has the transaction's bytes. */
  sender: string | null;
  /** Its receiver, which is null for a creation, its wei as a decimal, and its calldata; null as for `sender`. */
  call: { to: string | null; value: string; input: string } | null;
  /** Whether the transaction or its user operation ran to the end; null unless the proof is valid and has the receipt. */
  succeeded: boolean | null;
  /** Null as for `succeeded`. */
  logs: Log[] | null;
  /** Whether no rung has a fault, and one is valid. */
  isValid: boolean;
  /** The highest valid status below every fault. */
  proven: string | null;
}

/** Why L1 may lack each status that only it can confirm, in their order. */
const onL1 = new Map([
  ['checkpointed', 'L1 does not have this checkpoint, or has removed it'],
  ['proven', 'L1 has no proof of this checkpoint'],
  ['finalized', "in L1's final block, no proof of it has outlasted its challenge period"],
]);
const order = ['stored', 'ordered', 'preconfirmed', 'proposed', 'attested', 'committed', 'locked', 'checkpointed', 'proven', 'finalized'];
const kinds = { Flashblock: 1, ChunkProposal: 2, ChunkCertificate: 6, CheckpointCertificate: 7, FlashblockCertificate: 11, LockCertificate: 12, BatchCertificate: 16, BlsKey: 18, ViewCertificate: 21 } as const;
const stored = 1n;
const ordered = 4n;
const locked = 3n;
const commit = 7n;
const schemes = { ecdsa: 1n, bls: 2n } as const;

/** The EIP-712 types of what is signed; each has a domain of its own. */
const types = {
  Flashblock: 'Flashblock(uint64 slot,uint32 chunk,uint32 index,bytes32 payloadHash)',
  ChunkProposal: 'ChunkProposal(uint64 slot,uint32 index,bytes32 payloadHash)',
  ChunkAttestation: 'ChunkAttestation(uint64 slot,address producer,uint32 index,uint8 kind,bytes32 payloadHash)',
  CheckpointAttestation: 'CheckpointAttestation(uint64 slot,uint8 kind,bytes32 payloadHash)',
  FlashblockAttestation: 'FlashblockAttestation(uint64 slot,address producer,uint32 chunk,uint32 index,bytes32 blockHash)',
  BlsKey: 'BlsKey(bytes publicKey)',
} as const;
const domainType = 'EIP712Domain(string name,string version,uint256 chainId,address verifyingContract,bytes32 salt)';

class Fault extends Error {
  constructor(readonly fault: string, detail: string) {
    super(detail);
  }
}

interface Committee {
  epoch: bigint;
  seed: Uint8Array;
  members: string[];
  quorum: number;
  commitment: string;
}

interface Chunk {
  slot: bigint;
  producer: string;
  index: bigint;
  hash: string;
  block: bigint;
}

/** Checks a proof without state, network or clock. Throws an Error with the reason where the document is no proof. */
export function verify(document: unknown, trust: Trust = {}): Verdict {
  const root = object(document, 'document');
  if (root['format'] !== format) {
    throw new Error(`format is ${JSON.stringify(root['format'])}, and "${format}" is known`);
  }
  const chainId = natural(root['chainId'], 'chainId');
  const rollup = hex(root['rollup'], 'rollup', 20);
  const transaction = hex(root['transaction'], 'transaction', 32);
  const committee = root['committee'] === undefined ? null : committeeOf(object(root['committee'], 'committee'));
  const given = array(root['rungs'], 'rungs', order.length).map((rung) => object(rung, 'rungs'));
  const walk = new Walk(BigInt(chainId), rollup, transaction, committee, trust);
  let highest = -1;
  const rungs = given.map((rung): RungVerdict => {
    const status = typeof rung['status'] === 'string' ? rung['status'] : JSON.stringify(rung['status'] ?? null);
    try {
      const place = order.indexOf(status);
      if (place <= highest) {
        throw new Fault('unknown-rung', place < 0 ? `status "${status}" is not known` : `${status} is not above the rung before it`);
      }
      highest = place;
      if (['stored', 'ordered', 'committed'].includes(status) && given.length > 1) {
        throw new Fault('other-place', `${status} is a proof of its own`);
      }
      if ((trust.chainId !== undefined && trust.chainId !== chainId) || (trust.rollup !== undefined && trust.rollup.toLowerCase() !== rollup)) {
        throw new Fault('other-rollup', `the proof is of chain ${chainId}, rollup ${rollup}`);
      }
      const checked = walk.check(status, rung);
      const needed = [...onL1.keys()].indexOf(status) + 1;
      if (needed > (trust.statusesOnL1 ?? needed)) {
        throw new Fault('not-on-l1', onL1.get(status)!);
      }
      const isValid = needed > 0 ? trust.statusesOnL1 !== undefined : trust.committee !== undefined && committee !== null;
      const isLiable = isValid && ['preconfirmed', 'proposed', 'attested'].includes(status);
      return { status, isValid, fault: null, ...checked, liable: isLiable ? { producer: true } : null };
    } catch (error) {
      return { status, isValid: false, fault: error instanceof Fault ? error.fault : 'malformed', detail: error instanceof Error ? error.message : String(error), liable: null, toConfirm: null };
    }
  });
  const firstBad = rungs.findIndex((rung) => rung.fault !== null);
  const good = firstBad < 0 ? rungs : rungs.slice(0, firstBad);
  const proven = good.filter((rung) => rung.isValid).at(-1)?.status ?? null;
  const isValid = firstBad < 0 && proven !== null;
  // A flashblock's certificate says nothing of the sealed block that has the receipt.
  const isLoose = given.at(-1)?.['status'] === 'attested' && given.at(-1)?.['header'] !== undefined;
  const receipt = isValid && !isLoose ? walk.receipt : null;
  const call = isValid && walk.raw !== null ? callOf(walk.raw) : null;
  return {
    rungs, transaction, chainId, rollup, committee: committee?.commitment ?? null,
    sender: isValid && walk.raw !== null ? senderOf(walk.raw) : null,
    call, succeeded: receipt && receipt.succeeded && !isFailedBundle(receipt.logs, call?.to),
    logs: receipt?.logs ?? null, isValid, proven,
  };
}

/** Checks a proof on L1. Also throws if the JSON-RPC at `url` does not answer, or a public L1 lacks `trust.rollup`. */
export async function verifyOnL1(
  document: unknown, url: string, trust: Trust = {}, signal?: AbortSignal,
): Promise<Verdict> {
  const { rollup, committee, rungs } = verify(document);
  if (trust.rollup === undefined && trust.committee === undefined && await isPublic(url)) {
    throw new Error('anybody can deploy a rollup on a public L1: name the one that you mean with --rollup');
  }
  const epoch = committee === null ? 0 : (document as { committee: { epoch: number } }).committee.epoch;
  const anchor = rungs.find((rung) => rung.status === 'checkpointed')?.toConfirm ?? null;
  const read = await readL1(url, rollup, epoch, anchor, signal);
  // A given committee that differs from the proof's stays, and so fails it.
  const named = trust.committee?.toLowerCase() ?? committee;
  return verify(document, { ...trust, ...read, ...(named === null || named === committee ? {} : { committee: named }) });
}

/** What a quorum has signed of a block. */
export interface SignedBlock {
  number: bigint;
  hash: string;
  stateRoot: string;
  /** In Unix seconds. */
  timestamp: bigint;
}

/** Checks what `/api/v1/tips/proof` gives. Throws unless a quorum of the trusted committee has attested the block. */
export function verifyBlock(document: unknown, trust: Required<Pick<Trust, 'rollup' | 'committee' | 'slotsPerEpoch'>>) {
  const root = object(document, 'document');
  const committee = committeeOf(object(root['committee'], 'committee'));
  const chainId = BigInt(natural(root['chainId'], 'chainId'));
  return new Walk(chainId, trust.rollup.toLowerCase(), '', committee, trust).block(root);
}

/** One proof on its way up the ladder. */
class Walk {
  /** The transaction as it was signed; null where only its hash is shown. */
  raw: Uint8Array | null = null;
  receipt: { succeeded: boolean; logs: Log[] } | null = null;
  #flashblock: { slot: bigint; producer: string; chunk: bigint; block: bigint } | null = null;
  #chunk: Chunk | null = null;
  #checkpoint: string | null = null;
  #landed: L1Anchor | null = null;
  #proven: L1Anchor | null = null;

  constructor(
    private readonly chainId: bigint, private readonly rollup: string, private readonly transaction: string, private readonly committee: Committee | null, private readonly trust: Trust,
  ) {}

  check(status: string, rung: Record<string, unknown>): { detail: string; toConfirm: L1Anchor | null } {
    switch (status) {
      case 'stored': return { detail: this.#stored(rung), toConfirm: null };
      case 'ordered': return { detail: this.#ordered(rung), toConfirm: null };
      case 'preconfirmed': return { detail: this.#preconfirmed(rung), toConfirm: null };
      case 'proposed': return { detail: this.#proposed(rung), toConfirm: null };
      case 'committed': return { detail: this.#committed(rung), toConfirm: null };
      case 'locked': return { detail: this.#locked(rung), toConfirm: null };
      case 'attested': return { detail: rung['header'] === undefined ? this.#attested(rung) : this.#attestedFlashblock(rung), toConfirm: null };
      case 'checkpointed': return this.#checkpointed(rung);
      default: return this.#anchored(status, rung);
    }
  }

  /** The block of a chunk that a quorum has attested. */
  block(document: Record<string, unknown>): SignedBlock {
    const { chunk, field, header } = this.#chunkIn(document);
    this.#chunk = chunk;
    this.#attested(document);
    const [hash, stateRoot] = [toHex(keccak_256(field[5]!.raw)), toHex(bytes(header[3], 32))];
    return { number: chunk.block, hash, stateRoot, timestamp: number(header[11]) };
  }

  /** A quorum has a batch with the transaction on disk. That says nothing of whether it is valid. */
  #stored(rung: Record<string, unknown>): string {
    const certificate = this.#message(rung['certificate'], 'certificate', kinds.BatchCertificate, 4, 5);
    const hash = this.#batch(rung, certificate[0]!);
    const [, round, producer] = fields(certificate[0], 7);
    return `${this.#batchQuorum(rung, certificate, number(round), stored)} stored batch ${hash} of ${address(producer)}`;
  }

  #ordered(rung: Record<string, unknown>): string {
    const hash = this.#batch(rung, this.#message(rung['certificate'], 'certificate', kinds.BatchCertificate, 4, 5)[0]!);
    const list = this.#message(rung['list'], 'list', kinds.BatchCertificate, 5);
    const field = fields(list[0], 7);
    const [isList, height, batchesHash] = fields(list[4], 4);
    const batches = array(rung['batches'], 'batches', 256).map((item) => hex(item, 'batches', 32));
    if (toHex(keccak_256(list[4]!.raw)) !== toHex(bytes(field[6], 32)) || number(isList) !== 1n
      || !batches.includes(hash) || toHex(keccak_256(concatBytes(...batches.map(fromHex)))) !== toHex(bytes(batchesHash, 32))) {
      throw new Fault('transaction-missing', 'the list does not hold the batch');
    }
    const words = this.#batchQuorum(rung, list, number(height), ordered);
    return `${words} accepted list ${number(height)} of slot ${number(field[0])}, with batch ${hash}`;
  }

  /** The hash of a batch that holds the transaction. */
  #batch(rung: Record<string, unknown>, header: Item): string {
    const transactions = array(rung['transactions'], 'transactions', 4096).map((item) => hex(item, 'transactions', 32));
    if (!transactions.includes(this.transaction) || toHex(keccak_256(concatBytes(...transactions.map(fromHex)))) !== toHex(bytes(fields(header, 7)[5], 32))) {
      throw new Fault('transaction-missing', 'the batch does not hold the transaction');
    }
    return toHex(keccak_256(header.raw));
  }

  /** Checks the signatures on a batch or a list, and says who gave them. */
  #batchQuorum(rung: Record<string, unknown>, certificate: readonly Item[], index: bigint, kind: bigint): string {
    const [header, scheme, bitmap, combined] = certificate;
    const field = fields(header, 7);
    const slot = number(field[0]);
    const { signers, words } = this.#signers(bytes(bitmap), slot);
    const digest = this.#digest('ChunkAttestation', [word(slot), word(BigInt(address(field[2]))), word(index), word(kind), keccak_256(header!.raw)]);
    const signatures = bytes(combined);
    const isSigned = number(scheme) === schemes.bls
      ? verifyBls('SIG', signatures, digest, this.#blsKeys(rung, signers))
      : number(scheme) === schemes.ecdsa && signatures.length === 65 * signers.length && signers.every((signer, i) => recover(digest, signatures.subarray(65 * i, 65 * (i + 1))) === signer);
    if (!isSigned) {
      throw new Fault('no-quorum', 'the signatures are not those of the members in the bitmap');
    }
    return words;
  }

  /** The signers' keys for aggregates: each signed by its validator, and with the proof that its secret is known. */
  #blsKeys(rung: Record<string, unknown>, signers: string[]): Uint8Array[] {
    const given = array(rung['keys'], 'keys', 1024).map((key) => this.#message(key, 'keys', kinds.BlsKey, 4));
    return signers.map((signer) => {
      const [, key, possession, signature] = given.find(([validator]) => address(validator) === signer) ?? [];
      if (key === undefined || recover(this.#digest('BlsKey', [keccak_256(bytes(key, 48))]), bytes(signature, 65)) !== signer || !verifyBls('POP', bytes(possession), bytes(key), [bytes(key)])) {
        throw new Fault('no-quorum', `the BLS key of ${signer} is missing or not its own`);
      }
      return bytes(key);
    });
  }

  #preconfirmed(rung: Record<string, unknown>): string {
    const [payload, signature] = this.#message(rung['flashblock'], 'flashblock', kinds.Flashblock, 2);
    const field = fields(payload, 11);
    const [slot, producer, chunk, index, block] = [number(field[0]), address(field[1]), number(field[2]), number(field[3]), number(field[5])];
    this.#producer('Flashblock', [word(slot), word(chunk), word(index), keccak_256(payload!.raw)], bytes(signature, 65), producer, slot);
    const transactions = fields(fields(field[10], 9)[5]).map((item) => bytes(item));
    this.raw = transactions.find((raw) => toHex(keccak_256(raw)) === this.transaction) ?? null;
    if (this.raw === null) {
      throw new Fault('transaction-missing', 'the flashblock does not hold the transaction');
    }
    this.#flashblock = { slot, producer, chunk, block };
    return `${producer} signed flashblock ${index} of chunk ${chunk} in slot ${slot}, block ${block}, with the transaction`;
  }

  #chunkIn(rung: Record<string, unknown>) {
    const [payload, signature] = this.#message(rung['chunk'], 'chunk', kinds.ChunkProposal, 2, 3);
    const field = fields(payload, 7);
    const header = fields(field[5]);
    const chunk: Chunk = { slot: number(field[0]), producer: address(field[1]), index: number(field[2]), hash: toHex(keccak_256(payload!.raw)), block: number(header[8]) };
    return { chunk, field, header, signature };
  }

  #proposed(rung: Record<string, unknown>, isSigned = true): string {
    const { chunk, field, header, signature } = this.#chunkIn(rung);
    if (isSigned) {
      const values = [word(chunk.slot), word(chunk.index), fromHex(chunk.hash)];
      this.#producer('ChunkProposal', values, bytes(signature, 65), chunk.producer, chunk.slot);
    }
    const place = natural(rung['transactionIndex'], 'transactionIndex');
    const held = fields(field[6])[place];
    if (held === undefined || toHex(bytes(held, 32)) !== this.transaction) {
      throw new Fault('transaction-missing', `the chunk does not hold the transaction at place ${place}`);
    }
    if (this.#flashblock !== null && (this.#flashblock.slot !== chunk.slot || this.#flashblock.chunk !== chunk.index || this.#flashblock.block !== chunk.block)) {
      throw new Fault('other-place', 'the flashblock is of another chunk');
    }
    const receipt = byteString(rung['receipt'], 'receipt');
    const nodes = array(rung['receiptNodes'], 'receiptNodes', 64).map((node) => byteString(node, 'receiptNodes'));
    let outcome = '';
    if (receipt.length > 0 || nodes.length > 0) {
      const value = follow(bytes(header[5], 32), integer(BigInt(place)), nodes);
      if (!value?.length || toHex(value) !== toHex(receipt)) {
        throw new Fault('receipt-not-proven', "the receipt is not the one that the block's receipts root commits to");
      }
      this.receipt = receiptOf(receipt);
      outcome = this.receipt.succeeded && !isFailedBundle(this.receipt.logs) ? ', where it succeeded' : ', where it failed';
    }
    this.#chunk = chunk;
    return `${chunk.producer} signed chunk ${chunk.index} of slot ${chunk.slot}, block ${chunk.block}, with the transaction at place ${place}${outcome}`;
  }

  #attested(rung: Record<string, unknown>): string {
    const chunk = this.#footing();
    const [position, signers] = this.#message(rung['certificate'], 'certificate', kinds.ChunkCertificate, 2);
    const field = fields(position, 5);
    const [slot, producer, index, kind, hash] = [number(field[0]), address(field[1]), number(field[2]), number(field[3]), bytes(field[4], 32)];
    if (slot !== chunk.slot || producer !== chunk.producer || index !== chunk.index || toHex(hash) !== chunk.hash) {
      throw new Fault('other-place', 'the certificate is of another chunk');
    }
    if (kind === stored) {
      throw new Fault('no-quorum', 'the signatures say that the chunk is stored, not that it was executed');
    }
    return `${this.#quorum('ChunkAttestation', [word(slot), word(BigInt(producer)), word(index), word(kind), hash], signers, slot)} signed the chunk`;
  }

  /** A quorum signed the chunk while it was built: the header of the block as if it ended with a flashblock. */
  #attestedFlashblock(rung: Record<string, unknown>): string {
    const [position, signers] = this.#message(rung['certificate'], 'certificate', kinds.FlashblockCertificate, 2);
    const field = fields(position, 5);
    const [slot, producer, chunk, index, hash] = [number(field[0]), address(field[1]), number(field[2]), number(field[3]), bytes(field[4], 32)];
    const encoded = byteString(rung['header'], 'header');
    const header = fields(decode(encoded));
    const block = number(header[8]);
    const isElsewhere = (known: { slot: bigint; producer: string; block: bigint } | null, place: bigint | undefined) =>
      known !== null && (known.slot !== slot || known.producer !== producer || place !== chunk || known.block !== block);
    if (toHex(keccak_256(encoded)) !== toHex(hash) || isElsewhere(this.#flashblock, this.#flashblock?.chunk) || isElsewhere(this.#chunk, this.#chunk?.index)) {
      throw new Fault('other-place', 'the certificate is of another block');
    }
    const place = natural(rung['transactionIndex'], 'transactionIndex');
    const nodes = array(rung['transactionNodes'], 'transactionNodes', 64).map((node) => byteString(node, 'transactionNodes'));
    const value = follow(bytes(header[4], 32), integer(BigInt(place)), nodes);
    if (!value?.length || toHex(keccak_256(value)) !== this.transaction) {
      throw new Fault('transaction-missing', `the block does not hold the transaction at place ${place}`);
    }
    this.raw = value;
    const signed = this.#quorum('FlashblockAttestation', [word(slot), word(BigInt(producer)), word(chunk), word(index), hash], signers, slot);
    return `${signed} signed the chunk up to flashblock ${index}`;
  }

  #checkpointed(rung: Record<string, unknown>): { detail: string; toConfirm: L1Anchor } {
    // Blobs do not carry the producer's signature, so a proof from L1 starts here and brings its chunk.
    if (rung['chunk'] !== undefined) {
      if (this.committee !== null || this.#flashblock !== null || this.#chunk !== null) {
        throw new Fault('wrong-signature', 'an unsigned chunk comes without a committee or a lower rung');
      }
      this.#proposed(rung, false);
    }
    const encoded = byteString(rung['header'], 'header');
    const hash = toHex(keccak_256(encoded));
    const anchor = anchorOf(rung);
    const { slot, count, index } = this.#place(decode(encoded), rung);
    if (anchor.payloadHash !== hash) {
      throw new Fault('other-place', 'L1 has another checkpoint');
    }
    let signed = '';
    if (rung['certificate'] !== undefined) {
      const [position, signers] = this.#message(rung['certificate'], 'certificate', kinds.CheckpointCertificate, 2);
      const part = fields(position, 3);
      const kind = number(part[1]);
      if (number(part[0]) !== slot || toHex(bytes(part[2], 32)) !== hash) {
        throw new Fault('other-place', 'the certificate is of another checkpoint');
      }
      if (kind === stored) {
        throw new Fault('no-quorum', 'the signatures say that the checkpoint is stored, not that it was executed');
      }
      signed = `, which ${this.#quorum('CheckpointAttestation', [word(slot), word(kind), fromHex(hash)], signers, slot)} signed`;
    }
    this.#checkpoint = hash;
    this.#landed = anchor;
    return { detail: `the chunk is number ${index} of ${count} in checkpoint ${anchor.checkpoint}, hash ${hash}${signed}`, toConfirm: anchor };
  }

  /** The place of the chunk in a checkpoint, to whose header it must belong. */
  #place(header: Item, rung: Record<string, unknown>): { slot: bigint; count: bigint; index: bigint } {
    const chunk = this.#footing();
    const field = fields(header, 12);
    const [slot, firstBlock, count] = [number(field[0]), number(field[2]), number(field[3])];
    if (slot !== chunk.slot || firstBlock + chunk.index !== chunk.block) {
      throw new Fault('other-place', 'the checkpoint is of other blocks');
    }
    const chunks = array(rung['chunks'], 'chunks', 65_536).map((item) => hex(item, 'chunks', 32));
    if (BigInt(chunks.length) !== count || toHex(keccak_256(concatBytes(...chunks.map(fromHex)))) !== toHex(bytes(field[4], 32)) || chunks[Number(chunk.index)] !== chunk.hash) {
      throw new Fault('not-committed', "the checkpoint's header does not commit to the chunk");
    }
    return { slot, count, index: chunk.index };
  }

  /** A quorum committed a proposal whose chain has the chunk. The headers stand for it, not its producer. */
  #committed(rung: Record<string, unknown>): string {
    const [isCommit, proposal, signers] = this.#message(rung['certificate'], 'certificate', kinds.ViewCertificate, 3);
    const field = fields(proposal, 6);
    const [slot, index, newest] = [number(field[0]), number(field[1]), fields(field[4]).at(-1)];
    const headers = array(rung['headers'], 'headers', 1024).map((header) => decode(byteString(header, 'headers')));
    const head = newest === undefined ? bytes(field[3], 32) : keccak_256(newest.raw);
    const wanted = [head, ...headers.map((header) => bytes(fields(header, 12)[1], 32))];
    if (headers.length === 0 || headers.some((header, i) => toHex(keccak_256(header.raw)) !== toHex(wanted[i]!))) {
      throw new Fault('other-place', 'the headers do not lead down from the proposal');
    }
    this.#proposed(rung, false);
    this.#place(headers.at(-1)!, rung);
    if (this.committee === null) {
      throw new Fault('no-committee', 'the committee is not shown');
    }
    if (number(isCommit) !== 1n) {
      throw new Fault('no-quorum', 'the signatures are votes, not commits');
    }
    const proposer = BigInt(proposerAt(this.committee, slot));
    const values = [word(slot), word(proposer), word(index), word(commit), keccak_256(proposal!.raw)];
    const signed = this.#quorum('ChunkAttestation', values, signers, slot);
    return `${signed} committed view ${index} of slot ${slot}, with the transaction in block ${this.#footing().block}`;
  }

  /** A quorum voted to put the checkpoint on L1, whoever publishes it. */
  #locked(rung: Record<string, unknown>): string {
    const [header, signers] = this.#message(rung['certificate'], 'certificate', kinds.LockCertificate, 2);
    const { slot, count, index } = this.#place(header!, rung);
    const hash = keccak_256(header!.raw);
    return `${this.#quorum('CheckpointAttestation', [word(slot), word(locked), hash], signers, slot)} locked the checkpoint ${toHex(hash)}, of which the chunk is number ${index} of ${count}`;
  }

  #anchored(status: string, rung: Record<string, unknown>): { detail: string; toConfirm: L1Anchor } {
    const anchor = anchorOf(rung);
    const below = status === 'finalized' ? this.#proven ?? this.#landed : this.#landed;
    if (this.#checkpoint === null || below === null) {
      throw new Fault('no-footing', 'the checkpoint is not shown');
    }
    if (anchor.checkpoint < below.checkpoint || anchor.blockNumber < below.blockNumber || (anchor.checkpoint === below.checkpoint && anchor.payloadHash !== this.#checkpoint)) {
      throw new Fault('other-place', 'the L1 block is older than the checkpoint, or of another one');
    }
    this.#proven = anchor;
    const detail = status === 'proven'
      ? `the contract has accepted a proof of checkpoint ${below.checkpoint}`
      : 'L1 is final, and no veto can take that proof back';
    return { detail, toConfirm: anchor };
  }

  #footing(): Chunk {
    if (this.#chunk === null) {
      throw new Fault('no-footing', 'the chunk is not shown');
    }
    return this.#chunk;
  }

  /** The parts of a message after kind, version and rollup. */
  #message(encoded: unknown, key: string, kind: number, ...counts: number[]): Item[] {
    const list = fields(decode(byteString(encoded, key)), ...counts.map((count) => count + 3));
    const context = fields(list[2], 2);
    if (number(list[0]) !== BigInt(kind) || number(list[1]) !== 1n) {
      throw new Error(`${key}: not a message of this kind`);
    }
    if (number(context[0]) !== this.chainId || address(context[1]) !== this.rollup) {
      throw new Fault('other-rollup', 'the message is of another rollup');
    }
    return list.slice(3);
  }

  #digest(type: keyof typeof types, values: Uint8Array[]): Uint8Array {
    const domain = keccak_256(concatBytes(...[domainType, 'Preconf Cloud', '1'].map(hashText), word(this.chainId), word(BigInt(this.rollup)), hashText(type)));
    return keccak_256(concatBytes(Uint8Array.of(0x19, 0x01), domain, keccak_256(concatBytes(hashText(types[type]), ...values))));
  }

  #producer(type: keyof typeof types, values: Uint8Array[], signature: Uint8Array, producer: string, slot: bigint): void {
    if (recover(this.#digest(type, values), signature) !== producer) {
      throw new Fault('wrong-signature', `the signature is not that of the producer ${producer}`);
    }
    if (this.committee !== null) {
      this.#trusted(this.committee, slot);
      const proposer = proposerAt(this.committee, slot);
      if (proposer !== producer) {
        throw new Fault('not-the-proposer', `the proposer of slot ${slot} was ${proposer}, not ${producer}`);
      }
    }
  }

  #trusted(committee: Committee, slot: bigint): void {
    if (this.trust.committee !== undefined && this.trust.committee.toLowerCase() !== committee.commitment) {
      throw new Fault('other-committee', `the committee of the proof, ${committee.commitment}, is not the trusted one, ${this.trust.committee}`);
    }
    if (this.trust.slotsPerEpoch !== undefined && slot / BigInt(this.trust.slotsPerEpoch) !== committee.epoch) {
      throw new Fault('other-committee', `slot ${slot} is not of epoch ${committee.epoch}`);
    }
  }

  #quorum(type: keyof typeof types, values: Uint8Array[], set: Item | undefined, slot: bigint): string {
    const [scheme, bitmap, list] = fields(set, 3);
    const signatures = fields(list);
    if (number(scheme) !== schemes.ecdsa) {
      throw new Error('certificate: unknown signature scheme');
    }
    const { signers, words } = this.#signers(bytes(bitmap), slot);
    const digest = this.#digest(type, values);
    if (signatures.length !== signers.length) {
      throw new Fault('no-quorum', `${signers.length} members are named, and there are ${signatures.length} signatures`);
    }
    const wrong = signers.find((signer, i) => recover(digest, bytes(signatures[i], 65)) !== signer);
    if (wrong !== undefined) {
      throw new Fault('no-quorum', `the signature of member ${wrong} is not its own`);
    }
    return words;
  }

  /** The members that a bitmap names, where they are a quorum of the slot's committee. */
  #signers(bits: Uint8Array, slot: bigint): { signers: string[]; words: string } {
    const { committee } = this;
    if (committee === null) {
      throw new Fault('no-committee', 'the committee is not shown');
    }
    this.#trusted(committee, slot);
    if (bits.at(-1) === 0) {
      throw new Error('certificate: a bitmap that is too long');
    }
    const signers: string[] = [];
    for (let position = 0; position < bits.length * 8; position++) {
      if ((bits[position >> 3]! & (1 << (position & 7))) === 0) {
        continue;
      }
      const member = committee.members[position];
      if (member === undefined) {
        throw new Fault('no-quorum', `the committee has no member ${position}`);
      }
      signers.push(member);
    }
    if (signers.length < committee.quorum) {
      throw new Fault('no-quorum', `${signers.length} signed, the quorum is ${committee.quorum}`);
    }
    return { signers, words: `${signers.length} of ${committee.members.length} members of the committee (quorum ${committee.quorum})` };
  }
}

/** Whether all keys signed a message together, or one proves that its secret is known; as in Ethereum's consensus layer. */
function verifyBls(purpose: 'SIG' | 'POP', signature: Uint8Array, message: Uint8Array, keys: Uint8Array[]): boolean {
  try {
    const bls = bls12_381.longSignatures;
    const point = bls.hash(message, `BLS_${purpose}_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_`);
    return bls.verify(signature, point, bls.aggregatePublicKeys(keys));
  } catch {
    return false;
  }
}

/** A deposit's receipt has two more fields. */
function receiptOf(encoded: Uint8Array): { succeeded: boolean; logs: Log[] } {
  const [status, , , list] = fields(decode(encoded[0]! < 0x80 ? encoded.subarray(1) : encoded), 4, 5, 6);
  const logs = fields(list).map((log) => {
    const [emitter, topics, data] = fields(log, 3);
    return { address: address(emitter), topics: fields(topics).map((one) => toHex(bytes(one, 32))), data: toHex(bytes(data)) };
  });
  return { succeeded: number(status) === 1n, logs };
}

/** Null for bytes that are no transaction, which a faulty producer can sign. */
function senderOf(raw: Uint8Array): string | null {
  try {
    const type = raw.subarray(0, raw[0]! < 0x80 ? 1 : 0);
    const field = fields(decode(raw.subarray(type.length)));
    if (type[0] === 0x7e) {
      return address(field[1]);
    }
    const [v, r, s] = field.slice(-3).map((item) => BigInt(`0x0${bytesToHex(bytes(item))}`)) as [bigint, bigint, bigint];
    // EIP-155 folds the chain id into v, and signs it with two empty fields.
    const isFolded = type.length === 0 && v >= 35n;
    const tail = isFolded ? [integer((v - 35n) / 2n), integer(0n), integer(0n)] : [];
    const digest = keccak_256(concatBytes(type, encodeList([...field.slice(0, -3).map((item) => item.raw), ...tail])));
    const parity = type.length > 0 ? v : (v + 1n) % 2n;
    return recover(digest, concatBytes(word(r), word(s), Uint8Array.of(27 + Number(parity))));
  } catch {
    return null;
  }
}

/** Null as for the sender. */
function callOf(raw: Uint8Array): Verdict['call'] {
  try {
    const type = raw[0]! < 0x80 ? raw[0]! : 0;
    const field = fields(decode(raw.subarray(type === 0 ? 0 : 1)));
    const first = type === 0 ? 3 : type === 1 ? 4 : 5;
    const places = type === 0x7e ? [2, 4, 7] : [first, first + 1, first + 2];
    const [to, value, input] = places.map((place) => toHex(bytes(field[place]))) as [string, string, string];
    return { to: to === '0x' ? null : to, value: `${BigInt(value === '0x' ? 0 : value)}`, input };
  } catch {
    return null;
  }
}

function committeeOf(element: Record<string, unknown>): Committee {
  const members = array(element['members'], 'members', 1024).map((member) => hex(member, 'members', 20));
  if (members.length === 0 || new Set(members).size !== members.length) {
    throw new Error('members: empty, or one twice');
  }
  const seed = fromHex(hex(element['seed'], 'seed', 32));
  let level = members.map((member) => word(BigInt(member)));
  while (level.length & (level.length - 1)) {
    level.push(new Uint8Array(32));
  }
  while (level.length > 1) {
    level = level.filter((_, index) => index % 2 === 0).map((left, index) => keccak_256(concatBytes(left, level[index * 2 + 1]!)));
  }
  const commitment = toHex(keccak_256(concatBytes(seed, word(BigInt(members.length)), level[0]!)));
  return { epoch: BigInt(natural(element['epoch'], 'epoch')), seed, members, quorum: Math.floor((2 * members.length) / 3) + 1, commitment };
}

function proposerAt(committee: Committee, slot: bigint): string {
  const draw = keccak_256(concatBytes(word(committee.epoch), word(slot), committee.seed));
  return committee.members[Number(BigInt(toHex(draw)) % BigInt(committee.members.length))]!;
}

function recover(digest: Uint8Array, signature: Uint8Array): string | null {
  const parity = signature[64]! - 27;
  if (parity !== 0 && parity !== 1) {
    return null;
  }
  try {
    const parsed = secp256k1.Signature.fromBytes(signature.subarray(0, 64), 'compact');
    if (parsed.hasHighS()) {
      return null;
    }
    return toHex(keccak_256(parsed.addRecoveryBit(parity).recoverPublicKey(digest).toBytes(false).subarray(1)).subarray(12));
  } catch {
    return null;
  }
}

function anchorOf(rung: Record<string, unknown>): L1Anchor {
  const anchor = object(rung['l1'], 'l1');
  return {
    checkpoint: natural(anchor['checkpoint'], 'checkpoint'), payloadHash: hex(anchor['payloadHash'], 'payloadHash', 32), blockNumber: natural(anchor['blockNumber'], 'blockNumber'),
    blockHash: hex(anchor['blockHash'], 'blockHash', 32), ...(anchor['transaction'] === undefined ? {} : { transaction: hex(anchor['transaction'], 'transaction', 32) }),
    blobHashes: array(anchor['blobHashes'], 'blobHashes', 64).map((blob) => hex(blob, 'blobHashes', 32)),
  };
}

function object(value: unknown, key: string): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new Error(`${key}: an object is expected`);
  }
  return value as Record<string, unknown>;
}

function array(value: unknown, key: string, most: number): unknown[] {
  if (!Array.isArray(value) || value.length > most) {
    throw new Error(`${key}: an array of at most ${most} items is expected`);
  }
  return value;
}

function natural(value: unknown, key: string): number {
  if (!Number.isSafeInteger(value) || (value as number) < 0) {
    throw new Error(`${key}: a number from 0 to 2^53 - 1 is expected`);
  }
  return value as number;
}

function hex(value: unknown, key: string, length: number): string {
  if (typeof value !== 'string' || !new RegExp(`^0x[0-9a-fA-F]{${length * 2}}$`).test(value)) {
    throw new Error(`${key}: ${length} bytes in hex are expected`);
  }
  return value.toLowerCase();
}

function byteString(value: unknown, key: string): Uint8Array {
  if (typeof value !== 'string' || !/^0x([0-9a-fA-F]{2})*$/.test(value)) {
    throw new Error(`${key}: bytes in hex are expected`);
  }
  return fromHex(value);
}

function address(item: Item | undefined): string {
  return toHex(bytes(item, 20));
}

function word(value: bigint): Uint8Array {
  return hexToBytes(value.toString(16).padStart(64, '0'));
}

function hashText(text: string): Uint8Array {
  return keccak_256(utf8ToBytes(text));
}

function toHex(value: Uint8Array): string {
  return `0x${bytesToHex(value)}`;
}

function fromHex(value: string): Uint8Array {
  return hexToBytes(value.slice(2));
}
