import { html, nothing } from 'lit-html';
import { isAddress } from 'viem/utils';
import { facts, panel, type View } from '../view/parts.js';
import type { Rollup, Secret } from './api.js';
import type { Context, Page } from './page.js';
import { copyable, field, form, notice, secretOnce, type Values } from './parts.js';

const fields: View[] = [
  field('name', 'Name', 'Lowercase letters, digits and hyphens.', true),
  field('chainId', 'Chain id', 'A free one by default.'),
  field('budgetEther', 'Budget in ETH', "Most that the host pays for stakes, gas and the keys; 10 by default."),
  field('owner', 'Owner', 'Gets the tips. It alone can exit the first validators, and gets their stakes.'),
  field('committee', 'Committee size', "Each member needs a stake of 1 ETH. The host's by default."),
  field('slot', 'Slot', "Such as 36s. The host's by default."),
  field('chunk', 'Block time', "Such as 2s. The host's by default."),
  field('withdrawalDelay', 'Withdrawal delay', '60m by default.'),
  html`<label class="whole">Genesis allocations<textarea name="alloc" rows="3" spellcheck="false"
    placeholder='{"0x…": {"balance": "1000000000000000000"}}'></textarea>
    <span class="note">As alloc in geth's genesis file. No deposit backs this ETH.</span></label>`,
  html`<label class="check whole"><input type="checkbox" name="predeploys" checked />
    Include Multicall3, WETH, Permit2 and the other predeploys</label>`,
];

export function createPage(context: Context): Page {
  const { api } = context;
  let accepted: Rollup | null = null;
  let key: Promise<View> | null = null;
  return {
    async load() {
      if (accepted === null) {
        return panel('New rollup', form(context, fields, 'Create and pay', create));
      }
      const rollup = await api.get<Rollup>(`operator/v1/rollups/${accepted.name}`);
      const warnings = accepted.warnings.map((warning) => notice('warn', warning));
      return html`${warnings}${rollup.state === 'running' ? await doneView(rollup) : progressView(rollup)}`;
    },
  };

  async function create(of: Values): Promise<View> {
    const owner = of('owner');
    if (owner !== undefined && !isAddress(owner)) {
      throw new Error('The owner is no address, or its checksum is wrong. Copy it again.');
    }
    const names = ['name', 'chainId', 'budgetEther', 'owner', 'committee', 'slot', 'chunk', 'withdrawalDelay'];
    accepted = await api.send<Rollup>('POST', 'operator/v1/rollups?wait=false', {
      ...Object.fromEntries(names.map((name) => [name, of(name)])),
      alloc: parseAlloc(of('alloc')),
      predeploys: of('predeploys') !== undefined,
    });
    return nothing;
  }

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

function progressView({ name, progress, reason }: Rollup): View {
  const part = progress === null ? 1 : progress.step / (progress.steps + 1);
  return panel(`Creating ${name}`, html`${reason === null ? nothing : notice('bad', reason)}
    <progress aria-label="Progress" .value=${part}></progress><p aria-live="polite">${progress?.text ?? 'starting'}</p>
    <p class="note">The host continues if you leave this page. Create the first key under API keys then.</p>`);
}

function parseAlloc(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text, (name, value: unknown) => {
      if (typeof value === 'number' && !Number.isSafeInteger(value)) {
        throw new Error(`write the ${name} in quotes, or it is rounded`);
      }
      return value;
    });
  } catch (error) {
    throw new Error(`The genesis allocations cannot be read: ${(error as Error).message}`, { cause: error });
  }
}
