/** In a short run, which only shows that the benchmark works, the folder for its files. Children inherit it. */
export const shortFolder = (): string | undefined => process.env['PROVER_BENCH_SHORT'];

/** Chooses a size. */
export const size = (full: number, short: number): number => shortFolder() === undefined ? full : short;
