import type { View } from '../view/parts.js';
import type { Api } from '../api/operator.js';

/** What a page gets from the console. */
export interface Context {
  /** The host, or the rollup of the page. */
  api: Api;
  /** Runs one change at a time, shows its result or its refusal, and loads the page again. */
  act: (change: () => Promise<View>) => void;
  /** Whether the key has one of these scopes. */
  may: (...scopes: string[]) => boolean;
  canRegister: () => boolean;
}

export interface Page {
  /** Reads what the page shows. The console repeats it, and shows what it throws. */
  load(): Promise<View>;
}
