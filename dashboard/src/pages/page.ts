import { html, nothing } from 'lit-html';
import { read, type Call } from '../api/client.js';
import { Resource } from '../api/resource.js';
import type { StreamEvent } from '../api/types.js';
import type { Model } from '../state/model.js';
import { joinRows, maxCatchUpPages } from '../state/rows.js';
import { moreButton, type View } from '../view/parts.js';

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
  view(): View;
  event?(event: StreamEvent): void;
  /** Its resources end by themselves. */
  dispose?(): void;
}

/** Which page of a list is read: the newest, or what comes before a cursor. */
interface Place {
  limit: number;
  before?: string;
}

type PageCall<T> = (page: Place, signal: AbortSignal) => ReturnType<Call<{ items: T[]; next: string | null }>>;

interface Listing<T> {
  items: T[];
  next: string | null;
  /** Whether the reader has asked for older rows. They then stay when the newest are read again. */
  hasOlder?: boolean;
}

/** Values in pages, newest first, with a button for older ones. */
export class Paged<T> extends Resource<Listing<T>> {
  readonly #page: (before: string | null) => Promise<Listing<T>>;

  constructor(call: PageCall<T>, refresh: () => void, keyOf: (item: T) => unknown, limit = 50) {
    const page = (before: string | null) => read((signal) => call(before === null ? { limit } : { limit, before }, signal));
    super(async (shown) => {
      let { items, next } = await page(null);
      for (let pages = 1; shown?.hasOlder === true && next !== null && pages <= maxCatchUpPages; pages++) {
        const joined = joinRows(items, shown.items, keyOf);
        if (joined !== null) {
          return { ...shown, items: joined };
        }
        const older = await page(next);
        [items, next] = [[...items, ...older.items], older.next];
      }
      return { items, next, hasOlder: items.length > limit };
    }, refresh);
    this.#page = page;
  }

  /** The rows that are read, and the button. */
  list(what: string, view: (items: T[]) => View): View {
    return this.show(what, ({ items, next }) =>
      html`${view(items)}${next === null ? nothing : moreButton('Older', () => void this.#readOlder(next))}`);
  }

  #readOlder(before: string): Promise<void> {
    return this.load(async (shown) => {
      if (shown?.next !== before) {
        return shown!;
      }
      const { items, next } = await this.#page(before);
      return { items: [...shown.items, ...items], next, hasOlder: true };
    });
  }
}
