import { html } from 'lit-html';
import { api } from '../api/client.js';
import { outlook } from '../bridge/outlook.js';
import { Deferred } from './deferred.js';
import { Resource, type Context, type Page } from './page.js';

const reloadEveryMs = 10_000;

/** `withdrawal` is an L2 transaction to follow, from a link. */
export function bridgePage(context: Context, withdrawal: string | null): Page {
  const bridge = new Deferred(async () => {
    const { BridgeView } = await import('../bridge/view.js');
    return () => new BridgeView(context, withdrawal);
  }, context.refresh);
  const governance = new Resource((signal) => api.GET('/api/v1/governance', { signal }), context.refresh);
  const timer = setInterval(() => void governance.load(), reloadEveryMs);
  const ahead = () => (governance.error !== null
    ? html`<p class="notice warn">It is not known whether a change is scheduled. ${governance.error.message}</p>`
    : governance.show('the scheduled changes', outlook));
  return {
    title: 'Bridge',
    dispose: () => {
      clearInterval(timer);
      governance.dispose();
      bridge.dispose();
    },
    view: () => html`<h1>Bridge</h1>${ahead()}${bridge.show((loaded) => loaded.view())}`,
  };
}
