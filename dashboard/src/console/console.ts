import { html, nothing, render } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import { earlierNote } from '../api/change.js';
import { ApiError } from '../api/client.js';
import { rooted } from '../root.js';
import { plain } from '../text.js';
import { panel, type View } from '../view/parts.js';
import { Api } from './api.js';
import { createPage, ways } from './create.js';
import { keysPage } from './keys.js';
import { overviewPage } from './overview.js';
import type { Context, Page } from './page.js';
import { field, form, notice } from './parts.js';
import { rollupsPage } from './rollups.js';
import { usagePage } from './usage.js';
import { validatorsPage } from './validators.js';
import { webhooksPage } from './webhooks.js';

const refreshMs = 2000;

const sections = new Map<string, [string, (context: Context) => Page]>([
  ['overview', ['Overview', overviewPage]],
  ['keys', ['API keys', keysPage]],
  ['usage', ['Usage', usagePage]],
  ['webhooks', ['Webhooks', webhooksPage]],
  ['validators', ['Validators', validatorsPage]],
]);

/** Who has signed in. `rollup` is null for a host's key, and empty at a node with a single rollup. */
interface Session {
  api: Api;
  rollup: string | null;
}

/** A page with what it has loaded. An answer that comes after the user has left goes here, and is never drawn. */
interface Visit {
  heading: View;
  page: Page;
  content: View;
  failure: View;
  loads: number;
}

export class Console {
  #session: Session | null = null;
  #visit: Visit | null = null;
  #result: View = nothing;
  #isBusy = false;
  #isEarlier = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly root: HTMLElement) {}

  start(): void {
    addEventListener('hashchange', () => this.#open());
    this.#open();
  }

  #open(): void {
    this.#result = nothing;
    const [heading, page] = this.#session === null ? this.#signIn() : this.#route(this.#session);
    this.#visit = { heading, page, content: html`<p class="empty">Loading…</p>`, failure: nothing, loads: 0 };
    this.#draw();
    void this.#load();
  }

  #route({ api, rollup }: Session): [View, Page] {
    const [, kind, named = '', wanted = ''] = location.hash.split('/');
    const way = ways.get(kind ?? '');
    if (rollup === null && way !== undefined) {
      return [html`<h1>${way.title}</h1>`, createPage(this.#context(api), way)];
    }
    if (rollup === null && (kind !== 'rollups' || !/^[a-z][a-z0-9-]*$/.test(named))) {
      const heading = html`<div class="title"><h1>Rollups</h1>
        <nav class="actions">${[...ways].map(([path, { title }]) =>
          html`<a class="button primary" href=${`#/${path}`}>${title}</a>`)}</nav></div>`;
      return [heading, rollupsPage(this.#context(api))];
    }
    const name = rollup ?? named;
    const section = sections.has(wanted) ? wanted : 'overview';
    const tabs = [...sections].map(([path, [label]]) =>
      html`<a href=${`#/rollups/${name}/${path}`} aria-current=${path === section ? 'page' : nothing}>${label}</a>`);
    const heading = html`<h1>${plain(name) || 'This rollup'}</h1><nav class="tabs" aria-label="Sections">${tabs}</nav>`;
    return [heading, sections.get(section)![1](this.#context(api.of(name)))];
  }

  #signIn(): [View, Page] {
    const key = html`<label>API key<input name="key" type="password" autocomplete="off" required />
      <span class="note">It is kept in this tab's memory only.</span></label>`;
    const name = field('rollup', 'Rollup', "Its name, for a customer's key. Leave it empty for the host's key.");
    const apiOf = (secret: string) => new Api(secret, () => (this.#isEarlier = true));
    const view = () => panel('Key', form(this.#context(apiOf('')), [key, name], 'Sign in', async (of) => {
      this.#session = await openSession(apiOf(of('key') ?? ''), of('rollup'));
      this.#open();
      return nothing;
    }));
    return [html`<h1>Sign in</h1>`, { load: () => Promise.resolve(view()) }];
  }

  #context(api: Api): Context {
    return { api, isBusy: () => this.#isBusy, act: (change) => void this.#act(change) };
  }

  async #act(change: () => Promise<View>): Promise<void> {
    if (this.#isBusy) {
      return;
    }
    const session = this.#session;
    this.#isBusy = true;
    this.#isEarlier = false;
    this.#result = html`<p class="notice good">Waiting for the answer…</p>`;
    this.#draw();
    let result: View;
    try {
      const done = await change();
      const earlier = this.#isEarlier ? html`<p>${earlierNote}</p>` : nothing;
      result = done === nothing ? nothing : html`<div class="notice good">${earlier}${done}</div>`;
    } catch (error) {
      result = notice('bad', messageOf(error));
    }
    this.#isBusy = false;

    // A secret is not shown to whoever signs in next.
    this.#result = session === null || session === this.#session ? result : nothing;
    this.#draw();
    this.root.querySelector('[role=status]')?.scrollIntoView({ block: 'nearest' });
    await this.#load();
  }

  async #load(): Promise<void> {
    const visit = this.#visit!;
    const load = ++visit.loads;
    clearTimeout(this.#timer);
    const outcome = await visit.page.load().then(
      (content): Partial<Visit> => ({ content, failure: nothing }),
      (error: unknown): Partial<Visit> => ({ failure: notice('bad', messageOf(error)) }),
    );
    if (visit === this.#visit && load === visit.loads) {
      Object.assign(visit, outcome);
      this.#draw();
      this.#timer = setTimeout(() => void this.#load(), refreshMs);
    }
  }

  #draw(): void {
    const visit = this.#visit!;
    const signOut = () => {
      this.#session = null;
      this.#open();
    };
    render(html`<header class="bar-top">
        <a class="home" href="#/"><img src=${rooted('/icon.svg')} alt="" />Preconf Cloud console</a>
        ${this.#session === null ? nothing : html`<button class="button" @click=${signOut}>Sign out</button>`}
      </header>
      <main>${visit.heading}<div role="status" ?hidden=${this.#result === nothing}>${this.#result}</div>
        ${visit.failure}${keyed(visit, html`<div>${visit.content}</div>`)}</main>`, this.root);
  }
}

async function openSession(api: Api, name: string | undefined): Promise<Session> {
  const statusOf = (at: Api, path: string) => at.get(path).then(() => 200, (error: unknown) => {
    if (error instanceof ApiError && [401, 403, 404].includes(error.status)) {
      return error.status;
    }
    throw error;
  });
  const asHost = name === undefined ? await statusOf(api, 'operator/v1/rollups') : 404;
  if (asHost === 200) {
    return { api, rollup: null };
  }
  if (asHost !== 404) {
    throw new Error("This is not the host's key. With a customer's key, enter the rollup's name too.");
  }
  const status = await statusOf(api.of(name ?? ''), 'operator/v1/state');
  if (status === 401 || status === 404) {
    throw new Error(status === 401 ? 'The rollup does not accept this key.' : `There is no rollup ${name ?? 'here'}.`);
  }
  return { api, rollup: name ?? '' };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
