/** So many pages of new rows are read to reach the rows that are shown. Beyond that, the older ones go. */
export const maxCatchUpPages = 8;

/** The newest rows, followed by the shown ones that are older; null where rows are missing between the two. */
export function joinRows<T>(newest: T[], shown: T[], keyOf: (row: T) => unknown): T[] | null {
  const last = newest.at(-1);
  const index = last === undefined ? -1 : shown.findIndex((row) => keyOf(row) === keyOf(last));
  return index < 0 ? null : [...newest, ...shown.slice(index + 1)];
}
