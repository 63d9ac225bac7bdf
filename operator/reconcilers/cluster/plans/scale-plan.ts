import type { BrokerId } from "#base/ids.ts";
import { isAutomatic } from "#contract/demotion.ts";
import { stallText } from "#contract/stalled-moves.ts";
import { isSameReplacement, type ReplacementDrain } from "#contract/drain.ts";
import {
  type BrokerOverview,
  type ClusterOverview,
  demotedBrokers,
  isVacated,
} from "../../../ports/cluster-overview.ts";
import { hashOf } from "../../../specs/hash.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import { heldBy, type MoveRequest } from "../../reassignment-requests.ts";
import { blockingBrokerOf, blockingDemotionText, degradedDrainNote } from "../demotion/blocking-demotion.ts";
import { setAsideWarning } from "../status/set-aside-warning.ts";

export interface ScaleInput {
  /** Brokers that there are to be. */
  readonly wanted: number;
  readonly brokersPerNode: number;
  /** Replicas of the StatefulSet; null when there is none yet. */
  readonly present: number | null;
  /** Brokers that have a pod. */
  readonly pods: ReadonlySet<number>;
  /** Null while the controller does not decide: nothing is known then, and nothing removed. */
  readonly status: ClusterOverview | null;
  /** New brokers were being given their share when this was last looked at. */
  readonly wasLevelling: boolean;
  /** Partitions that levelling had left to do, as the controller said last; null when it has not been asked. */
  readonly rebalanceLeft: number | null;
  /** See `ClusterMemory.balancedLayout`. */
  readonly balancedLayout: string | null;
  readonly excludedTopics: readonly string[];
  /** See `areLocationsKnown`. */
  readonly areLocationsKnown: boolean;
  /** Null unless a volume replacement is in progress. */
  readonly replacement: ReplacementScale | null;
}

/** What a volume replacement requires of scaling. */
export interface ReplacementScale {
  /** The number of temporary brokers that exist. `ScaleInput.wanted` includes those that are still needed. */
  readonly temporaryCount: number;
  readonly drains: ReadonlyMap<number, ReplacementDrain>;
}

export interface ScalePlan {
  /** Replicas that the StatefulSet is to have now. */
  readonly replicas: number;
  readonly requests: readonly MoveRequest[];
  /** Brokers that left empty: their claims may go. */
  readonly emptied: readonly number[];
  /** Null when nothing is being scaled. */
  readonly conditionState: ConditionState | null;
  readonly isLevelling: boolean;
  /** With a rebalance request: a hash of what decides whether the empty brokers can get replicas. */
  readonly layout?: string;
}

/**
 * Up: the pods first, then their share of the partitions. Down: drain first; a pod goes only when nothing is assigned
 * to its broker and it has confirmed the removal of its data. A StatefulSet can give up its highest ordinals only.
 */
export function planScale(input: ScaleInput): ScalePlan {
  const { wanted, present, status } = input;
  const rest = { requests: [], emptied: [], conditionState: null, isLevelling: false };
  if (present === null) return { ...rest, replicas: wanted };
  if (status === null)
    return { ...rest, replicas: Math.max(present, wanted), conditionState: withoutController(input) };
  const requests = status.brokers.filter(({ id }) => id < wanted).flatMap((broker) => drainRequests(input, broker));
  const leaving = status.brokers.filter(({ id }) => id >= wanted).map(({ id }) => id);
  if (present > wanted || leaving.length > 0) return planDown(input, { status, leaving, requests });
  // Temporary brokers get only the replicas of a drain, and replaced brokers get those back.
  if (input.replacement !== null) return { ...rest, replicas: wanted, requests };
  return planLevelling(input, { status, requests });
}

/** A broker drains if it is leaving, or if its volume is being replaced. */
function drainRequests(input: ScaleInput, broker: BrokerOverview): MoveRequest[] {
  const replacement = input.replacement?.drains.get(broker.id);
  const isDraining = broker.id >= input.wanted || replacement !== undefined;
  if (isDraining === broker.isDraining && isSameReplacement(broker.replacement, replacement)) return [];
  return [{ kind: "drainBroker", broker: broker.id, isDraining, ...(replacement && { replacement }) }];
}

/** Scaling that has started is not complete just because its progress is unknown. */
function withoutController({ wanted, present, wasLevelling }: ScaleInput): ConditionState | null {
  const message = "waits for the controller, and its progress is unknown; see Ready.";
  if ((present ?? 0) > wanted) return condition("True", "ScalingDown", `The scale-down ${message}`);
  return wasLevelling ? condition("True", "ScalingUp", `The scale-up ${message}`) : null;
}

/** The bytes of the running copies only, so 0 would suggest that the queued partitions are empty. */
export const copyNote = ({ partitions: { bytesLeft } }: ClusterOverview): string =>
  bytesLeft === null || bytesLeft === 0 ? "" : `, ${bytesLeft} bytes to copy`;

const hasData = (status: ClusterOverview, broker: number): boolean =>
  heldBy(status, broker) > 0 || status.brokers.some(({ id, setAside }) => id === broker && setAside !== undefined);

function awaitedRelease({ brokers }: ClusterOverview, wanted: number): ConditionState | null {
  const warning = setAsideWarning(brokers.filter(({ id }) => id >= wanted));
  return warning === null ? null : condition("False", "ScaleDownRefused", `${warning} The scale-down then continues.`);
}

function keptNote({ brokers }: ClusterOverview, leaving: readonly BrokerId[]): string {
  const kept = brokers.reduce((sum, { id, retained }) => sum + (leaving.includes(id) ? retained : 0), 0);
  if (kept === 0) return "";
  return ` ${kept} of them have moved, but their old copies are kept until the partitions can spare them.`;
}

function planDown(
  input: ScaleInput,
  { status, leaving, requests }: { status: ClusterOverview; leaving: readonly BrokerId[]; requests: MoveRequest[] },
): ScalePlan {
  const { wanted, brokersPerNode, present, pods, replacement } = input;
  // A broker that holds data must run to be emptied, even if it has no pod now: a Cluster made anew may ask for fewer.
  const holders = leaving.filter((broker) => hasData(status, broker));
  const from = Math.max(present ?? 0, wanted, ...holders.map((broker) => broker + 1));
  const highest = Math.max(0, ...status.partitions.factors);
  // Replicas that have a node each keep one each.
  const regular = from - (replacement?.temporaryCount ?? 0);
  const least = regular >= highest * brokersPerNode ? highest * brokersPerNode : highest;
  if (least > wanted) {
    const left = least === highest ? `${wanted} brokers` : `${wanted / brokersPerNode} nodes`;
    const message =
      `${left} cannot hold topics with replication factor ${highest}. Lower the replication factor of those topics ` +
      `first, or set spec.replicas to ${least} or more.`;
    return {
      replicas: from,
      requests,
      emptied: [],
      isLevelling: false,
      conditionState: condition("False", "ScaleDownRefused", message),
    };
  }
  for (const broker of status.brokers) if (broker.id >= wanted) requests.push(...drainRequests(input, broker));
  // Only whole steps from the top: what a StatefulSet gives up is always its highest ordinal.
  let replicas = from;
  const isMarked = (id: number): boolean => status.brokers.every((broker) => broker.id !== id || broker.isDraining);
  while (replicas > wanted && !hasData(status, replicas - 1) && isMarked(replicas - 1)) replicas--;
  // The brokers of a node leave together.
  replicas = Math.min(from, Math.ceil(replicas / brokersPerNode) * brokersPerNode);
  const gone = leaving.filter(
    (id) =>
      id >= replicas &&
      !hasData(status, id) &&
      isMarked(id) &&
      !pods.has(id) &&
      (status.brokers.find((broker) => broker.id === id)?.isFenced ?? false),
  );
  for (const broker of gone) requests.push({ kind: "removeBroker", broker });
  const conditionState = drainCondition(status, { leaving, wanted, present: present ?? 0 });
  return { replicas, requests, emptied: gone, isLevelling: false, conditionState };
}

function drainCondition(
  status: ClusterOverview,
  { leaving, wanted, present }: { leaving: readonly BrokerId[]; wanted: number; present: number },
): ConditionState {
  const busy = leaving.filter((broker) => heldBy(status, broker) > 0);
  if (busy.length === 0) {
    const message =
      leaving.length === 0
        ? `Removing ${present - wanted} pods whose brokers are not registered.`
        : `Broker ${leaving.join(", ")} is drained and is being removed.`;
    return awaitedRelease(status, wanted) ?? condition("True", "ScalingDown", message);
  }
  const partitions = busy.reduce((sum, broker) => sum + heldBy(status, broker), 0);
  const progress = `Draining broker ${busy.join(", ")}: ${partitions} partitions remain`;
  const stalls = status.stalledMoves?.filter(({ blocksDrain }) => blocksDrain) ?? [];
  if (stalls.length === 0) {
    const notes = `${keptNote(status, leaving)}${degradedDrainNote(status, busy)}`;
    return condition("True", "ScalingDown", `${progress}${copyNote(status)}.${notes}`);
  }
  const cancel = `To cancel the scale-down, set spec.replicas to ${Math.max(...leaving) + 1}.`;
  return condition("False", "ScaleDownBlocked", `${progress}. ${stallText(stalls)} ${cancel}`);
}

/** While brokers are missing. Null if neither a new broker nor a started rebalance waits for them. */
function awaitedBrokers({ wanted, present, wasLevelling }: ScaleInput, status: ClusterOverview): ConditionState | null {
  const brokers = status.brokers.filter(({ id }) => id < wanted);
  const down = brokers.filter((broker) => broker.isFenced && !isVacated(broker)).map(({ id }) => id);
  if ((present ?? 0) < wanted || brokers.length < wanted) {
    const registered = brokers.filter(({ isFenced }) => !isFenced).length;
    return condition("True", "ScalingUp", `${registered} of ${wanted} brokers have registered.`);
  }
  const message = `The scale-up continues when broker ${down.join(", ")} is running again; see Degraded.`;
  return wasLevelling ? condition("True", "ScalingUp", message) : null;
}

function planLevelling(
  input: ScaleInput,
  { status, requests }: { status: ClusterOverview; requests: MoveRequest[] },
): ScalePlan {
  const { wanted, wasLevelling, rebalanceLeft, balancedLayout, excludedTopics, areLocationsKnown } = input;
  const base = { replicas: wanted, requests, emptied: [] };
  const registered = status.brokers.filter(({ id, isFenced }) => id < wanted && !isFenced);
  if (registered.length + status.brokers.filter(isVacated).length < wanted) {
    return { ...base, isLevelling: wasLevelling, conditionState: awaitedBrokers(input, status) };
  }
  const replicas = status.brokers.reduce((sum, { assigned }) => sum + assigned, 0);
  // The controller returns exactly the replicas that healing took. A rebalance would move others too.
  const returning = new Set<number>(status.healing?.returning?.map(({ broker }) => broker));
  const isEmpty = (id: number): boolean => heldBy(status, id) === 0 && !returning.has(id);
  const newcomers = replicas < 2 * wanted ? [] : registered.filter(({ id }) => isEmpty(id));
  const locations = registered.map(({ id, node, rack }) => [id, node ?? null, rack, isEmpty(id)]);
  const layout = hashOf({ locations, excludedTopics, demoted: demotedBrokers(status).map(({ id }) => id) });
  const isLevelling = (newcomers.length > 0 && layout !== balancedLayout) || (wasLevelling && rebalanceLeft !== 0);
  if (!isLevelling) return { ...base, isLevelling: false, conditionState: null };
  if (!areLocationsKnown) {
    const waiting = "Partitions move to the new brokers when their nodes and racks are known; see RacksKnown.";
    return { ...base, isLevelling, conditionState: condition("True", "ScalingUp", waiting) };
  }
  requests.push({ kind: "rebalance" });
  const { stalls } = status.partitions;
  if (stalls.length > 0) {
    return { ...base, isLevelling, layout, conditionState: condition("False", "ScaleUpBlocked", stallText(stalls)) };
  }
  const demoted =
    status.partitions.reassigning === 0 && (rebalanceLeft ?? 0) > 0 ? blockingBrokerOf(status) : undefined;
  if (demoted !== undefined) {
    const waiting = condition("True", "ScalingUp", blockingDemotionText("The scale-up", demoted));
    const conditionState = { ...waiting, needsAdministrator: !isAutomatic(demoted.demotion) };
    return { ...base, isLevelling, layout, conditionState };
  }
  const left = rebalanceLeft === null ? "" : `; ${rebalanceLeft} partitions remain`;
  const message = `Moving partitions to the new brokers${left}${copyNote(status)}.`;
  return { ...base, isLevelling, layout, conditionState: condition("True", "ScalingUp", message) };
}
