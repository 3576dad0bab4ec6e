import { html } from 'lit-html';
import { ApiError, read, type Call } from '../api/client.js';
import type { StreamEvent } from '../api/types.js';
import type { Model } from '../state/model.js';
import { joinRows, maxCatchUpPages } from '../state/rows.js';
import type { View } from '../view/parts.js';

/** What a page may use. */
export interface Context {
  model: Model;
  /** Draws again with the next frame. */
  refresh: () => void;
  /** Draws at once, for what the reader's hands are on. */
  draw: () => void;
  /** The gateway's time, Unix milliseconds. */
  now: () => number;
  /** Width of the content in pixels. */
  width: () => number;
}

export interface Page {
  title: string;
  /** Hash of a transaction that the event stream has to follow. */
  transaction?: string;
  view(): View;
  event?(event: StreamEvent): void;
  dispose?(): void;
}

/** A resource that a page reads for itself, and reads again when something about it changed. */
export class Resource<T> {
  value: T | null = null;
  error: ApiError | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #abort = new AbortController();
  // Reads overlap, and their answers can overtake each other: these count those begun, and name the one shown.
  #begun = 0;
  #shown = 0;

  constructor(private readonly call: Call<T>, private readonly refresh: () => void) {
    void this.load();
  }

  async load(): Promise<void> {
    const { signal } = this.#abort;
    const own = ++this.#begun;
    try {
      const value = await read(this.call, signal);
      if (own > this.#shown) {
        [this.value, this.error, this.#shown] = [value, null, own];
      }
    } catch (error) {
      if (signal.aborted || own < this.#shown) {
        return;
      }
      this.error = error instanceof ApiError ? error : new ApiError(0, null, String(error));
      if (this.error.status === 0) {
        // The gateway has not answered, and no event may come that would have it read again.
        this.stale(5000);
      }
    }
    this.refresh();
  }

  /** Reads again soon; many calls in a short time are one. */
  stale(afterMs = 400): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      void this.load();
    }, afterMs);
  }

  dispose(): void {
    clearTimeout(this.#timer);
    this.#abort.abort();
  }

  /** The value, or what stands in its place. */
  show(what: string, view: (value: T) => View): View {
    if (this.value !== null) {
      return view(this.value);
    }
    if (this.error === null) {
      return html`<p class="empty" aria-busy="true">Reading ${what}…</p>`;
    }
    const gone = this.error.status === 404 || this.error.status === 410;
    return html`<div class="refusal" role="alert"><h1>${gone ? `There is no ${what} here` : `The ${what} cannot be shown`}</h1><p>${this.error.message}</p>
      ${gone ? html`<p>This gateway may have pruned it, or it belongs to another rollup.</p>` : html`<button type="button" class="button" @click=${() => void this.load()}>Try again</button>`}</div>`;
  }
}

/** Which page of a list is read: the newest, or what comes before a cursor. */
interface Place {
  limit: number;
  before?: string;
}

type PageCall<T> = (page: Place, signal: AbortSignal) => ReturnType<Call<{ items: T[]; next: string | null }>>;

/** Values in pages, newest first, with a button for older ones. */
export class Paged<T> {
  items: T[] | null = null;
  next: string | null = null;
  error: string | null = null;
  #hasOlder = false;
  #isExtending = false;
  #reads = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly call: PageCall<T>,
    private readonly refresh: () => void,
    private readonly keyOf: (item: T) => unknown,
    private readonly limit = 50,
  ) {
    this.#inTurn(() => this.#readNewest());
  }

  /** Reads the first page again soon. Older rows that the reader has asked for stay. */
  stale(afterMs = 800): void {
    this.#timer ??= setTimeout(() => this.#inTurn(() => {
      this.#timer = undefined;
      return this.#readNewest();
    }), afterMs);
  }

  dispose(): void {
    clearTimeout(this.#timer);
  }

  more(): View {
    const older = () => {
      if (!this.#isExtending) {
        this.#isExtending = true;
        this.#inTurn(() => this.#readOlder().finally(() => (this.#isExtending = false)));
      }
    };
    return this.next === null ? '' : html`<p class="more"><button type="button" class="button" ?disabled=${this.#isExtending} @click=${older}>Older</button></p>`;
  }

  /** Each read builds on the rows that the one before it has left. */
  #inTurn(step: () => Promise<void>): void {
    this.#reads = this.#reads.then(step).then(
      () => (this.error = null),
      (error: unknown) => (this.error = error instanceof Error ? error.message : String(error)),
    ).then(this.refresh);
  }

  async #readNewest(): Promise<void> {
    let { items, next } = await this.#page(null);
    for (let pages = 1; this.#hasOlder && next !== null && pages <= maxCatchUpPages; pages++) {
      const joined = joinRows(items, this.items ?? [], this.keyOf);
      if (joined !== null) {
        this.items = joined;
        return;
      }
      const page = await this.#page(next);
      [items, next] = [[...items, ...page.items], page.next];
    }
    [this.items, this.next] = [items, next];
  }

  async #readOlder(): Promise<void> {
    if (this.next !== null) {
      const page = await this.#page(this.next);
      [this.items, this.next, this.#hasOlder] = [[...(this.items ?? []), ...page.items], page.next, true];
    }
  }

  #page(before: string | null) {
    return read((signal) => this.call(before === null ? { limit: this.limit } : { limit: this.limit, before }, signal));
  }
}
