import type { Assignor } from "./assignment.ts";
import { assignRanges } from "./range-assignor.ts";
import { assignUniformly } from "./uniform-assignor.ts";

const ALL = new Map<string, Assignor>([
  ["uniform", assignUniformly],
  ["range", assignRanges],
]);

const known = new WeakMap<readonly string[], ReadonlyMap<string, Assignor>>();

/** The assignors that the configuration names, in its order. */
export function assignorsNamed(names: readonly string[]): ReadonlyMap<string, Assignor> {
  const before = known.get(names);
  if (before !== undefined) return before;
  const chosen = new Map(names.flatMap((name) => (ALL.has(name) ? [[name, ALL.get(name)!] as const] : [])));
  // A group cannot do without.
  const found = chosen.size === 0 ? ALL : chosen;
  known.set(names, found);
  return found;
}
