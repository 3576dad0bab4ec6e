import { html, nothing } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import { earlierNote } from '../api/change.js';
import { ApiError } from '../api/client.js';
import { Api, type Me } from '../api/operator.js';
import { leavePage, Resource } from '../api/resource.js';
import { readKey } from '../input.js';
import { rooted } from '../root.js';
import { plain, sentenceOf } from '../text.js';
import { renderKeepingFocus } from '../view/focus.js';
import { panel, waiting, type View } from '../view/parts.js';
import { costsPage } from './costs.js';
import { createPage, ways } from './create.js';
import { keysPage } from './keys.js';
import { overviewPage } from './overview.js';
import type { Context, Page } from './page.js';
import { field, form, notice } from './parts.js';
import { rollupsPage } from './rollups.js';
import { sponsorPage } from './sponsor.js';
import { usagePage } from './usage.js';
import { validatorsPage } from './validators.js';
import { webhooksPage } from './webhooks.js';

const refreshMs = 2000;

const readers = ['operator', 'operator-read'];

/** Each with its title, and the scopes of which a key needs one; null for any key. */
const sections = new Map<string, [string, (context: Context) => Page, string[] | null]>([
  ['overview', ['Overview', overviewPage, null]],
  ['keys', ['API keys', keysPage, readers]],
  ['usage', ['Usage', usagePage, readers]],
  ['sponsor', ['Sponsored gas', sponsorPage, readers]],
  ['webhooks', ['Webhooks', webhooksPage, [...readers, 'webhooks']]],
  ['validators', ['Validators', validatorsPage, [...readers, 'validators']]],
]);

/** Who has signed in. `rollup` is null for a host's key, and empty at a node with a single rollup. */
interface Session {
  api: Api;
  rollup: string | null;
  /** As the rollup that was read last has it. */
  me?: Me;
}

interface Visit {
  heading: () => View;
  content: Resource<View>;
}

export class Console {
  #session: Session | null = null;
  #visit: Visit | null = null;
  #result: View = nothing;
  #busySince: number | null = null;
  #isEarlier = false;

  constructor(private readonly root: HTMLElement) {}

  start(): void {
    addEventListener('hashchange', () => this.#open());
    this.#open();
  }

  #open(): void {
    this.#result = nothing;
    const [heading, page] = this.#session === null ? this.#signIn() : this.#route(this.#session);
    leavePage();
    this.#visit = { heading, content: new Resource(() => page.load(), () => this.#draw(), refreshMs) };
    this.#draw();
  }

  #route(session: Session): [() => View, Page] {
    const { api, rollup } = session;
    const [, kind, named = '', wanted = ''] = location.hash.split('/');
    const way = ways.get(kind ?? '');
    if (rollup === null && way !== undefined) {
      return [() => html`<h1>${way.title}</h1>`, createPage(this.#context(api), way)];
    }
    if (rollup === null && kind === 'costs') {
      return [() => html`<h1>Usage and costs</h1>`, costsPage(this.#context(api))];
    }
    if (rollup === null && (kind !== 'rollups' || !/^[a-z][a-z0-9-]*$/.test(named))) {
      const heading = () => html`<div class="title"><h1>Rollups</h1>
        <nav class="actions">${[...ways].map(([path, { title }]) =>
          html`<a class="button primary" href=${`#/${path}`}>${title}</a>`)}
          <a class="button" href="#/costs">Usage and costs</a></nav></div>`;
      return [heading, rollupsPage(this.#context(api))];
    }
    const name = rollup ?? named;
    const section = sections.has(wanted) ? wanted : 'overview';
    const context = this.#context(api.of(name));
    const tabs = () => [...sections].filter(([, [, , scopes]]) => scopes === null || context.may(...scopes))
      .map(([path, [label]]) =>
        html`<a href=${`#/rollups/${name}/${path}`} aria-current=${path === section ? 'page' : nothing}>${label}</a>`);
    const heading = () =>
      html`<h1>${plain(name) || 'This rollup'}</h1><nav class="tabs" aria-label="Sections">${tabs()}</nav>`;
    const page = sections.get(section)![1](context);

    // Each read asks for the key, so that its revocation shows also on the overview, whose documents are public.
    const load = async () => {
      await context.api.get<Me>('operator/v1/me').then((me) => (session.me = me), (error: ApiError) => {
        if (error.status === 401 || section !== 'overview') {
          throw error;
        }
      });
      return page.load();
    };
    return [heading, { load }];
  }

  #signIn(): [() => View, Page] {
    const key = html`<label>API key<input name="key" type="password" autocomplete="off" required />
      <span class="note">It is kept in this tab's memory only.</span></label>`;
    const name = field('rollup', 'Rollup', "Its name, for a customer's key. Leave it empty for the host's key.");
    const apiOf = (secret: string) => new Api(secret, () => (this.#isEarlier = true));
    const view = () => panel('Key', form(this.#context(apiOf('')), [key, name], 'Sign in', async (of) => {
      this.#session = await openSession(apiOf(readKey(of('key') ?? '')), of('rollup'));
      this.#open();
      return nothing;
    }));
    return [() => html`<h1>Sign in</h1>`, { load: () => Promise.resolve(view()) }];
  }

  #context(api: Api): Context {
    return {
      api,
      act: (change) => void this.#act(change),
      may: (...scopes) => scopes.some((scope) => this.#session?.me?.key.scopes.includes(scope)),
      canRegister: () => this.#session?.me?.canRegister === true,
    };
  }

  async #act(change: () => Promise<View>): Promise<void> {
    if (this.#busySince !== null) {
      return;
    }
    const session = this.#session;
    this.#busySince = Date.now();
    this.#isEarlier = false;
    const clock = setInterval(() => this.#draw(), 1000);
    this.#reveal();
    let result: View;
    try {
      const done = await change();
      const earlier = this.#isEarlier ? html`<p>${earlierNote}</p>` : nothing;
      result = done === nothing ? nothing : html`<div class="notice good">${earlier}${done}</div>`;
    } catch (error) {
      result = notice('bad', sentenceOf(error));
    }
    clearInterval(clock);
    this.#busySince = null;

    // A secret is not shown to whoever signs in next.
    this.#result = session === null || session === this.#session ? result : nothing;
    this.#reveal();
    await this.#visit!.content.load();
  }

  #reveal(): void {
    this.#draw();
    this.root.querySelector('.result')?.scrollIntoView({ block: 'nearest' });
  }

  #draw(): void {
    const { heading, content } = this.#visit!;
    const isBusy = this.#busySince !== null;
    const result = isBusy ? html`<p class="notice good">${waiting(this.#busySince!)}</p>` : this.#result;
    const shown = content.status === 401 ? notice('bad', `${sentenceOf(content.error)} Sign out, and enter another.`)
      : content.show('this section', (view) => view);
    const signOut = () => {
      this.#session = null;
      this.#open();
    };
    renderKeepingFocus(html`<header class="bar-top">
        <a class="home" href="#/"><img src=${rooted('/icon.svg')} alt="" />Preconf Cloud console</a>
        ${this.#session === null ? nothing : html`<button class="button" @click=${signOut}>Sign out</button>`}
      </header>
      <main>${heading()}<div class="result" role="status" ?hidden=${result === nothing}>${result}</div>
        ${keyed(content, html`<div role="group" aria-disabled=${isBusy}>${shown}</div>`)}</main>`, this.root);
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
    throw new Error(status === 401 ? 'The rollup does not accept this key. It is mistyped, revoked or expired.'
      : `There is no rollup ${name ?? 'here'}.`);
  }
  return { api, rollup: name ?? '' };
}
