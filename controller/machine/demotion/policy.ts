/* Decides when automatic demotions start and end (docs/reference/demotion.md). */
import type { BrokerId } from "#base/ids.ts";
import { isAutomatic, type Suspect } from "#contract/demotion.ts";
import type { DemotionEvent } from "../events.ts";
import { type BrokerRecord, clusterConfigOf, isAvailable } from "../state.ts";
import { type ClusterWaits, CURRENT_MS, endingAfter, verdictOf } from "./cluster-waits.ts";
import { demotionObstacle, demotesAutomatically, rivalDemotions } from "./demoted-brokers.ts";
import { nextPenaltyMs, type Penalty } from "./penalty.ts";
import { hasPassed, nextProbation, type Probation } from "./probation.ts";
import { type Incumbent, type Outcome, outcomeOf } from "./rivals.ts";
import { evidenceOf, involves, slowTimeMs } from "./slow-waits.ts";
import { isHang, SUSPECT_MS, type Verdict, WINDOW_MS } from "./verdict.ts";

/** What the policy remembers. Nothing of it is stored, so a new controller starts with `NEW_POLICY`. */
export interface Policy {
  readonly probations: ReadonlyMap<BrokerId, Probation>;
  readonly pastProbations: ReadonlyMap<BrokerId, Penalty>;
  /** Until its end, only a broker that hangs is demoted. */
  readonly backoff: Penalty | undefined;
  /** The suspects that have had the obstacle `Busy`, even if another obstacle has followed. */
  readonly busySuspects: readonly BrokerId[];
}

export const NEW_POLICY: Policy = {
  probations: new Map(),
  pastProbations: new Map(),
  backoff: undefined,
  busySuspects: [],
};

export interface PolicyStep {
  readonly policy: Policy;
  readonly events: readonly DemotionEvent[];
}

export interface Judgement extends PolicyStep {
  /** The brokers that delay commits, but are not demoted. */
  readonly suspects: readonly Suspect[];
  /** The brokers whose waits so far are no evidence. */
  readonly excused: readonly BrokerId[];
}

/** A demotion has started, has ended, or was taken over by an administrator. */
export function afterDemotionChanged(
  policy: Policy,
  { before, after, nowMs }: { before: BrokerRecord; after: BrokerRecord; nowMs: number },
): Policy {
  const probations = new Map(policy.probations);
  probations.delete(after.id);
  const pastProbations = new Map(policy.pastProbations);
  if (isAutomatic(before.demotion) && after.demotion === undefined && after.storageId === before.storageId) {
    pastProbations.set(after.id, { durationMs: before.demotion.probationMs, endMs: nowMs });
  }
  return { ...policy, probations, pastProbations };
}

/** Advances the probations, and ends the demotions that are over. */
export function reviewDemotions(
  policy: Policy,
  seen: ClusterWaits,
  remainingMembersOf: (broker: BrokerId) => ReadonlySet<BrokerId>,
): PolicyStep {
  const probations = new Map<BrokerId, Probation>();
  const events: DemotionEvent[] = [];
  for (const { id: broker, demotion } of seen.state.brokers.values()) {
    if (!isAutomatic(demotion)) continue;
    const demoted = { broker, demotion, remainingMembers: () => remainingMembersOf(broker) };
    const probation = nextProbation(seen, demoted, policy.probations.get(broker));
    probations.set(broker, probation);
    const isOver = !demotesAutomatically(seen.state) || hasPassed(seen, demoted, probation);
    if (isOver) events.push({ kind: "demotionEnded", broker, cause: "demotion-ended" });
  }
  return { policy: { ...policy, probations }, events };
}

/**
 * Acts on the verdict. `policy` must have been reviewed for the same state.
 * @param unixTimeMs  The start of a new demotion.
 */
export function judge(policy: Policy, seen: ClusterWaits, unixTimeMs: number): Judgement {
  const judgement = actOn(verdictOf(seen), { policy, seen, unixTimeMs });
  const busySuspects = judgement.suspects
    .filter(({ broker, obstacle }) => obstacle === "Busy" || policy.busySuspects.includes(broker))
    .map(({ broker }) => broker);
  const isListed = ({ broker }: Suspect): boolean => judgement.suspects.some((suspect) => suspect.broker === broker);
  const suspects = [...judgement.suspects, ...busyLeadersOf(seen).filter((leader) => !isListed(leader))];
  return { ...judgement, policy: { ...judgement.policy, busySuspects }, suspects };
}

interface Situation {
  readonly policy: Policy;
  readonly seen: ClusterWaits;
  readonly unixTimeMs: number;
}

function actOn(verdict: Verdict, situation: Situation): Judgement {
  const { policy, seen } = situation;
  const unchanged: Judgement = { policy, events: [], suspects: [], excused: [] };
  const ids = verdict.suspects.map(({ broker }) => broker);
  if (ids.length === 0) return unchanged;
  const isBackingOff = policy.backoff !== undefined && seen.nowMs < policy.backoff.endMs;
  const isHanging = verdict.suspects.some(isHang);
  const obstacle = verdict.doubt ?? demotionObstacle(seen.state, ids, { isHanging, isBackingOff });
  // Waits stay in the history for longer than the load that has excused them.
  const wasBusy = !isHanging && ids.some((broker) => policy.busySuspects.includes(broker));
  if (wasBusy && verdict.doubt === null) return { ...unchanged, excused: ids };
  if (obstacle === null) return { ...unchanged, events: demotionsOf(verdict, situation) };
  const step = contest(verdict, situation);
  if (step.events.length > 0) return { ...unchanged, ...step };
  return { ...unchanged, suspects: verdict.suspects.map((suspect) => ({ ...suspect, obstacle })) };
}

/** Demotes the suspects that are still slow. */
function demotionsOf({ suspects }: Verdict, { policy, seen, unixTimeMs }: Situation): DemotionEvent[] {
  const { nowMs } = seen;
  const current = endingAfter(seen.evidence, nowMs - CURRENT_MS);
  const firstMs = clusterConfigOf(seen.state).brokerDemotionProbationMs;
  return suspects
    .filter(({ broker }) => current.some((wait) => involves(wait, [broker])))
    .map(({ broker, ...evidence }) => {
      const probationMs = nextPenaltyMs(policy.pastProbations.get(broker), { firstMs, nowMs });
      return { kind: "brokerDegraded", broker, demotion: { ...evidence, sinceMs: unixTimeMs, probationMs } };
    });
}

/** Weighs the suspects against the automatic demotions of other nodes. */
function contest(verdict: Verdict, situation: Situation): PolicyStep {
  const { policy, seen } = situation;
  const rivals = verdict.suspects.map(({ broker }) => broker);
  const incumbents = rivalDemotions(seen.state, rivals).flatMap(({ id: broker, demotion }): Incumbent[] =>
    isAutomatic(demotion) ? [{ broker, demotion, probation: policy.probations.get(broker)! }] : [],
  );
  const outcomes = incumbents.map((incumbent) => ({ ...incumbent, outcome: outcomeOf(seen, incumbent, verdict) }));
  // One demotion that is kept prevents the swap, so ending another would only reinstate a slow broker.
  const staying: Outcome[] = ["keep", "demoteBoth"];
  if (outcomes.some(({ outcome }) => outcome === "keep")) staying.push("swap");
  const reverted = outcomes.filter(({ outcome }) => !staying.includes(outcome));
  const events: DemotionEvent[] = reverted.map(({ broker }) => ({
    kind: "demotionEnded",
    broker,
    cause: "demotion-reverted",
  }));
  // After a swap, the next verdict would find two slow brokers, and demote neither.
  const demotesRivals = outcomes.every(({ outcome }) => outcome === "swap" || outcome === "demoteBoth");
  if (outcomes.length > 0 && demotesRivals) events.push(...demotionsOf(verdict, situation));
  const useless = outcomes.filter(({ outcome }) => outcome === "backOff");
  return { policy: useless.length === 0 ? policy : backingOff(situation, useless), events };
}

function backingOff({ policy, seen }: Situation, useless: readonly Incumbent[]): Policy {
  const { nowMs } = seen;
  const firstMs = clusterConfigOf(seen.state).brokerDemotionProbationMs;
  const durationMs = nextPenaltyMs(policy.backoff, { firstMs, nowMs });
  // A link has two ends, so the controller may try the other end once.
  const mayTryOtherEnd =
    durationMs === firstMs && useless.every(({ demotion }) => demotion.reason === "SlowReplication");
  return { ...policy, backoff: { durationMs, endMs: mayTryOtherEnd ? nowMs : nowMs + durationMs } };
}

function busyLeadersOf({ state, nowMs, busyLeaders }: ClusterWaits): Suspect[] {
  const sinceMs = nowMs - WINDOW_MS;
  return [...busyLeaders]
    .filter(([broker, waits]) => isAvailable(state, broker) && slowTimeMs(waits, sinceMs) >= SUSPECT_MS)
    .map(([broker, waits]) => ({ broker, ...evidenceOf(broker, waits, sinceMs), obstacle: "Busy" }));
}
