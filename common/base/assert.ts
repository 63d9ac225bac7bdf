/** A broken invariant, which is always a bug and never bad input. The process has to end. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/** Throws when the condition is false. Also in production; never used for input of clients. */
export function assert(condition: unknown, whatMustHold: string): asserts condition {
  if (!condition) throw new InvariantError(`invariant broken: ${whatMustHold}`);
}
