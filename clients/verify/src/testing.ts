// A chain for tests. It runs in the program `preconf-cloud`, so this module needs Node.js.
import { createTestClient, http, type Address, type Chain, type Hash, type Hex, type TestClient } from 'viem';
import { privateKeyToAccount, type PrivateKeyAccount } from 'viem/accounts';
import type { Anchor, Status } from './client/types.js';
import { programOf, timeoutMs } from './dev-program.js';

export interface StartOptions {
  /** The program with its first arguments. By default `preconf-cloud`, on the PATH. */
  command?: string[];
  /** Lets each proof need `preconf-prover` too. */
  secondProver?: boolean;
}

export type Duration = Partial<Record<'days' | 'hours' | 'minutes' | 'seconds', number>>;

/** A chain for viem, the options of `preconfActions`, and the controls of a test. */
export type TestChain = Chain & Anchor & {
  url: string;
  operatorKey: string;
  /** Each has 10,000 ETH. */
  accounts: PrivateKeyAccount[];
  /** viem's test client, for code, storage, nonces and impersonation. */
  testClient: TestClient<'anvil'>;
  /** What the program has printed for all its chains, such as errors. */
  log: string[];
  snapshot: () => Promise<Hex>;
  revert: (snapshot: Hex) => Promise<void>;
  mine: (blocks?: number) => Promise<void>;
  setBalance: (address: Address, wei: bigint) => Promise<void>;
  increaseTime: (by: Duration) => Promise<void>;
  advanceTo: (hash: Hash, status: Exclude<Status, 'pending' | 'stored' | 'ordered'> | 'broken') => Promise<void>;
  /** The next transaction loses this status when it is advanced to `broken`. */
  breakNextPromise: (status: Exclude<Status, 'pending' | 'stored' | 'ordered' | 'finalized'>) => Promise<void>;
  silenceQuorum: (isSilent?: boolean) => Promise<void>;
  reorganiseL1: (depth: number) => Promise<void>;
  /** Gives the URL of a bundler that pays the gas of calls to these contracts. */
  sponsor: (contracts: Address[], budgetEther?: number) => Promise<string>;
  stop: () => Promise<void>;
};

/** Starts a rollup with its own L1. All chains of a process with the same options share one program. */
export async function startChain({ command = ['preconf-cloud'], secondProver }: StartOptions = {}): Promise<TestChain> {
  const options = ['--dev', '--listen', 'http://127.0.0.1:0', ...secondProver ? ['--second-prover'] : []];
  const { url, l1, rollup, operatorKey, keys, chain, log, stop } = await programOf([...command, ...options]).take();
  const transport = http(`${url}/rpc`, { retryCount: 0, timeout: timeoutMs });
  const client = createTestClient({ mode: 'anvil', chain, transport });
  const call = async (method: string, ...params: unknown[]): Promise<void> => {
    await client.request({ method, params } as never);
  };
  const operate = async (method: string, path: string, body: object): Promise<unknown> => {
    const headers = { authorization: `Bearer ${operatorKey}`, 'content-type': 'application/json' };
    const answer = await fetch(`${url}/operator/v1/${path}`, { method, headers, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`The chain refuses ${method} ${path}: ${await answer.text()}`);
    return answer.json();
  };
  return {
    ...chain,
    url,
    l1,
    rollup,
    operatorKey,
    accounts: keys.map((key) => privateKeyToAccount(key)),
    testClient: client,
    log,
    snapshot: () => client.snapshot(),
    revert: (id) => client.revert({ id }),
    mine: (blocks = 1) => client.mine({ blocks }),
    setBalance: (address, value) => client.setBalance({ address, value }),
    increaseTime: ({ days = 0, hours = 0, minutes = 0, seconds = 0 }) =>
      call('evm_increaseTime', Math.ceil(((days * 24 + hours) * 60 + minutes) * 60 + seconds)),
    advanceTo: (hash, status) => call('preconf_advanceTo', hash, status),
    breakNextPromise: (status) => call('preconf_breakNextPromise', status),
    silenceQuorum: (isSilent = true) => call('preconf_silenceQuorum', isSilent),
    reorganiseL1: (depth) => call('preconf_reorganiseL1', depth),
    async sponsor(contracts, budgetEther = 1) {
      const id = crypto.randomUUID();
      const { secret } = await operate('POST', 'keys', { id, scopes: ['rpc'] }) as { secret: string };
      const { account } = await operate('PUT', `sponsor/${id}`, { budgetEther, contracts }) as { account: Address };
      await client.setBalance({ address: account, value: 10n ** 24n });
      return `${url}/rpc/${secret}`;
    },
    stop,
  };
}
