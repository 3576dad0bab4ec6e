import { html } from 'lit-html';
import type { View } from '../view/parts.js';

/** A part of a page whose code is loaded on demand, so that the other pages do not load viem. */
export class Deferred<T> {
  value: T | null = null;
  #hasFailed = false;
  #isDisposed = false;

  /** `load` imports the code, and returns what starts the part. */
  constructor(load: () => Promise<() => T>, refresh: () => void) {
    void load().then(
      (start) => (this.value = this.#isDisposed ? null : start()),
      () => (this.#hasFailed = true),
    ).then(refresh);
  }

  show(view: (value: T) => View): View {
    if (this.value !== null) {
      return view(this.value);
    }
    return this.#hasFailed
      ? html`<p class="empty" role="alert">A part of this page did not load. Reload the page.</p>`
      : html`<p class="empty" aria-busy="true">Loading…</p>`;
  }

  dispose(): void {
    this.#isDisposed = true;
  }
}
