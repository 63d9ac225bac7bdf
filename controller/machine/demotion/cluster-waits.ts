/* What the brokers have reported, and the questions that the demotion policy asks about it. */
import type { BrokerId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import { isAutomatic } from "#contract/demotion.ts";
import { isAvailable, type State } from "../state.ts";
import { type Saturation, saturationOf } from "./saturation.ts";
import { otherEnd, type SlowWait, slowTimeMs, waitsAgainst } from "./slow-waits.ts";
import { degradationVerdict, HANG_MS, type ReceivedReport, SUSPECT_MS, type Verdict, WINDOW_MS } from "./verdict.ts";

/** A broker that is silent for longer may be dead, and a broker without a newer slow wait may have recovered. */
export const CURRENT_MS = 2500;
/** A peer that has been silent for longer may be in a pause, which it can report only afterwards. */
const PEER_SILENCE_MS_MAX = 1000;
/** A broker is slow now if it was slow for this long within `SUSPECT_MS`. */
const SLOW_NOW_MS = 1500;

export interface Reports {
  readonly state: State;
  /** On the controller's monotonic clock, like all times of the policy. */
  readonly nowMs: number;
  /** The slow waits of the last `WINDOW_MS`. */
  readonly waits: readonly SlowWait[];
  reportsOf(broker: BrokerId): readonly ReceivedReport[];
  /** From when the broker's waits count; ∞ before its first report. */
  observedFromMs(broker: BrokerId): number;
  /** ∞ without a session. */
  silenceMs(broker: BrokerId): number;
}

export type ClusterWaits = Reports & Saturation;

export function clusterWaitsOf(reports: Reports): ClusterWaits {
  const { state, nowMs, waits } = reports;
  const options = { sinceMs: nowMs - WINDOW_MS, isAvailable: (id: BrokerId) => isAvailable(state, id) };
  return { ...reports, ...saturationOf(waits, options) };
}

/** The waits with which the broker has delayed commits, or would have as a member of an ISR. */
export function evidenceAgainst(seen: ClusterWaits, broker: BrokerId): SlowWait[] {
  return waitsAgainst(broker, seen.evidence).filter((wait) => {
    const other = otherEnd(wait, broker);
    return other === broker || (isAvailable(seen.state, other) && seen.silenceMs(other) <= PEER_SILENCE_MS_MAX);
  });
}

export const endingAfter = (waits: readonly SlowWait[], sinceMs: number): SlowWait[] =>
  waits.filter(({ toMs }) => toMs >= sinceMs);

export const isSlow = (seen: ClusterWaits, broker: BrokerId): boolean =>
  slowTimeMs(evidenceAgainst(seen, broker), seen.nowMs - SUSPECT_MS) >= SLOW_NOW_MS;

/** Whether the broker's disk or process hangs. A cut link is no such fault: the broker still serves its clients. */
export function isHung(seen: ClusterWaits, broker: BrokerId): boolean {
  const current = endingAfter(seen.waits, seen.nowMs - CURRENT_MS);
  const diskWaits = current.filter(({ reporter, reason }) => reporter === broker && reason === "SlowDisk");
  const isObserved = seen.observedFromMs(broker) <= seen.nowMs;
  return diskWaits.some(({ waitMs }) => waitMs >= HANG_MS) || (isObserved && seen.silenceMs(broker) >= HANG_MS);
}

/** @param reinstated  Demoted brokers that the verdict judges as if they were not demoted. */
export function verdictOf(seen: ClusterWaits, reinstated: readonly BrokerId[] = []): Verdict {
  const { state, nowMs, evidence: waits } = seen;
  const brokers = [...state.brokers.values()]
    .filter(({ id }) => isAvailable(state, id) || reinstated.includes(id))
    .map(({ id, node }) => ({ id, node, reports: seen.reportsOf(id) }));
  let leaderCounts: ReadonlyMap<BrokerId, number> | undefined;
  const leaderCount = (broker: BrokerId): number => (leaderCounts ??= leaderCountsOf(state)).get(broker) ?? 0;
  const demoted = [...state.brokers.values()].filter(
    ({ id, demotion }) => isAutomatic(demotion) && !reinstated.includes(id),
  );
  const degradedNodes = new Set(demoted.flatMap(({ node }) => node ?? []));
  return degradationVerdict({ nowMs, brokers, waits, degradedNodes, leaderCount });
}

function leaderCountsOf(state: State): Map<BrokerId, number> {
  const counts = new Map<BrokerId, number>();
  for (const rows of state.partitions.values()) for (const { leader } of rows) addCount(counts, leader, 1);
  return counts;
}
