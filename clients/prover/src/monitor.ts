// Health and metrics.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, Fatal } from './base/errors.js';
import type { Loops } from './base/loops.js';
import { disagreementOf } from './gateway/reporter.js';
import { tipOf } from './l1/ledger.js';
import type { Prover } from './prover.js';
import { unknownFork } from './rules/schedule.js';
import { implementation } from './version.js';

export type Health = ReturnType<typeof healthOf>;

function healthOf(loops: Loops, prover: Prover | undefined) {
  const view = prover?.watcher.view;
  const problems = Object.fromEntries(loops.problems);
  const fork = view && unknownFork(view.terms.forks, Infinity);
  if (fork) problems.forks = `the unknown fork "${fork.name}" is scheduled for ${fork.time}; upgrade preconf-prover`;
  if (prover?.duties?.balance === 0n && prover.duties.role !== 'observer') problems.balance = 'the key needs ETH on L1';
  return {
    status: Object.keys(problems).length > 0 ? 'failing' : view?.isCurrent ? 'healthy' : 'starting',
    problems,
    implementation,
    address: prover?.duties?.sender.address ?? null,
    role: prover?.duties?.role ?? 'observer',
    l1Block: view?.head.number ?? null,
    checkpoints: view ? {
      posted: tipOf(view.ledger).number,
      followed: prover.derivation.progress(view).followed,
      proven: view.ledger.proven,
    } : null,
    gateways: [...prover?.followers ?? []].map(([name, { committed, tip, dispute, badWitnesses }]) => ({
      name,
      committed: committed ? Number(committed.number) : null,
      verified: tip ? Number(tip.header.number) : null,
      disagreement: disagreementOf(dispute),
      badWitnesses,
    })),
  };
}

type Value = number | null | undefined;

async function metricsOf(health: Health, prover: Prover | undefined): Promise<string> {
  const { Counter, Gauge, Registry } = await import('prom-client');
  const registry = new Registry();
  const add = (name: string, help: string, values: Value | Record<string, Value>, label?: string): void => {
    const options = { name: `preconf_prover_${name}`, help, labelNames: label ? [label] : [], registers: [registry] };
    if (values === null || values === undefined) return;
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options);
    if (typeof values === 'number') return metric.inc(values);
    for (const [key, value] of Object.entries(values)) if (typeof value === 'number') metric.labels(key).inc(value);
  };
  const addByGateway = (name: string, help: string, read: (gateway: Health['gateways'][number]) => Value): void =>
    add(name, help, Object.fromEntries(health.gateways.map((gateway) => [gateway.name, read(gateway)])), 'gateway');
  const [totals, balance] = [prover?.verifier.totals, prover?.duties?.balance];
  add('healthy', '1 if the status is healthy', Number(health.status === 'healthy'));
  add('l1_block', 'The newest L1 block', health.l1Block);
  add('checkpoint', 'The newest checkpoint of each stage', health.checkpoints, 'stage');
  addByGateway('committed_block', "A gateway's newest committed block", ({ committed }) => committed);
  addByGateway('verified_block', 'The block up to which the prover agrees', ({ verified }) => verified);
  addByGateway('disagreement', '1 while the prover disagrees', ({ disagreement }) => Number(disagreement !== null));
  addByGateway('bad_witnesses_total', 'Witnesses that were absent or incomplete', ({ badWitnesses }) => badWitnesses);
  add('blocks_total', 'Verified blocks', { witness: totals?.fromWitness, state: totals?.fromState }, 'source');
  add('transactions_total', 'Transactions of verified blocks', totals?.transactions);
  add('gas_total', 'Gas of verified blocks', totals?.gas);
  add('l1_transactions_total', 'Transactions sent to L1, with replacements', prover?.duties?.sender.sent, 'kind');
  add('balance_ether', "The key's balance on L1", balance === undefined ? null : Number(balance) / 1e18);
  add('store_entries', 'Trie nodes, codes and records on disk', prover?.store.entries);
  add('resident_memory_bytes', 'Memory of the process', process.memoryUsage.rss());
  return registry.metrics();
}

/** Gives the server's URL. There is no prover until L1 has answered. */
export async function serve(
  listen: { host: string; port: number }, loops: Loops, prover: () => Prover | undefined,
): Promise<string> {
  const answer = async (path: string | undefined): Promise<[status: number, type: string, body: string]> => {
    const health = healthOf(loops, prover());
    if (path === '/metrics') return [200, 'text/plain; version=0.0.4', await metricsOf(health, prover())];
    if (path !== '/health') return [404, 'text/plain', 'The routes are /health and /metrics.\n'];
    return [health.status === 'healthy' ? 200 : 503, 'application/json', JSON.stringify(health)];
  };
  const server = createServer((request, response) => void answer(request.url?.split('?')[0])
    .catch((error: unknown) => [500, 'text/plain', describe(error)] as const)
    .then(([status, type, body]) => response.writeHead(status, { 'content-type': type }).end(body)));
  try {
    await once(server.listen(listen), 'listening');
  } catch (cause) {
    throw new Fatal('The address of --listen cannot be used', { cause });
  }
  const { address, port } = server.address() as AddressInfo;
  return `http://${address.includes(':') ? `[${address}]` : address}:${port}`;
}
