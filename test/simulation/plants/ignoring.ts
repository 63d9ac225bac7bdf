import type { HealingBlock } from "#contract/healing.ts";

type Guard<A extends unknown[]> = (...args: A) => HealingBlock | null;

/** The guard without one of its reasons. */
export const ignoring =
  <A extends unknown[]>(reason: HealingBlock, guard: Guard<A>): Guard<A> =>
  (...args) =>
    guard(...args) === reason ? null : guard(...args);
