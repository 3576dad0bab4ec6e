/** Bytes that break their format. */
export class Malformed extends Error {}

/** Data that no source has now. Another prover may have it, so this is never a verdict. */
export class Unavailable extends Error {}

/** A fault that no retry mends. It ends the loops and, unless `main` has a remedy, the process. */
export class Fatal extends Error {}

export function demand(condition: boolean, otherwise: string): asserts condition {
  if (!condition) throw new Malformed(otherwise);
}

/** An error's message, with those of its causes. */
export function describe(error: unknown): string {
  if (!(error instanceof Error)) return typeof error === 'string' ? error : JSON.stringify(error);
  return error.cause === undefined ? error.message : `${error.message}: ${describe(error.cause)}`;
}
