import type { ReplacementDrain } from "#contract/drain.ts";
import type { BrokerOverview, ClusterOverview } from "../../../ports/cluster-overview.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { NodeRequest } from "../../../specs/placeholder.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { Action } from "../actions/actions.ts";
import type { Successor } from "../actions/successor.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { cannotStart } from "../observation/pods.ts";
import { claimOfBroker } from "./outdated-volumes.ts";
import { isRunningDemoted } from "../demotion/blocking-demotion.ts";

/** A new pod is unschedulable for a moment, while its old PVC disappears and its new PVC is bound. */
const SCHEDULING_MS = 30_000;
/** Kubernetes reports nothing on the pod while a provisioner fails. */
const START_MS = 300_000;

/** What each step of a volume replacement reads. */
export interface Situation extends ClusterObserved {
  readonly status: ClusterOverview;
  /** The brokers below `spec.replicas` whose volumes are outdated. */
  readonly outdated: readonly number[];
  /** `spec.replicas`, plus the temporary brokers that follow them without a gap. */
  readonly brokers: number;
  /** The number of nodes of the brokers below `spec.replicas`. */
  readonly nodesMin: number;
  readonly areLocationsKnown: boolean;
}

/** The next step. Without `brokers` or `drains`, these stay as they are. */
export interface Step {
  readonly conditionState: ConditionState;
  readonly brokers?: number;
  readonly drains?: ReadonlyMap<number, ReplacementDrain>;
  readonly actions?: readonly Action[];
  /** Creates a placeholder pod, or keeps an existing one. See `withPlaceholder`. */
  readonly placeholder?: NodeRequest | "keep" | undefined;
  /** The PVC that the placeholder makes room for. The placeholder is deleted only if a dry run admits it. */
  readonly nextClaim?: Successor | undefined;
  readonly awaitsDemotion?: true;
}

export const working = (message: string, changes: Omit<Step, "conditionState"> = {}): Step => ({
  conditionState: condition("True", "ReplacingVolumes", message),
  ...changes,
});

/** An administrator must act. */
export const blocked = (message: string): Step => ({
  conditionState: condition("False", "VolumeReplacementBlocked", message),
});

export const idsBetween = (first: number, end: number): number[] =>
  Array.from({ length: end - first }, (_, index) => first + index);

export const brokerIn = ({ status }: Situation, broker: number): BrokerOverview | undefined =>
  status.brokers.find(({ id }) => id === broker);

export function isRunning(situation: Situation, id: number): boolean {
  const [broker, pod] = [brokerIn(situation, id), situation.pods.find((one) => one.broker === id)];
  const hasSession = broker !== undefined && broker.sessionAgeMs !== null && !broker.isFenced && !broker.isShuttingDown;
  const isUp = pod !== undefined && !pod.isTerminating && (pod.isReady || isRunningDemoted(pod, situation.status));
  return hasSession && isUp && claimOfBroker(situation, id)?.isPending === false;
}

/** Waits for brokers on new volumes; null once all of them run. */
export function awaitStart(situation: Situation, brokers: readonly number[]): Step | null {
  const { cluster, pods, nowMs } = situation;
  const starting = brokers.filter((id) => !isRunning(situation, id));
  if (starting.length === 0) return null;
  const subject = `${starting[0]! < cluster.spec.replicas ? "" : "temporary "}broker ${starting.join(", ")}`;
  const own = pods.filter(({ broker }) => starting.includes(broker));
  if (own.length === 0) {
    const { statefulSet } = namesOf(cluster.metadata.name);
    return working(`Waiting for StatefulSet ${statefulSet} to create the pod of ${subject}; see its Events.`);
  }
  const stuck = own.find(
    (pod) => !pod.isReady && nowMs - pod.waitsSinceMs >= (cannotStart(pod) ? SCHEDULING_MS : START_MS),
  );
  if (stuck === undefined) return working(`Starting ${subject}.`);
  const why = stuck.waitsFor === null ? "" : `: ${stuck.waitsFor} (${stuck.waitsMessage})`;
  const storageClass = cluster.spec.storage?.storageClass;
  const provider = storageClass === undefined ? "the default StorageClass" : `StorageClass ${storageClass}`;
  const claim = claimOfBroker(situation, stuck.broker);
  const size = claim === undefined ? "" : ` with size ${claim.requested}`;
  const needs =
    claim?.isPending === false
      ? "a node that can mount its volume; see Degraded"
      : `a free node, and a volume of ${provider}${size}`;
  const isUnused = claim?.temporaryFor !== undefined && !claim.isPending && !brokerIn(situation, stuck.broker);
  const alternative = isUnused ? ` It has never run, so you can also delete PVC ${claim.name} and its pod.` : "";
  const next = stuck.node === "" ? `It needs ${needs}.${alternative}` : "Check its Events and its log.";
  return blocked(`Cannot start ${subject}. Pod ${stuck.name} is not ready${why}. ${next}`);
}
