import { html, nothing } from 'lit-html';
import { api, read } from './api/client.js';
import { leavePage, reloadPage, Resource } from './api/resource.js';
import { SharedStream } from './api/shared-stream.js';
import type { Network, StreamEvent } from './api/types.js';
import { dayTime, duration } from './format.js';
import { blocksPage } from './pages/blocks.js';
import { bridgePage } from './pages/bridge.js';
import { committeePage } from './pages/committee.js';
import { booksPage } from './pages/books.js';
import { governancePage } from './pages/governance.js';
import { verdict, verdicts } from './view/verdict.js';
import { addressPage, healthPage, incidentsPage, missingPage, searchPage } from './pages/misc.js';
import { overviewPage } from './pages/overview.js';
import type { Context, Page } from './pages/page.js';
import { checkpointPage, checkpointsPage, publishersPage } from './pages/settlement.js';
import { chunkPage, slotPage, slotsPage } from './pages/slots.js';
import { transactionPage } from './pages/transaction.js';
import { validatorsPage } from './pages/validators.js';
import { parseRoute, type Route } from './router.js';
import { apply, fromOverview, type Model } from './state/model.js';
import { rooted, unrooted } from './root.js';
import { addToWallet } from './view/add-to-wallet.js';
import { renderKeepingFocus } from './view/focus.js';

const drawEveryMs = 100;
const snapshotEveryMs = 15_000;
const navigation = [
  ['/', 'Now'], ['/blocks', 'Blocks'], ['/slots', 'Slots'], ['/checkpoints', 'Checkpoints'], ['/committee', 'Committee'], ['/validators', 'Validators'], ['/incidents', 'Incidents'], ['/publishers', 'Publishers'], ['/health', 'Health'],
  ['/books', 'Books'], ['/governance', 'Governance'], ['/bridge', 'Bridge'],
] as const;

/** The shell: one model, one event stream, one page at a time. */
export class App {
  #model: Model | null = null;
  #page: Page | null = null;
  readonly #stream = new SharedStream({
    last: () => this.#model?.lastEventId ?? null,
    onEvent: (event) => this.#take(event),
    onGap: () => this.#catchUp(),
    onState: (before) => {
      if (before === 'lost' && this.#stream.state === 'live') {
        reloadPage();
        this.#snapshot.stale(0);
      }
      this.refresh();
    },
  });
  readonly #snapshot: Resource<void> = new Resource(() => this.#readSnapshot(), () => this.refresh(), snapshotEveryMs).keep();
  /** The chain that this gateway served until it began to serve another one. */
  #former: Network | null = null;
  #hasGap = false;
  #drawn = 0;
  #scheduled = false;
  #width = 0;
  /** The events since the snapshot that is being read was asked for. */
  #held: StreamEvent[] | null = null;
  #menu = false;
  readonly #addToWallet = addToWallet(() => this.refresh());

  constructor(private readonly root: HTMLElement) {}

  start(): void {
    this.#stream.start();
    addEventListener('popstate', () => this.#open());
    document.addEventListener('click', (event) => this.#click(event));
    document.addEventListener('keydown', (event) => this.#key(event));
    this.root.replaceChildren();
    this.#draw();
    new ResizeObserver(() => this.#measure()).observe(this.root);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.refresh());
    setInterval(() => this.refresh(), 1000);
    requestAnimationFrame(this.#tick);
  }

  readonly refresh = (): void => {
    if (this.#scheduled) {
      return;
    }
    this.#scheduled = true;
    setTimeout(() => requestAnimationFrame(() => this.#draw()), Math.max(0, drawEveryMs - (performance.now() - this.#drawn)));
  };

  #now(): number {
    return Date.now() + (this.#model?.clockOffset ?? 0);
  }

  /** Reads everything anew. Events that come meanwhile wait, and are put on top of the snapshot if they are newer. */
  async #readSnapshot(): Promise<void> {
    const held: StreamEvent[] = (this.#held = []);
    const overview = await read((signal) => api.GET('/api/v1/overview', { signal })).finally(() => (this.#held = null));
    const shown = this.#model;
    const isSame = shown !== null && identityOf(shown.network) === identityOf(overview.network);
    const model = fromOverview(overview, Date.now(), !isSame ? null : this.#hasGap ? { ...shown, details: [] } : shown);
    held.forEach((event) => apply(model, event, Date.now()));
    [this.#model, this.#hasGap] = [model, false];
    if (!isSame) {
      this.#former = shown?.network ?? null;
      this.#open();
    }
    if (model.details.length < 2) {
      await this.#previous(model);
    }
  }

  #catchUp(): void {
    this.#hasGap = true;
    void this.#snapshot.load();
    reloadPage();
  }

  /** The slot below the one that is built: its checkpoint is on its way. */
  async #previous(model: Model): Promise<void> {
    const newest = model.details[0];
    if (newest !== undefined && newest.slot > 0) {
      try {
        const below = await read((signal) => api.GET('/api/v1/slots/{slot}', { params: { path: { slot: newest.slot - 1 } }, signal }));
        if (model.details.every((slot) => slot.slot !== below.slot)) {
          model.details.push(below);
        }
      } catch {
        // The picture of one slot is good enough.
      }
    }
  }

  #take(event: StreamEvent): void {
    this.#held?.push(event);
    if (this.#model === null) {
      return;
    }
    if (event.event === 'reset') {
      this.#catchUp();
    }
    apply(this.#model, event, Date.now());
    this.#page?.event?.(event);
    this.refresh();
  }

  #open(): void {
    if (this.#model === null) {
      return;
    }
    this.#page?.dispose?.();
    leavePage();
    this.#page = this.#pageOf(parseRoute(unrooted(location.pathname), location.search));
    this.#menu = false;
    document.title = `${this.#page.title} · ${this.#model.network.name}`;
    this.#draw();
  }

  #go(path: string, replace = false): void {
    if (replace) {
      history.replaceState(null, '', rooted(path));
    } else {
      history.pushState(null, '', rooted(path));
    }
    this.#open();
    scrollTo(0, 0);
    document.querySelector<HTMLElement>('main')?.focus({ preventScroll: true });
  }

  #pageOf(route: Route): Page {
    const model = () => this.#model!;
    const context: Context = {
      get model() {
        return model();
      },
      refresh: this.refresh,
      draw: () => this.#draw(),
      now: () => this.#now(),
      width: () => this.#width,
    };
    switch (route.page) {
      case 'overview': return overviewPage(context);
      case 'blocks': return blocksPage(context);
      case 'slots': return slotsPage(context);
      case 'slot': return slotPage(context, route.slot);
      case 'chunk': return chunkPage(context, (signal) => api.GET('/api/v1/slots/{slot}/chunks/{chunk}', { params: { path: { slot: route.slot, chunk: route.chunk } }, signal }), `Chunk ${route.slot}/${route.chunk}`);
      case 'block': return chunkPage(context, (signal) => api.GET('/api/v1/blocks/{block}', { params: { path: { block: route.block } }, signal }), `Block ${route.block.slice(0, 12)}`);
      case 'transaction': return transactionPage(context, route.hash);
      case 'checkpoints': return checkpointsPage(context);
      case 'checkpoint': return checkpointPage(context, route.checkpoint);
      case 'committee': return committeePage(context);
      case 'validators': return validatorsPage(context);
      case 'address': return addressPage(context, route.address);
      case 'bridge': return bridgePage(context, route.withdrawal);
      case 'incidents': return incidentsPage(context);
      case 'publishers': return publishersPage(context);
      case 'books': return booksPage(context);
      case 'governance': return governancePage(context);
      case 'health': return healthPage(context);
      case 'search': return searchPage(context, route.query, (path, replace) => this.#go(path, replace));
      case 'missing': return missingPage(route.path);
    }
  }

  #measure(): void {
    const main = document.querySelector('main');
    if (main === null) {
      return;
    }
    const style = getComputedStyle(main);
    const width = Math.floor(main.clientWidth - parseFloat(style.paddingLeft) - parseFloat(style.paddingRight));
    if (width !== this.#width) {
      this.#width = width;
      this.refresh();
    }
  }

  #draw(): void {
    this.#scheduled = false;
    this.#drawn = performance.now();
    const path = unrooted(location.pathname);
    const model = this.#model;
    const alarms = model === null ? 0 : model.health.checks.filter((check) => check.status !== 'ok').length;
    renderKeepingFocus(html`<a class="skip" href="#main">Skip to content</a>
      <header class="top"><a class="brand" href=${rooted('/')}><svg viewBox="0 0 32 32" aria-hidden="true"><g><rect x="4" y="19" width="5" height="8" rx="1" opacity=".4"></rect><rect x="11" y="14" width="5" height="13" rx="1" opacity=".6"></rect><rect x="18" y="9" width="5" height="18" rx="1" opacity=".8"></rect><rect x="25" y="5" width="4" height="22" rx="1"></rect></g></svg><span>Preconf Cloud</span></a>
        <span class="network">${model === null ? '' : html`${model.network.name} <span class="num">${model.network.chainId}</span>`}</span>
        <form class="search" role="search" @submit=${(event: SubmitEvent) => this.#search(event)}><label class="sr" for="q">Search by hash, height, slot or address</label><input id="q" name="q" type="search" placeholder="Hash, block, slot or address" autocomplete="off" spellcheck="false" aria-keyshortcuts="/" /><kbd aria-hidden="true">/</kbd></form>
        ${this.#signal()}
        <button class="icon-button" type="button" aria-label=${`Theme: ${theme()}. Change it.`} title=${`Theme: ${theme()}`} @click=${() => this.#theme()}><span class=${`theme-mark theme-${theme()}`} aria-hidden="true"></span></button>
        <button class="icon-button menu-button" type="button" aria-label="Menu" aria-expanded=${String(this.#menu)} aria-controls="nav" @click=${() => { this.#menu = !this.#menu; this.refresh(); }}><span class="menu-mark" aria-hidden="true"></span></button></header>
      <nav id="nav" class=${`side ${this.#menu ? 'open' : ''}`} aria-label="Main"><ul>${navigation.map(([href, name]) => {
        const isCurrent = href === '/' ? path === '/' : path.startsWith(href);
        const mark = href === '/health' && alarms > 0 ? html`<span class="dot warn" title=${`${alarms} checks failed`}></span>` : nothing;
        return html`<li><a href=${rooted(href)} aria-current=${isCurrent ? 'page' : nothing}>${name}${mark}</a></li>`;
      })}</ul>${model === null ? nothing : this.#addToWallet(model.network)}</nav>
      <main id="main" tabindex="-1">${this.#change()}${this.#banner()}${this.#verdict(path)}${model === null ? html`<p class="empty" aria-busy="true">${this.#snapshot.error === null ? 'Reading the state of the rollup…' : 'Nothing to show yet.'}</p>` : this.#page?.view() ?? nothing}</main>`, this.root);
    this.#measure();
    this.#moveNow();
  }

  /** Whether what is shown is of now. */
  #signal() {
    const silence = this.#stream.silence;
    const state = this.#snapshot.error !== null && this.#model === null ? 'lost' : this.#stream.state;
    const text = state === 'live' ? (silence > 2500 ? `${duration(Math.floor(silence / 1000) * 1000)} old` : 'Live') : state === 'silent' ? `Silent for ${duration(Math.floor(silence / 1000) * 1000)}` : state === 'connecting' ? 'Connecting' : 'Reconnecting';

    // A stream that is live says nothing about the chain.
    const status = state === 'live' ? this.#model?.health.status ?? 'ok' : 'ok';
    return html`<span class=${`signal signal-${state} health-${status}`} role="status"><i aria-hidden="true"></i><span>${
      status === 'ok' ? text : verdicts[status].word}</span></span>`;
  }

  /** On the overview always, and on every other page while the node cannot do its job. */
  #verdict(path: string) {
    const model = this.#model;
    const isOld = this.#stream.state === 'silent' || this.#stream.state === 'lost';
    const isDue = model !== null && (path === '/' || (model.health.status === 'unavailable' && path !== '/health'));
    return isDue && !(isOld && model.health.status === 'ok') ? verdict(model) : nothing;
  }

  #change() {
    const [former, network] = [this.#former, this.#model?.network];
    return former === null ? nothing : html`<div class="notice warn" role="alert">This gateway now serves another chain: ${network?.name} (${network?.chainId}), which began at ${dayTime(network?.timing.genesis)}. Nothing below is of ${former.name} (${former.chainId}) as it was before.</div>`;
  }

  #banner() {
    const { model } = this;
    const { error } = this.#snapshot;
    if (error !== null) {
      return model === null ? html`<div class="notice bad" role="alert"><strong>${error.message}</strong> This page keeps trying.</div>` : this.#snapshot.mark();
    }
    return this.#stream.state === 'silent' || (this.#stream.state === 'lost' && model !== null) ? html`<div class="notice warn" role="alert">The event stream is ${this.#stream.state === 'silent' ? 'silent' : 'interrupted'}. What is below is as of position <span class="num">${model?.position ?? '–'}</span>; nothing will be missed once it is back.</div>` : nothing;
  }

  get model(): Model | null {
    return this.#model;
  }

  #search(event: SubmitEvent): void {
    event.preventDefault();
    const input = (event.target as HTMLFormElement).elements.namedItem('q') as HTMLInputElement;
    const query = input.value.trim();
    if (query !== '') {
      input.value = '';
      input.blur();
      this.#go(`/search?q=${encodeURIComponent(query)}`);
    }
  }

  #theme(): void {
    const next = { system: 'light', light: 'dark', dark: 'system' }[theme()];
    try {
      if (next === 'system') {
        localStorage.removeItem('theme');
      } else {
        localStorage.setItem('theme', next);
      }
    } catch {
      // Without storage the choice holds for this visit.
    }
    if (next === 'system') {
      delete document.documentElement.dataset['theme'];
    } else {
      document.documentElement.dataset['theme'] = next;
    }
    this.refresh();
  }

  #click(event: MouseEvent): void {
    const target = event.target as Element;
    const copy = target.closest<HTMLElement>('[data-copy]');
    if (copy !== null) {
      event.preventDefault();
      void navigator.clipboard?.writeText(copy.dataset['copy'] ?? '').then(() => {
        copy.classList.add('copied');
        setTimeout(() => copy.classList.remove('copied'), 1200);
      });
      return;
    }
    const link = target.closest<HTMLAnchorElement | SVGAElement>('a[href]');
    if (link === null || event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey || link.hasAttribute('download')) {
      return;
    }
    const href = link.getAttribute('href') ?? '';
    if (href.startsWith('/') && !href.startsWith('//') && !href.startsWith(rooted('/api/'))) {
      event.preventDefault();
      this.#go(unrooted(href));
    }
  }

  #key(event: KeyboardEvent): void {
    const typing = event.target instanceof HTMLElement && ['INPUT', 'SELECT', 'TEXTAREA'].includes(event.target.tagName);
    if (event.key === '/' && !typing && !event.metaKey && !event.ctrlKey && !event.altKey) {
      event.preventDefault();
      document.querySelector<HTMLInputElement>('#q')?.focus();
    } else if (event.key === 'Escape') {
      (document.activeElement as HTMLElement | null)?.blur();
      if (this.#menu) {
        this.#menu = false;
        this.refresh();
      }
    }
  }

  #tick = (): void => {
    this.#moveNow();
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) {
      setTimeout(() => requestAnimationFrame(this.#tick), 1000);
    } else {
      requestAnimationFrame(this.#tick);
    }
  };

  /** The line of now moves between two drawings. */
  #moveNow(): void {
    for (const picture of this.root.querySelectorAll<SVGSVGElement>('svg.timeline[data-live="true"]')) {
      const [from, to] = [Number(picture.dataset['from']), Number(picture.dataset['to'])];
      const x = ((this.#now() - from) / (to - from)) * picture.clientWidth;
      picture.querySelector('.now')?.setAttribute('transform', `translate(${Math.min(Math.max(x, 0), picture.clientWidth)},0)`);
    }
  }
}

/** Development chains share chain ids and addresses, but not their genesis time. */
function identityOf({ chainId, l1ChainId, rollup, timing }: Network): string {
  return [chainId, l1ChainId, rollup, Date.parse(timing.genesis)].join();
}

function theme(): 'system' | 'light' | 'dark' {
  const chosen = document.documentElement.dataset['theme'];
  return chosen === 'light' || chosen === 'dark' ? chosen : 'system';
}
