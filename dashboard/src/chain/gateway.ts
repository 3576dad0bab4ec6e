import { createPublicClient, http, type Address, type Hex, type RpcTransaction } from 'viem';
import { reach } from '../api/client.js';
import { rooted } from '../root.js';

/** A frame of geth's callTracer. */
export interface CallFrame {
  type: string;
  from: Address;
  to?: Address;
  value?: Hex;
  gasUsed: Hex;
  input: Hex;
  output?: Hex;
  error?: string;
  calls?: CallFrame[];
}

export interface HistoryPage {
  txs: RpcTransaction[];
  receipts: { status: Hex; timestamp: number; contractAddress: Address | null }[];
  lastPage: boolean;
  internalCallsFrom?: Hex;
}

/** The methods that viem has no action for, with their parameters and results. */
interface Methods {
  debug_traceTransaction: [[Hex, { tracer: 'callTracer'; tracerConfig: { onlyTopCall: boolean } }], CallFrame];
  ots_searchTransactionsBefore: [[Address, Hex, number], HistoryPage];
  ots_searchTransactionsAfter: [[Address, Hex, number], HistoryPage];
  ots_getContractCreator: [[Address], { hash: Hex; creator: Address } | null];
  preconf_getTokenContracts: [[Address, Address | null], { tokens: Address[]; next: Address | null; fromBlock: Hex }];
}

// Longer than the gateway's own limits for a trace and a batch, so that its refusal arrives.
const timeoutMs = 20_000;

/** The time limit of viem ends with the answer's headers, and this one with its body. */
function fetchFn(url: string | URL | Request, init?: RequestInit): Promise<Response> {
  return reach(async (signal) => {
    const response = await fetch(url, { ...init, signal });
    return new Response(await response.arrayBuffer(), response);
  }, timeoutMs);
}

function connect(batch: boolean) {
  // Off-chain lookups (EIP-3668) would let a contract name URLs for the page to fetch.
  return createPublicClient({
    ccipRead: false,
    transport: http(rooted('/rpc'), { batch: batch && { batchSize: 50 }, retryCount: 0, timeout: 0, fetchFn }),
  });
}

/** The L2, through the gateway that serves the page. */
export const gateway = connect(true);

// A batch shares one size limit, so a large trace would fail its neighbours too.
const unbatched = connect(false);

export function ask<M extends keyof Methods>(method: M, ...params: Methods[M][0]): Promise<Methods[M][1]> {
  type Schema = { Method: string; Parameters: unknown[]; ReturnType: unknown };
  return unbatched.request<Schema>({ method, params }) as Promise<Methods[M][1]>;
}

export function trace(hash: Hex, onlyTopCall: boolean): Promise<CallFrame> {
  return ask('debug_traceTransaction', hash, { tracer: 'callTracer', tracerConfig: { onlyTopCall } });
}

/** The frames of a trace in the order of execution, each with its depth. */
export function flatten(top: CallFrame): { frame: CallFrame; depth: number }[] {
  const frames = [];
  const stack = [{ frame: top, depth: 0 }];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    frames.push(next);
    for (const frame of next.frame.calls?.toReversed() ?? []) {
      stack.push({ frame, depth: next.depth + 1 });
    }
  }
  return frames;
}
