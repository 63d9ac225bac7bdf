/* Follows an automatic demotion: whether the broker has recovered, and whether its demotion has helped. */
import type { BrokerId } from "#base/ids.ts";
import type { AutomaticDemotion, Evidence } from "#contract/demotion.ts";
import { OUTLIER_FACTOR } from "#contract/wait-report.ts";
import { isAlive } from "../state.ts";
import { type ClusterWaits, CURRENT_MS, endingAfter, evidenceAgainst } from "./cluster-waits.ts";
import { evidenceOf, isSlower, type SlowWait, slowTimeMs } from "./slow-waits.ts";
import { SUSPECT_MS, WINDOW_MS } from "./verdict.ts";

export interface Probation {
  readonly healthySinceMs: number;
  /** Since when partitions have committed without the broker; null while it still leads, or if no ISR can spare it. */
  readonly leftAtMs: number | null;
  /** The commit waits of those partitions have fallen. */
  readonly hasHelped: boolean;
}

export interface DemotedBroker {
  readonly broker: BrokerId;
  readonly demotion: AutomaticDemotion;
  /** See `remainingMembers`. Called only until the demotion has helped. */
  remainingMembers(): ReadonlySet<BrokerId>;
}

export function nextProbation(seen: ClusterWaits, demoted: DemotedBroker, previous: Probation | undefined): Probation {
  const { broker } = demoted;
  const { nowMs } = seen;
  const probation = previous ?? { healthySinceMs: nowMs, leftAtMs: null, hasHelped: false };
  const isObserved = isAlive(seen.state, broker) && seen.observedFromMs(broker) <= nowMs;
  const faultEndMs = isObserved ? lastEndMs(suspectWaitsOf(seen, broker)) : nowMs;
  const healthySinceMs = Math.max(probation.healthySinceMs, faultEndMs);
  if (probation.hasHelped) return { ...probation, healthySinceMs };
  const members = demoted.remainingMembers();
  const leftAtMs = members.size === 0 ? null : (probation.leftAtMs ?? nowMs);
  const isMeasured = leftAtMs !== null && nowMs - leftAtMs >= SUSPECT_MS;
  return { healthySinceMs, leftAtMs, hasHelped: isMeasured && haveWaitsFallen(seen, members, demoted.demotion) };
}

/** The evidence against the broker if it would make the broker a suspect; otherwise none. */
function suspectWaitsOf(seen: ClusterWaits, broker: BrokerId): SlowWait[] {
  const waits = evidenceAgainst(seen, broker);
  return slowTimeMs(waits, seen.nowMs - WINDOW_MS) >= SUSPECT_MS ? waits : [];
}

const lastEndMs = (waits: readonly SlowWait[]): number =>
  waits.reduce((lastMs, { toMs }) => Math.max(lastMs, toMs), Number.NEGATIVE_INFINITY);

/** A commit waits for the disks, processes and links of the ISR's members. */
function haveWaitsFallen(seen: ClusterWaits, members: ReadonlySet<BrokerId>, before: Evidence): boolean {
  const asLong = seen.evidence.filter(
    ({ reporter, awaited, waitMs }) =>
      members.has(reporter) && members.has(awaited) && !isSlower(before.waitMs, { thanMs: waitMs }),
  );
  return slowTimeMs(asLong, seen.nowMs - SUSPECT_MS) < SUSPECT_MS / OUTLIER_FACTOR;
}

/** Silence proves no health, so the broker must also have reported recently. */
export function hasPassed(seen: ClusterWaits, { broker, demotion }: DemotedBroker, probation: Probation): boolean {
  const { nowMs } = seen;
  if (nowMs - probation.healthySinceMs < demotion.probationMs || seen.silenceMs(broker) > CURRENT_MS) return false;
  const recentReports = seen.reportsOf(broker).filter(({ atMs }) => atMs > nowMs - SUSPECT_MS);
  return recentReports.length > 1 && suspectWaitsOf(seen, broker).length === 0;
}

/** What keeps the broker demoted now, if anything does. */
export function currentEvidence(seen: ClusterWaits, broker: BrokerId): Evidence | undefined {
  const sinceMs = seen.nowMs - SUSPECT_MS;
  const waits = endingAfter(suspectWaitsOf(seen, broker), sinceMs);
  return waits.length === 0 ? undefined : evidenceOf(broker, waits, sinceMs);
}
