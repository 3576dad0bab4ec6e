import { html, nothing } from 'lit-html';
import { sentenceOf } from '../text.js';
import { staleMark, type View } from '../view/parts.js';
import { ApiError, read, type Call } from './client.js';

/** Reads a value, given the one that is shown. Each request in it has its own time limit. */
export type Ask<T> = (shown: T | null) => Promise<T>;

const firstRetryMs = 1000;
const slowestRetryMs = { polled: 10_000, other: 60_000 };

// The same request would get the same answer.
const finalStatuses = [400, 401, 403, 410];

const ofPage = new Set<{ load(): unknown; dispose(): void }>();

/** Reads everything of the open page again, as after events were missed. */
export function reloadPage(): void {
  ofPage.forEach((resource) => resource.load());
}

/** Ends all reads of the page that is left. */
export function leavePage(): void {
  ofPage.forEach((resource) => resource.dispose());
}

/**
 * How every page reads. It repeats a read that fails, keeps the last value meanwhile, and marks that as old. Reads
 * take turns, so no answer overtakes a newer one.
 */
export class Resource<T> {
  value: T | null = null;
  error: Error | null = null;
  #turn = Promise.resolve();
  #isDue = false;
  #isDisposed = false;
  #failures = 0;
  #soon: ReturnType<typeof setTimeout> | undefined;
  #next: ReturnType<typeof setTimeout> | undefined;

  /** With `everyMs` it reads again so long after each answer, while its tab is visible. */
  constructor(private readonly ask: Ask<T>, private readonly refresh: () => void, private readonly everyMs?: number) {
    ofPage.add(this);
    void this.load();
  }

  /** A document of the Status API. */
  static of<T>(call: Call<T>, refresh: () => void, everyMs?: number): Resource<T> {
    return new Resource(() => read(call), refresh, everyMs);
  }

  /** The HTTP status of the last failure; null if it had none, or the last read succeeded. */
  get status(): number | null {
    return this.error instanceof ApiError ? this.error.status : null;
  }

  /** Lets it outlive the page that is open. */
  keep(): this {
    ofPage.delete(this);
    return this;
  }

  /** Reads after the reads that have begun. `step` reads something else into the value, such as older rows. */
  load(step?: Ask<T>): Promise<void> {
    if (step !== undefined || !this.#isDue) {
      this.#isDue ||= step === undefined;
      this.#turn = this.#turn.then(() => this.#read(step));
    }
    return this.#turn;
  }

  /** Reads again soon; many calls in a short time are one. */
  stale(afterMs = 400): void {
    this.#soon ??= setTimeout(() => {
      this.#soon = undefined;
      void this.load();
    }, afterMs);
  }

  dispose(): void {
    this.#isDisposed = true;
    clearTimeout(this.#soon);
    clearTimeout(this.#next);
    ofPage.delete(this);
  }

  /** The value as a part of a page, or what stands in its place. */
  show(what: string, view: (value: T) => View): View {
    return this.value !== null ? html`${this.mark()}${view(this.value)}`
      : this.error === null ? html`<p class="empty" aria-busy="true">Reading ${what}…</p>`
      : html`<p class="empty untrusted" role="alert">This page cannot show ${what}. ${sentenceOf(this.error)}</p>`;
  }

  /** The same for a value that is the whole page. `noun` has no article. */
  showPage(noun: string, view: (value: T) => View): View {
    if (this.value !== null || this.error === null) {
      return this.show(`the ${noun}`, view);
    }
    const isAbsent = this.status === 404 || this.status === 410;
    return html`<div class="refusal" role="alert">
      <h1>${isAbsent ? `There is no ${noun} here` : `The ${noun} cannot be shown`}</h1>
      <p class="untrusted">${sentenceOf(this.error)}</p>
      ${this.#isFinal ? nothing : html`<p>${isAbsent ? 'It may be too new, or belong to another rollup. ' : ''}This
        page keeps trying.</p>`}</div>`;
  }

  /** Says that the value is old, and why. */
  mark(): View {
    return staleMark(this.error === null ? undefined : sentenceOf(this.error));
  }

  get #isFinal(): boolean {
    return finalStatuses.includes(this.status ?? 0);
  }

  async #read(step: Ask<T> | undefined): Promise<void> {
    this.#isDue &&= step !== undefined;
    clearTimeout(this.#next);
    if (this.#isDisposed) {
      return;
    }
    try {
      this.value = await (step ?? this.ask)(this.value);
      [this.error, this.#failures] = [null, 0];
    } catch (error) {
      this.error = error instanceof Error ? error : new Error(sentenceOf(error));
    }
    if (!this.#isDisposed) {
      const slowest = this.everyMs === undefined ? slowestRetryMs.other : slowestRetryMs.polled;
      this.#readIn(this.error === null || this.#isFinal ? this.everyMs
        : Math.min(firstRetryMs * 2 ** this.#failures++, slowest));

      // A fault in a view must not end the turns.
      queueMicrotask(this.refresh);
    }
  }

  #readIn(ms: number | undefined): void {
    const readIfSeen = () => (globalThis.document?.hidden ? this.#readIn(firstRetryMs) : void this.load());
    this.#next = ms === undefined ? undefined : setTimeout(readIfSeen, ms);
  }
}
