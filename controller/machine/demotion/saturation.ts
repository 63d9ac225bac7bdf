/* Tells the waits of a leader whose traffic fills its links from the waits of a fault. */
import type { BrokerId } from "#base/ids.ts";
import { type SlowWait, slowTimeMs } from "./slow-waits.ts";

/** A broker's disk and event loop are fast if they were slow for less than this share of its link's slow time. */
const OWN_WAITS_SHARE_MAX = 0.25;

export interface Saturation {
  /** The waits that no leader's own traffic explains. */
  readonly evidence: readonly SlowWait[];
  /** For each leader that waits behind its own traffic, those waits. */
  readonly busyLeaders: ReadonlyMap<BrokerId, readonly SlowWait[]>;
}

/** The waits of one leader for one follower. */
interface Link {
  readonly leader: BrokerId;
  readonly follower: BrokerId;
  readonly waits: readonly SlowWait[];
}

export function saturationOf(
  waits: readonly SlowWait[],
  { sinceMs, isAvailable }: { sinceMs: number; isAvailable(broker: BrokerId): boolean },
): Saturation {
  if (!waits.some(({ isSaturated }) => isSaturated)) return { evidence: waits, busyLeaders: new Map() };
  const isOwn = ({ reporter, awaited }: SlowWait): boolean => reporter === awaited;
  const ownWaits = Map.groupBy(waits.filter(isOwn), ({ reporter }) => reporter);
  const links = linksOf(waits.filter((wait) => !isOwn(wait)));
  const hasFastEnds = (link: Link): boolean => {
    const toleratedMs = OWN_WAITS_SHARE_MAX * slowTimeMs(link.waits, sinceMs);
    return [link.leader, link.follower].every((end) => slowTimeMs(ownWaits.get(end) ?? [], sinceMs) < toleratedMs);
  };
  const steady = links.filter((link) => isMostlySaturated(link) && hasFastEnds(link));
  const bottlenecks = slowFollowersOf(steady);
  const saturated = steady.filter(({ follower }) => !bottlenecks.has(follower));
  const explained = new Set(saturated.flatMap((link) => link.waits));
  const delayingCommits = [...explained].filter(({ awaited }) => isAvailable(awaited));
  const busyLeaders = Map.groupBy(delayingCommits, ({ reporter }) => reporter);
  // A busy leader's acks and responses to other brokers queue behind the same traffic.
  const awaitsBusyLeader = (wait: SlowWait): boolean => !isOwn(wait) && busyLeaders.has(wait.awaited);
  return { evidence: waits.filter((wait) => !explained.has(wait) && !awaitsBusyLeader(wait)), busyLeaders };
}

function linksOf(waits: readonly SlowWait[]): Link[] {
  const groups = Map.groupBy(waits, ({ reporter, awaited }) => `${reporter} ${awaited}`);
  return Array.from(groups.values(), (group) => ({
    leader: group[0]!.reporter,
    follower: group[0]!.awaited,
    waits: group,
  }));
}

/** A full link drops a packet now and then, but a lossy link stalls for most of the time. */
const isMostlySaturated = ({ waits }: Link): boolean =>
  2 * waits.filter(({ isSaturated }) => isSaturated).length > waits.length;

/** If several leaders wait for one follower and for no other, that follower is slow, and their links are not full. */
function slowFollowersOf(links: readonly Link[]): Set<BrokerId> {
  const byLeader = Map.groupBy(links, ({ leader }) => leader);
  const onlyLinks = links.filter(({ leader }) => byLeader.get(leader)!.length === 1);
  const byFollower = Map.groupBy(onlyLinks, ({ follower }) => follower);
  return new Set(byFollower.keys().filter((id) => byFollower.get(id)!.length > 1 && !byLeader.has(id)));
}
