import { html } from 'lit-html';
import { Deferred } from './deferred.js';
import type { Context, Page } from './page.js';

export function blocksPage({ refresh }: Context): Page {
  const newest = new Deferred(async () => {
    const { Newest } = await import('../explorer/newest.js');
    return () => new Newest(refresh);
  }, refresh);
  return {
    title: 'Blocks',
    dispose: () => newest.dispose(),
    view: () => html`<h1>Blocks</h1>${newest.show((loaded) => loaded.view())}`,
  };
}
