import { html, nothing } from 'lit-html';
import type { Address, Hex } from 'viem';
import { Resource } from '../api/resource.js';
import {
  decodeCall, decodeLog, functionOf, tokenTransfers, type Decoded, type RawLog, type TokenTransfer,
} from '../chain/decoding.js';
import { frameReason } from '../chain/failure.js';
import { flatten, gateway, trace, type CallFrame } from '../chain/gateway.js';
import { count } from '../format.js';
import { exactEther } from '../text.js';
import { css } from '../view/directives.js';
import { addressLink, panel, type View } from '../view/parts.js';
import { fields, Pager, rawData, TokenNames } from './parts.js';

// Deeper calls are indented no further, so that they fit a phone.
const maxIndent = 6;

interface Effects {
  logs: RawLog[];
  transfers: TokenTransfer[];
}

/** What a transaction did: its input, and once it has run its failure, token transfers, calls and logs. */
export class Execution {
  #input: Resource<{ data: Hex; call: Decoded | null }> | undefined;
  #effects: Resource<Effects> | undefined;
  #calls: Resource<ReturnType<typeof flatten>> | undefined;
  #reason: Resource<string> | undefined;
  readonly #tokens: TokenNames;
  readonly #pagers: Record<'transfers' | 'calls' | 'logs', Pager>;
  #run: Run | null | undefined;

  constructor(private readonly hash: Hex, private readonly refresh: () => void) {
    this.#tokens = new TokenNames(refresh);
    this.#pagers = { transfers: new Pager(20, refresh), calls: new Pager(50, refresh), logs: new Pager(20, refresh) };
  }

  /** Reads again when the transaction has run, or has run anew after a reorganisation. */
  follow(run: Run | null): void {
    if (this.#run !== undefined && this.#run?.place === run?.place) {
      return;
    }
    this.#run = run;
    const { hash, refresh } = this;
    [this.#input, this.#effects, this.#calls, this.#reason].forEach((resource) => resource?.dispose());
    this.#input = new Resource(async () => {
      const { input, to } = await gateway.getTransaction({ hash });
      return { data: input, call: to === null ? null : decodeCall(input) };
    }, refresh);
    this.#calls = run === null ? undefined : new Resource(async () => flatten(await trace(hash, false)), refresh);
    this.#effects = run === null ? undefined : new Resource<Effects>(async () => {
      const { logs } = await gateway.getTransactionReceipt({ hash });
      return { logs, transfers: tokenTransfers(logs) };
    }, refresh);

    // Apart from the calls, whose trace can be above the gateway's limit.
    this.#reason = run?.hasFailed !== true ? undefined
      : new Resource(async () => frameReason(await trace(hash, true)), refresh);
  }

  /** An amount of an L2 token, with its symbol. */
  tokenAmount(token: string, amount: string): View {
    return this.#tokens.amount(token as Address, BigInt(amount));
  }

  /** What a user asks first. */
  summary(): View {
    if (this.#reason !== undefined) {
      return html`<div class="notice warn revert">${this.#reason.show('the reason of the failure', (reason) => html`
        <p><strong>Reverted:</strong> <bdi class="untrusted">${reason}</bdi></p>`)}</div>`;
    }
    const transfers = this.#effects?.value?.transfers ?? [];
    return transfers.length === 0 ? nothing : panel('Token transfers', this.#pagers.transfers.show(
      transfers, (shown) => html`<ul class="rows">${shown.map((transfer) => this.#transfer(transfer))}</ul>`));
  }

  details(): View {
    const input = panel('Input', this.#input!.show('the input', ({ data, call }) => (data === '0x'
      ? html`<p class="empty">None.</p>`
      : html`${call === null ? nothing : html`<h3>${call.name}</h3>${fields(call.args)}`}${rawData(data, 'input')}`)));
    if (this.#calls === undefined || this.#effects === undefined) {
      return input;
    }
    const calls = this.#calls.show('the trace', (all) => this.#pagers.calls.show(
      all, (shown) => html`<ol class="rows">${shown.map(({ frame, depth }) => callRow(frame, depth))}</ol>`));
    const logs = this.#effects.show('the logs', ({ logs: all }) => (all.length === 0 ? html`<p class="empty">None.</p>`
      : this.#pagers.logs.show(all, (shown) => html`<ol class="rows">${shown.map(logRow)}</ol>`)));
    return html`${input}${panel('Calls', calls)}${panel('Logs', logs)}`;
  }

  #transfer({ token, from, to, amount, isNft }: TokenTransfer): View {
    return html`<li class="line"><span>${this.#tokens.amount(token, amount, isNft)}</span>
      <span>${from === null ? 'minted' : html`from ${addressLink(from)}`}
        ${to === null ? 'burned' : html`to ${addressLink(to)}`}</span></li>`;
  }
}

/** An execution of the transaction; `place` differs between two of them. */
export interface Run {
  place: string;
  hasFailed: boolean;
}

function callRow(frame: CallFrame, depth: number): View {
  const name = frame.type.startsWith('CREATE') ? null : functionOf(frame.input);
  const value = BigInt(frame.value ?? 0);
  return html`<li class="line call" ${css({ '--depth': String(Math.min(depth, maxIndent)) })}>
    <span><span class="quiet">${frame.type.toLowerCase()}${depth > maxIndent ? ` at depth ${depth}` : ''}</span>
      ${addressLink(frame.to)} ${name === null ? nothing : html`<code>${name}</code>`}
      ${value === 0n || frame.type === 'DELEGATECALL' ? nothing : html`<span class="num">${exactEther(value)}</span>`}
    </span><span class="gas quiet num">${count(Number(frame.gasUsed))} gas</span>
    ${frame.error === undefined ? nothing : html`<bdi class="failure untrusted">${frameReason(frame)}</bdi>`}</li>`;
}

function logRow(log: RawLog, index: number): View {
  const event = decodeLog(log);
  const raw = (): Decoded['args'] => [
    ...log.topics.map((topic, place): [string, Hex] => [`topic ${place}`, topic]), ['data', log.data],
  ];
  return html`<li><p><span class="quiet num">${index}</span> <strong>${event?.name ?? 'Event'}</strong>
    of ${addressLink(log.address)}</p>${fields(event?.args ?? raw())}</li>`;
}
