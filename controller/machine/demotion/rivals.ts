/* Decides what happens to a demoted broker when brokers of another node, its rivals, become suspect. */
import type { BrokerId } from "#base/ids.ts";
import type { AutomaticDemotion } from "#contract/demotion.ts";
import { OUTLIER_FACTOR } from "#contract/wait-report.ts";
import { type ClusterWaits, CURRENT_MS, endingAfter, evidenceAgainst, isSlow, verdictOf } from "./cluster-waits.ts";
import type { Probation } from "./probation.ts";
import { involves, isSlower, longestWaitMs, type SlowWait, slowTimeMs } from "./slow-waits.ts";
import { isHang, SUSPECT_MS, type Verdict, WINDOW_MS } from "./verdict.ts";

/** After a pause, the broker and its peers report the waits that it has caused within this time. */
const AFTER_PAUSE_MS = 1500;

export type Outcome =
  | "keep"
  /** Both hang, so neither is of use to the cluster. */
  | "demoteBoth"
  | "swap"
  /** The demotion ends, and the next verdict judges all brokers. */
  | "revert"
  /** The same, after a demotion that did not reduce the commit waits. */
  | "backOff";

export interface Incumbent {
  readonly broker: BrokerId;
  readonly demotion: AutomaticDemotion;
  readonly probation: Probation;
}

export function outcomeOf(seen: ClusterWaits, incumbent: Incumbent, { suspects, doubt }: Verdict): Outcome {
  const { broker, demotion, probation } = incumbent;
  const rivals = suspects.map((suspect) => suspect.broker);
  const rivalWaits = lastingWaitsOf(seen, rivals);
  if (rivalWaits.length === 0) return "keep";
  const ownWaits = currentWaitsOf(seen, broker).filter((wait) => !involves(wait, rivals));
  const [rivalMs, ownMs] = [longestWaitMs(rivalWaits), longestWaitMs(ownWaits)];
  const hasFailed =
    probation.leftAtMs !== null && !probation.hasHelped && !isSlower(demotion.waitMs, { thanMs: rivalMs });
  const isRivalHanging = doubt === null && rivalWaits.some(isHang);
  const reversal = hasFailed && !isRivalHanging ? "backOff" : "revert";

  // The rivals explain the demoted broker's waits too, as when the wrong end of a link was demoted.
  const together = verdictOf(seen, [broker]);
  const isBlamed = together.suspects.some((suspect) => suspect.broker === broker);
  if (together.doubt === null && together.suspects.length > 0 && !isBlamed) return reversal;

  if (isRivalHanging) return ownWaits.some(isHang) ? "demoteBoth" : "swap";
  // The cluster may need the broker's capacity, unless the broker would make the commit waits much longer.
  const isFarSlower = ownMs >= OUTLIER_FACTOR * rivalMs;
  if (isFarSlower || (doubt === "Busy" && isSlow(seen, broker))) return "keep";
  if (doubt !== null) return reversal;
  // The slowness of a broker's own disk or process did not move to the rivals, so they have a second fault.
  const [ownFaultMs, rivalFaultMs] = [longestLocalWaitMs(ownWaits), longestLocalWaitMs(rivalWaits)];
  if (hasFailed && ownFaultMs === 0) return "backOff";
  if (isSlower(rivalMs, { thanMs: ownMs })) return "swap";
  // A wait on a link can span several of the rival's writes, and would span as many of the demoted broker's.
  const hasWorseFault = ownMs >= rivalMs && rivalFaultMs > 0 && isSlower(ownFaultMs, { thanMs: rivalFaultMs });
  return hasFailed && !isSlower(ownMs, { thanMs: rivalMs }) && !hasWorseFault ? "backOff" : "keep";
}

/** The longest wait for a broker's own disk or process; 0 if there is none. */
const longestLocalWaitMs = (waits: readonly SlowWait[]): number =>
  longestWaitMs(waits.filter(({ reason }) => reason !== "SlowReplication"));

/** Empty once the demoted broker has recovered. An expired session is a finished pause. */
function currentWaitsOf(seen: ClusterWaits, broker: BrokerId): SlowWait[] {
  const waits = evidenceAgainst(seen, broker).filter(({ reason }) => reason !== "SessionExpired");
  return endingAfter(waits, seen.nowMs - CURRENT_MS).length > 0 ? endingAfter(waits, seen.nowMs - SUSPECT_MS) : [];
}

/** The recent waits of rivals that stay slow. One finished pause is no current wait, however long it was. */
function lastingWaitsOf(seen: ClusterWaits, rivals: readonly BrokerId[]): SlowWait[] {
  const isAmongUndemoted = ({ reporter, awaited }: SlowWait): boolean =>
    [reporter, awaited].every((id) => seen.state.brokers.get(id)?.demotion === undefined);
  const all = seen.evidence.filter((wait) => involves(wait, rivals) && isAmongUndemoted(wait));
  const pauses = all.filter(({ reason }) => reason === "Pauses" || reason === "SessionExpired");
  const [pause] = pauses.toSorted((a, b) => b.waitMs - a.waitMs);
  const isCausedByPause = ({ toMs }: SlowWait): boolean =>
    pause !== undefined && toMs > pause.fromMs && toMs <= pause.toMs + AFTER_PAUSE_MS;
  const waits = all.filter((wait) => !isCausedByPause(wait));
  const isCurrent = endingAfter(waits, seen.nowMs - CURRENT_MS).length > 0;
  const staysSlow = isCurrent && slowTimeMs(waits, seen.nowMs - WINDOW_MS) >= SUSPECT_MS;
  return staysSlow ? endingAfter(waits, seen.nowMs - SUSPECT_MS) : [];
}
