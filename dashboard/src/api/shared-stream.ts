import { rooted } from '../root.js';
import { EventStream, type StreamState } from './stream.js';
import type { StreamEvent } from './types.js';

// The holder says its state so often. After three missed ones another tab takes the stream.
const pulseMs = 1000;
const answerMs = 250;

type News = { state: StreamState } | { event: StreamEvent };
type Message = { from: string } & (News | { says: 'hello' | 'bye' });

export interface Listener {
  /** Id of the newest event that this tab has; null before its first snapshot. */
  last(): string | null;
  onEvent(event: StreamEvent): void;
  onState(before: StreamState): void;
  /** Events may have passed this tab by. */
  onGap(): void;
}

/**
 * One event stream for all visible tabs of a rollup, since a browser has only six connections to a host. One tab holds
 * it, and passes on what it hears. Web Locks would elect that tab too, but pages without TLS do not have them.
 */
export class SharedStream {
  state: StreamState = 'connecting';

  // Of two holders the one with the lower id, which is the older tab, goes on.
  readonly #id = `${Date.now()}-${Math.random()}`;
  #channel: BroadcastChannel | null = null;
  #holder: string | null = null;
  #own: EventStream | null = null;
  #heardAt = Date.now();
  #claim: ReturnType<typeof setTimeout> | undefined;
  #pulse: ReturnType<typeof setInterval> | undefined;

  constructor(private readonly listener: Listener) {}

  /** Milliseconds since the gateway was heard. */
  get silence(): number {
    return Date.now() - this.#heardAt;
  }

  /** Call it before the first snapshot is read, so that no event falls between the two. */
  start(): void {
    const follow = () => {
      if (document.hidden) {
        this.#leave();
      } else if (this.#channel === null) {
        this.#join();
        this.listener.onGap();
      }
    };
    document.addEventListener('visibilitychange', follow);
    addEventListener('pageshow', follow);
    addEventListener('pagehide', () => this.#leave());
    if (!document.hidden) {
      this.#join();
    }
  }

  #join(): void {
    this.#channel = new BroadcastChannel(`events:${rooted('/')}`);
    this.#channel.onmessage = ({ data }: MessageEvent<Message>) => this.#hear(data);
    this.#post({ says: 'hello' });
    this.#claimIn(answerMs);
  }

  #leave(): void {
    if (this.#own !== null) {
      this.#post({ says: 'bye' });
    }
    this.#release();
    clearTimeout(this.#claim);
    this.#channel?.close();
    [this.#channel, this.#holder, this.state] = [null, null, 'connecting'];
  }

  #hear(message: Message): void {
    if (this.#own !== null && ('says' in message || message.from > this.#id)) {
      this.#post({ state: this.state });
    } else if (!('says' in message)) {
      this.#release();
      if (this.#holder !== null && this.#holder !== message.from) {
        this.listener.onGap();
      }
      this.#holder = message.from;
      this.#claimIn(3 * pulseMs);
      this.#take(message);
    } else if (message.says === 'bye') {
      this.#claimIn(Math.random() * answerMs);
    }
  }

  #claimIn(ms: number): void {
    clearTimeout(this.#claim);
    this.#claim = setTimeout(() => (this.listener.last() === null ? this.#claimIn(answerMs) : this.#hold()), ms);
  }

  #hold(): void {
    const spread = (news: News) => {
      this.#post(news);
      this.#take(news);
    };
    this.#holder = this.#id;
    this.#own = new EventStream(
      this.listener.last(), { onEvent: (event) => spread({ event }), onState: (state) => spread({ state }) });
    this.#own.start();
    this.#post({ state: this.state });
    this.#pulse = setInterval(() => this.#post({ state: this.state }), pulseMs);
  }

  #release(): void {
    clearInterval(this.#pulse);
    this.#own?.stop();
    this.#own = null;
  }

  #take(news: News): void {
    const before = this.state;
    if ('event' in news) {
      this.#heardAt = Date.now();
      this.listener.onEvent(news.event);
    } else if (news.state !== before) {
      this.state = news.state;
      this.#heardAt = news.state === 'live' ? Date.now() : this.#heardAt;
      this.listener.onState(before);
    }
  }

  #post(message: News | { says: 'hello' | 'bye' }): void {
    this.#channel?.postMessage({ ...message, from: this.#id });
  }
}
