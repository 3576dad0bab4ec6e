import { html, nothing } from 'lit-html';
import { ether } from '../format.js';
import { facts, panel, type View } from '../view/parts.js';
import type { Api, Rollup, Secret } from '../api/operator.js';
import type { Context, Page } from './page.js';
import { copyable, field, form, notice, pick, secretOnce, warned, type Values } from './parts.js';

const naming: View[] = [
  field('name', 'Name', 'Lowercase letters, digits and hyphens.', true),
  field('title', 'Title', 'What wallets call the chain. The name by default.'),
  field('perMonth', 'Units per month', 'The quota of JSON-RPC. None by default.'),
];

const peers = field('peers', 'Gateways', "URLs of the rollup's gateways, separated by commas.", true);

const following: View[] = [
  ...naming,
  peers,
  field('rollup', 'Rollup contract', 'Its address on L1. A public L1 needs it.'),
];

const joining: View[] = [
  ...naming,
  peers,
  field('rollup', 'Rollup contract', 'Its address on L1, which gets the stake.', true),
  field('withdrawer', 'Withdrawer', "The customer's account. It alone can exit, and gets the stake.", true),
  field('feeRecipient', 'Fee recipient', 'Gets the tips. The withdrawer by default.'),
  field('longestRest', 'Longest rest', "Such as 1h, if the genesis file has none. By default the operator's."),
  field('budgetEther', 'Budget in ETH', 'Most that the host pays for stake, gas and the keys; 10 by default.'),
];

const creating: View[] = [
  ...naming,
  field('chainId', 'Chain id', 'A free one by default.'),
  field('budgetEther', 'Budget in ETH', "Most that the host pays for stakes, gas and the keys; 10 by default."),
  field('owner', 'Owner', 'Schedules changes, and gets the tips and the first stakes. A public L1 needs one.'),
  field('provers', 'Provers', 'Addresses, separated by commas. One key on this host by default.'),
  field('threshold', 'Threshold', 'How many of them a proof needs. More than half by default.'),
  field('secondProvers', 'Second provers', 'Those that run preconf-prover. A public L1 needs some.'),
  field('secondThreshold', 'Second threshold', 'How many of those a proof needs. More than half by default.'),
  field('standbyProvers', 'Standby provers', 'They take over. A public L1 needs them, or a spare in each group.'),
  field('standbySecondProvers', 'Standby second provers', 'Those of the standby that run preconf-prover.'),
  field('guardian', 'Guardian', 'Can pause payouts. Nobody by default.'),
  field('council', 'Council', 'A multisig that can mend a stalled chain, and take all funds. Nobody by default.'),
  field('committee', 'Committee size', "Each member needs a stake of 1 ETH. The host's by default."),
  field('slot', 'Slot', "Such as 36s. The host's by default."),
  field('chunk', 'Block time', "Such as 2s. The host's by default."),
  field('withdrawalDelay', 'Withdrawal delay', '60m by default.'),
  html`<label class="whole">Genesis allocations<textarea name="alloc" rows="3" spellcheck="false"
    placeholder='{"0x…": {"balance": "1000000000000000000"}}'></textarea>
    <span class="note">As alloc in geth's genesis file. Balances only on a development chain.</span></label>`,
  html`<label class="whole">Other options<textarea name="options" rows="2" spellcheck="false"
    placeholder='{"stake": 2, "maxGas": 50}'></textarea>
    <span class="note">Any option of cloud deploy, as a field of the API.</span></label>`,
  html`<label class="check whole"><input type="checkbox" name="predeploys" checked />
    Include Multicall3, WETH, Permit2 and the other predeploys</label>`,
];

/** A way to get a node: its form, and the request that this sends. */
interface Way {
  title: string;
  fields: View[];
  action: string;
  send: (api: Api, of: Values) => Promise<Rollup>;
  check?: (api: Api, of: Values) => Promise<View>;
  question?: (of: Values) => string;
}

const paying = (of: Values) => `Pay up to ${of('budgetEther') ?? 10} ETH of the host's for ${of('name')}?`;

export const ways = new Map<string, Way>([
  ['new', {
    title: 'Create a rollup', fields: creating, action: 'Create and pay', send: create, check: dryRun,
    question: (of) => paying((name) => (requestOf(of) as Record<string, string | undefined>)[name]),
  }],
  ['join', { title: 'Join a rollup', fields: joining, action: 'Join and pay', send: guest('join'), question: paying }],
  ['follow', { title: 'Follow a rollup', fields: following, action: 'Follow', send: guest('follow') }],
]);

export function createPage(context: Context, { fields, action, send, check, question }: Way): Page {
  const { api } = context;
  let accepted: Rollup | null = null;
  let key: Promise<View> | null = null;
  return {
    async load() {
      if (accepted === null) {
        return panel('Settings', form(context, fields, action, async (of) => {
          accepted = await send(api, of);
          return nothing;
        }, { check: check && ((of) => check(api, of)), question }));
      }
      const rollup = await api.get<Rollup>(`operator/v1/rollups/${accepted.name}`);
      const warnings = accepted.warnings.map((warning) => notice('warn', warning));
      return html`${rollup.state === 'running' ? await doneView(rollup) : progressView(rollup)}${warnings}`;
    },
  };

  async function doneView({ name, chainId, urls }: Rollup): Promise<View> {
    key ??= api.of(name).send<Secret>('POST', 'operator/v1/keys', { id: 'admin', scopes: ['operator'], maxEther: 0 })
      .then(
        ({ secret }) => html`<div class="notice good">${secretOnce("The customer's key admin", secret)}</div>`,
        (error: Error) => notice('bad', `The first key was not made: ${error.message} Create one under API keys.`),
      );
    const addresses = Object.entries(urls).map(([kind, url]) => [kind, copyable(url, kind)] as const);
    const open = html`<a href=${`#/rollups/${name}/overview`}>Manage it</a>`;
    const body = html`${await key}<div class="rows">${facts(['chain id', String(chainId)], ...addresses)}</div>`;
    return panel(`${name} runs`, body, { aside: open });
  }
}

function create(api: Api, of: Values): Promise<Rollup> {
  const request = requestOf(of);

  // The host reads a field's name in any case.
  if (Object.keys(request).some((name) => name.toLowerCase() === 'dryrun')) {
    throw new Error('Remove dryRun from the other options. Check first makes a dry run.');
  }
  return api.send('POST', 'operator/v1/rollups?wait=false', request);
}

async function dryRun(api: Api, of: Values): Promise<View> {
  const { neededWei, warnings } = await api.send<{ neededWei: string; warnings: string[] }>(
    'POST', 'operator/v1/rollups', { ...requestOf(of), dryRun: true });
  return html`<p>Nothing was created. The host accepts this plan, and its payer needs ${ether(neededWei)}.</p>
    ${warned(warnings)}`;
}

function requestOf(of: Values): object {
  return {
    ...pick(of, ['name', 'title', 'perMonth', 'chainId', 'budgetEther', 'owner', 'guardian', 'council']),
    ...pick(of, ['committee', 'slot', 'chunk', 'withdrawalDelay', 'threshold', 'secondThreshold']),
    provers: listOf(of('provers')),
    secondProvers: listOf(of('secondProvers')),
    standbyProvers: listOf(of('standbyProvers')),
    standbySecondProvers: listOf(of('standbySecondProvers')),
    alloc: parse('genesis allocations', of('alloc')),
    predeploys: of('predeploys') !== undefined,
    ...parse('other options', of('options')) as object,
  };
}

function guest(verb: 'join' | 'follow'): Way['send'] {
  return (api, of) => api.send('POST', `operator/v1/rollups/${encodeURIComponent(of('name')!)}/${verb}?wait=false`, {
    ...pick(of, ['title', 'perMonth', 'rollup', 'withdrawer', 'feeRecipient', 'longestRest', 'budgetEther']),
    peers: listOf(of('peers')),
  });
}

function listOf(text: string | undefined): string[] | undefined {
  return text?.match(/[^\s,]+/g) ?? undefined;
}

function progressView({ name, progress, reason }: Rollup): View {
  const part = progress === null ? 1 : progress.step / (progress.steps + 1);
  return panel(`Creating ${name}`, html`${reason === null ? nothing : notice('bad', reason)}
    <progress aria-label="Progress" .value=${part}></progress><p aria-live="polite">${progress?.text ?? 'starting'}</p>
    <p class="note">The host continues if you leave this page. Create the first key under API keys then.</p>`);
}

function parse(what: string, text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text, (name, value: unknown) => {
      if (typeof value === 'number' && !Number.isSafeInteger(value)) {
        throw new Error(`write the ${name} in quotes, or it is rounded`);
      }
      return value;
    });
  } catch (error) {
    throw new Error(`The ${what} cannot be read: ${(error as Error).message}`, { cause: error });
  }
}
