import type { TopicRow } from "#contract/rows.ts";
import type { UsedStore } from "../ports/cluster-overview.ts";

const NAMES_MAX = 5;

/** The object stores of tiered topics. Topics are named in alphabetical order, so that a message is stable. */
export function usedStoresOf(topics: Iterable<TopicRow>): UsedStore[] {
  const names = new Map<string, string[]>();
  for (const { name, tiering } of topics) {
    if (tiering?.isEnabled !== true) continue;
    const others = names.get(tiering.location);
    if (others === undefined) names.set(tiering.location, [name]);
    else others.push(name);
  }
  return Array.from(names, ([location, all]) => ({
    location,
    topics: { count: all.length, names: all.sort().slice(0, NAMES_MAX) },
  }));
}
