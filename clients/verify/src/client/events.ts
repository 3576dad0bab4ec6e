import type { Abi, Address, Client, ContractEventArgs, ContractEventName, Log } from 'viem';
import { getBlock, getContractEvents, type GetContractEventsReturnType } from 'viem/actions';
import type { Gateway } from './gateway.js';
import { includes, known } from './status.js';
import type { Hash, Status } from './types.js';

type BlockStatus = Exclude<Status, 'pending' | 'stored' | 'ordered'>;
type Tips = Partial<Record<BlockStatus, Tip>> & Record<'proposed' | 'locked' | 'finalized', Tip>;
type Events<abi extends Abi, name extends ContractEventName<abi> | undefined> =
  GetContractEventsReturnType<abi, name, true>;

interface Tip {
  number: number;
  hash: Hash;
}

export interface WatchEventsParameters<abi extends Abi, name extends ContractEventName<abi> | undefined> {
  abi: abi;
  address?: Address | Address[];
  eventName?: name;
  args?: ContractEventArgs<abi, name extends ContractEventName<abi> ? name : ContractEventName<abi>>;
  /** An event is reported once its block has this status. By default `preconfirmed`. */
  status?: BlockStatus;
  /** No block below it is ever reported. By default it is the first block that lacks the status at the start. */
  fromBlock?: bigint;
  /** The `blockHash` of an event is zero if its block was not sealed yet. */
  onLogs: (logs: Events<abi, name>) => void;
  /** Gets reported events that have lost the status, newest first. One that comes back is reported again. */
  onRemoved: (logs: Events<abi, name>) => void;
  /** Told of each read that fails. The watch goes on, and misses nothing. */
  onError?: (error: Error) => void;
}

/** The most blocks in one request. Each refusal halves it, since the gateway also limits the logs in an answer. */
const longestRange = 2_000;

const keyOf = (log: Log): string =>
  [log.blockNumber, log.logIndex, log.transactionHash, log.address, log.data, ...log.topics].join();

/** Reads the logs above the newest block that has not changed, and compares them with what it has reported. */
export function watchEvents<const abi extends Abi, name extends ContractEventName<abi> | undefined>(
  client: Client, gateway: Gateway, parameters: WatchEventsParameters<abi, name>,
): () => void {
  const { status = 'preconfirmed', fromBlock, onLogs, onRemoved, onError, ...filter } = parameters;
  if (!includes(known(status), 'preconfirmed')) {
    throw new TypeError(`A transaction that is ${status} has not run, and so has no events.`);
  }

  // Blocks up to which everything was reported, oldest first. Below `floor` nothing is wanted, or can change.
  const marks: Tip[] = [];
  let floor = fromBlock === undefined ? undefined : Number(fromBlock);
  let reported: Log[] = [];
  let range = longestRange;

  const hashOf = async (number: number) => (await getBlock(client, { blockNumber: BigInt(number) })).hash;

  /** @returns Whether it has reached the tip. */
  async function advance(signal: AbortSignal): Promise<boolean> {
    // The new mark is read first. If the chain changes after that, the next round finds that the mark is gone.
    const tips = await gateway.get<Tips>('tips');
    const tip = status === 'preconfirmed' ? tips.proposed : tips[status] ?? tips.locked;
    floor ??= tip.number + 1;
    const last = Math.min(tip.number, (marks.at(-1)?.number ?? floor - 1) + range);
    const mark = last === tip.number ? tip : { number: last, hash: await hashOf(last) };
    while (marks.length > 0 && !await stands(marks.at(-1)!, tip)) {
      marks.pop();
    }

    const from = Math.max(floor, (marks.at(-1)?.number ?? -1) + 1);
    const isOpen = status === 'preconfirmed' && mark === tip;
    const to = isOpen ? 'pending' : BigInt(mark.number);
    const found = from > mark.number + (isOpen ? 1 : 0) ? [] : await read(from, to);
    const isRead = (log: Log): boolean => log.blockNumber! >= from && (mark === tip || log.blockNumber! <= mark.number);
    const had = reported.filter(isRead);
    const [seen, has] = [new Set(had.map(keyOf)), new Set(found.map(keyOf))];
    const removed = had.filter((log) => !has.has(keyOf(log))).reverse().map((log) => ({ ...log, removed: true }));
    const added = found.filter((log) => !seen.has(keyOf(log)));

    if (mark.number >= from) {
      marks.push(mark);
    }
    floor = Math.max(floor, Math.min(tips.finalized.number, mark.number) + 1);
    marks.splice(0, marks.findLastIndex((one) => one.number < floor!) + 1);
    reported = [...reported.filter((log) => !isRead(log)), ...found].filter((log) => log.blockNumber! >= floor!)
      .sort((left, right) => Number(left.blockNumber! - right.blockNumber!));
    if (removed.length > 0 && !signal.aborted) onRemoved(removed as Log[] as Events<abi, name>);
    if (added.length > 0 && !signal.aborted) onLogs(added as Events<abi, name>);
    return mark === tip;
  }

  async function stands(mark: Tip, tip: Tip): Promise<boolean> {
    return mark.number < tip.number ? mark.hash === await hashOf(mark.number) : mark.hash === tip.hash;
  }

  async function read(from: number, toBlock: bigint | 'pending'): Promise<Log[]> {
    try {
      const query = { ...filter, strict: true, fromBlock: BigInt(from), toBlock };
      const logs = await getContractEvents(client, query as Parameters<typeof getContractEvents>[1]);
      range = Math.min(longestRange, range * 2);
      return logs;
    } catch (error) {
      range = Math.ceil(range / 2);
      throw error;
    }
  }

  const types = status === 'preconfirmed' ? 'flashblock,flashblock-withdrawn,tip,reorg' : 'tip,commit,reorg';
  return gateway.watch(`types=${types}`, async (signal) => {
    while (!signal.aborted && !await advance(signal));
    return false;
  }, onError);
}
