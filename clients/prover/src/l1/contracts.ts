import { Interface } from 'ethers/abi';
import { quantity, type Hex } from '../base/bytes.js';
import type { Endpoints, Log } from './endpoints.js';

/** What the prover uses of the rollup and of its verifier. */
export const abi = new Interface([
  'event CheckpointProposed(uint256 indexed number, bytes32 indexed payloadHash, bytes32 blobsHash, uint64 slot,'
    + ' uint64 depositCount)',
  'event CheckpointInvalidated(uint256 indexed number, bytes32 indexed payloadHash, uint8 fault, address proposer)',
  'event ChainPruned(uint256 provenNumber, uint256 pendingNumber)',
  'event EpochProven(uint256 indexed from, uint256 indexed to, bytes32 payloadHash)',
  'event CommitteeDrawn(uint256 indexed epoch, bytes32 seed, bytes32 commitment, address[] members)',
  'event DepositQueued(uint256 indexed index, address indexed sender, address indexed to, uint256 value,'
    + ' uint64 gasLimit, bytes data, bytes32 inHash)',
  'event BlobsPosted(bytes32 indexed blobsHash)',
  'event BlobsNamed(bytes32 indexed blobsHash, bytes versionedHashes)',
  'event CheckpointMended(uint256 indexed number, bytes own, bytes ahead)',
  'event GenesisPublished(bytes32 indexed fileHash, bytes packed)',
  'event ProofVetoed(address indexed verifier, uint256 indexed from)',
  'function VERSION() view returns (uint256)',
  'function genesisHash() view returns (bytes32)',
  'function genesisFile() view returns (bytes32, uint256, uint256)',
  'function tips() view returns (uint256, uint256, uint256, uint256, bool)',
  'function checkpointHash(uint256) view returns (bytes32)',
  'function depositCount() view returns (uint256)',
  'function forks() view returns ((bytes32, uint64)[])',
  'function exitTime() view returns (uint256)',
  'function term(uint8) view returns (uint256)',
  'function verifier() view returns (address)',
  'function standby() view returns (address, bool, bool)',
  'function proofOf(uint256) view returns (uint256, (uint40, uint64, bytes32, bytes32), bool)',
  'function vetoes() view returns (address[], uint256[], uint256[])',
  'function revocations() view returns ((uint40, uint64, uint64)[])',
  'function vetoAt(uint256, bytes32)',
  'function liftVetoAt(bytes32)',
  'function ended() view returns (bool, uint256)',
  'function judgeProof(uint256, bool, bytes)',
  'function confirmProof(uint256, bytes)',
  'function proposeWith(bytes32, bytes32, bytes32, bytes, bytes[],'
    + ' (address[], uint256, bytes, bytes, (bytes32, bytes32, uint64, uint64)[]))',

  'event StatementApproved(bytes32 indexed statement, address indexed prover)',
  'function allProvers() view returns (address[])',
  'function approvals(bytes32) view returns (uint256)',
  'function verify(bytes32, bytes) view returns (bool)',
  'function isBlocking(bytes32, bytes) view returns (bool)',
  'function isUnanimous(bytes32, bytes) view returns (bool)',
  'function approve(bytes32)',
]);

interface Views {
  VERSION: [bigint];
  genesisHash: [Hex];
  genesisFile: [fileHash: Hex, publishedIn: bigint, createdIn: bigint];
  tips: [pending: bigint, slot: bigint, deposits: bigint, proven: bigint, isPruneDue: boolean];
  checkpointHash: [Hex];
  depositCount: [bigint];
  forks: [[name: Hex, time: bigint][]];
  exitTime: [bigint];
  term: [bigint];
  verifier: [Hex];
  standby: [provers: Hex, isDue: boolean, isTakenOver: boolean];
  proofOf: [from: bigint, proof: [to: bigint, payableAt: bigint, entry: Hex, statement: Hex], isVetoed: boolean];
  vetoes: [provers: Hex[], numbers: bigint[], times: bigint[]];
  revocations: [[kept: bigint, block: bigint, time: bigint][]];
  ended: [isEnded: boolean, lastUnheld: bigint];
  allProvers: [Hex[]];
  verify: [boolean];
  isBlocking: [boolean];
  approvals: [bigint];
  isUnanimous: [boolean];
}

interface Events {
  CheckpointProposed: [number: bigint, payloadHash: Hex, blobsHash: Hex, slot: bigint, depositCount: bigint];
  CheckpointInvalidated: [number: bigint];
  ChainPruned: [proven: bigint];
  EpochProven: [from: bigint, to: bigint, payloadHash: Hex];
  CommitteeDrawn: [epoch: bigint, seed: Hex, commitment: Hex, members: Hex[]];
  DepositQueued: [index: bigint, sender: Hex, to: Hex, value: bigint, gasLimit: bigint, data: Hex, inHash: Hex];
  BlobsPosted: [blobsHash: Hex];
  BlobsNamed: [blobsHash: Hex, versionedHashes: Hex];
  CheckpointMended: [number: bigint, own: Hex, ahead: Hex];
  GenesisPublished: [fileHash: Hex, packed: Hex];
  ProofVetoed: [prover: Hex, from: bigint];
  StatementApproved: [statement: Hex, prover: Hex];
}

/** Where an event is on L1. */
export interface Origin {
  block: number;
  blockHash: Hex;
  logIndex: number;
  transaction: Hex;
}

export type Event = { [Name in keyof Events]: { name: Name; args: Events[Name]; origin: Origin } }[keyof Events];

/** The place of `ChallengePeriod` in Term.sol. */
export const challengePeriodTerm = 9;

const eventNames = new Map<Hex | undefined, string>();
abi.forEachEvent(({ topicHash, name }) => eventNames.set(topicHash, name));

export const topicOf = (name: keyof Events): Hex => abi.getEvent(name)!.topicHash;

/** It commits to all of L1's history up to the event. */
export const idOf = ({ blockHash, logIndex }: Origin): string => `${blockHash}/${logIndex}`;

/** Plain arrays, with addresses in lower case. */
function plain(value: unknown): unknown {
  return Array.isArray(value) ? Array.from(value, plain) : typeof value === 'string' ? value.toLowerCase() : value;
}

/** The events that the prover knows. */
export function eventsOf(logs: Log[]): Event[] {
  return logs.flatMap(({ topics, data, blockNumber, blockHash, logIndex, transactionHash }) => {
    const name = eventNames.get(topics[0]);
    const origin = { block: Number(blockNumber), blockHash, logIndex: Number(logIndex), transaction: transactionHash };
    return name === undefined ? [] : [{ name, args: plain(abi.decodeEventLog(name, data, topics)), origin } as Event];
  });
}

/** A contract at one block. */
export class Contract {
  constructor(private readonly l1: Endpoints, readonly address: Hex, private readonly block: number) {}

  async read<Name extends keyof Views>(name: Name, ...args: unknown[]): Promise<Views[Name]> {
    const call = { to: this.address, data: abi.encodeFunctionData(name, args) };
    const result = await this.l1.call<Hex>('eth_call', call, quantity(this.block));
    return plain(abi.decodeFunctionResult(name, result)) as Views[Name];
  }
}
