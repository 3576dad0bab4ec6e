import { render } from 'lit-html';
import type { View } from './parts.js';

/** Draws a page. If that removes what has the focus, the part around it gets the focus, and never another button. */
export function renderKeepingFocus(view: View, root: HTMLElement): void {
  const heirs: HTMLElement[] = [];
  for (let one = root.querySelector<HTMLElement>(':focus'); one !== null;) {
    heirs.push(one);
    one = one.parentElement?.closest('li, section, main') ?? null;
  }
  render(view, root);
  const heir = heirs.find((one) => one.isConnected);
  if (heir !== undefined && document.activeElement === document.body) {
    if (heir !== heirs[0]) {
      heir.tabIndex = -1;
    }
    heir.focus({ preventScroll: true });
  }
}
