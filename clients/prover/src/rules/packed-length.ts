/** The sum of the packed lengths of a block's signed transactions. */
export function packedLength(transactions: readonly Uint8Array[]): number {
  if (transactions.length === 0) return 0;
  const seen = Buffer.concat(transactions);
  const table = new Int32Array(32_768).fill(-1);
  let [sum, end] = [0, 0];
  for (const { length } of transactions) {
    let [at, literals, matches] = [end, 0, 0];
    end += length;
    while (at + 4 <= end) {
      const key = Math.imul(seen.readInt32LE(at), 2654435761) >>> 17;
      const before = table[key]!;
      table[key] = at;
      let common = 0;
      while (before >= 0 && at + common < end && seen[before + common] === seen[at + common]) common++;
      if (common >= 6) matches++;
      else literals++;
      at += common >= 6 ? common : 1;
    }
    literals += end - at;
    sum += Math.min(length, Math.max(literals + (literals >> 5) + 3 * matches, (length + 3) >> 2));
  }
  return sum;
}
