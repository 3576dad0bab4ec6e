import { html } from 'lit-html';
import { Deferred } from './deferred.js';
import type { Context, Page } from './page.js';

/** `withdrawal` is an L2 transaction to follow, from a link. */
export function bridgePage(context: Context, withdrawal: string | null): Page {
  const bridge = new Deferred(async () => {
    const { BridgeView } = await import('../bridge/view.js');
    return () => new BridgeView(context, withdrawal);
  }, context.refresh);
  return {
    title: 'Bridge',
    dispose: () => bridge.dispose(),
    view: () => html`<h1>Bridge</h1>${bridge.show((loaded) => loaded.view())}`,
  };
}
