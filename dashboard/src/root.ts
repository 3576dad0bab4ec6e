const script = new URL(import.meta.url);

/** The path that the rollup is served under: empty, or `/NAME` in a process with several. This script lies in a folder right below it. */
const root = script.protocol === 'file:' ? '' : script.pathname.split('/').slice(0, -2).join('/');

/** The address of a path of the dashboard or its gateway. */
export function rooted(path: string): string {
  return root + path;
}

/** The dashboard's own path in an address. */
export function unrooted(address: string): string {
  return address.slice(root.length) || '/';
}
