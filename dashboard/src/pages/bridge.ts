import { html } from 'lit-html';
import { api } from '../api/client.js';
import { Resource } from '../api/resource.js';
import { outlook } from '../bridge/outlook.js';
import { Deferred } from './deferred.js';
import type { Context, Page } from './page.js';

const reloadEveryMs = 10_000;

/** `withdrawal` is an L2 transaction to follow, from a link. */
export function bridgePage(context: Context, withdrawal: string | null): Page {
  const bridge = new Deferred(async () => {
    const { BridgeView } = await import('../bridge/view.js');
    return () => new BridgeView(context, withdrawal);
  }, context.refresh);
  const governance = Resource.of(
    (signal) => api.GET('/api/v1/governance', { signal }), context.refresh, reloadEveryMs);
  return {
    title: 'Bridge',
    dispose: () => bridge.dispose(),
    view: () => html`<h1>Bridge</h1>${governance.show('whether a change is scheduled', outlook)}
      ${bridge.show((loaded) => loaded.view())}`,
  };
}
