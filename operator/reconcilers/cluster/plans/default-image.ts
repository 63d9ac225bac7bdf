import { type KubernetesObject, objectKey, objectNameOf } from "../../../ports/kubernetes.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { FAILED_TEMPLATE_ANNOTATION, TEMPLATE_HASH_ANNOTATION } from "../../../specs/naming.ts";
import { conditionOf } from "../../conditions.ts";
import type { DemotionFields } from "../demotion/demotion-status.ts";
import type { BrokerPod } from "../observation/pods.ts";
import {
  imageOf,
  previousImageOf,
  replicasOf,
  requestedImageOf,
  templateOf,
  updateRevisionOf,
} from "./stateful-set-plan.ts";

/*
 * A changed default image rolls Clusters one after another: the first is the canary of all. Nothing is remembered:
 * whose turn it is follows from what the Clusters' StatefulSets and pods say, whichever operator looks.
 */

/** The progress of a Cluster's roll to the operator's image. `failed`: the previous image was restored. */
type Uptake = "done" | "behind" | "failed" | "rolling";

/** What is looked at of one Cluster. */
export interface Brokers {
  readonly statefulSet: KubernetesObject | null;
  readonly pods: readonly BrokerPod[];
}

/** Its image is the operator's, not one of its own. */
const isByDefault = ({ spec }: ClusterResource): boolean => spec.image === undefined || spec.image === "";

/** The image that the operator has requested for a Cluster's brokers; null before there are any. */
export function appliedImage({ status }: ClusterResource, { statefulSet, pods }: Brokers): string | null {
  if (statefulSet !== null || pods.length === 0) return requestedImageOf(statefulSet);
  // The StatefulSet is being recreated around its pods.
  return typeof status?.["image"] === "string" ? status["image"] : (pods[0]?.image ?? null);
}

/** An admission policy may rewrite the images of pods too, so the updated pods show what the new image is called. */
function hasPodWithOldImage({ statefulSet, pods }: Brokers): boolean {
  const updated = pods.filter(({ revision }) => revision === updateRevisionOf(statefulSet));
  const current = new Set([imageOf(templateOf(statefulSet)), ...updated.map(({ image }) => image)]);
  return pods.some(({ image }) => !current.has(image));
}

const demotedIdsOf = ({ status }: ClusterResource): number[] =>
  (status as DemotionFields | undefined)?.demotedBrokers?.map(({ id }) => id) ?? [];

function uptakeOf(cluster: ClusterResource, brokers: Brokers, brokerImage: string): Uptake {
  const { statefulSet, pods } = brokers;
  const image = appliedImage(cluster, brokers);
  // A stopped Cluster does not wait for its turn: its brokers would start from an image that may be too old.
  if (image === null || (replicasOf(statefulSet) === 0 && pods.length === 0)) return "done";
  if (image !== brokerImage) return hasFailed(statefulSet) ? "failed" : "behind";
  const previous = previousImageOf(statefulSet);
  const isNew = (previous !== null && previous !== brokerImage) || hasPodWithOldImage(brokers);
  if (!isNew) return "done";
  const revision = updateRevisionOf(statefulSet);
  // After healing, the brokers that are down have no replicas and may never return.
  const isHealed = conditionOf(cluster, "Healing")?.reason === "Healed";
  // A restarted pod is not ready while its broker is demoted.
  const demoted = demotedIdsOf(cluster);
  const isUp = (pod: BrokerPod): boolean => pod.isReady || (pod.isRunning && demoted.includes(pod.broker));
  const isSettled =
    revision !== null &&
    pods.length >= (replicasOf(statefulSet) ?? 0) &&
    pods.every((pod) => (isUp(pod) ? pod.revision === revision : isHealed));
  return isSettled ? "done" : "rolling";
}

function hasFailed(statefulSet: KubernetesObject | null): boolean {
  const annotations = statefulSet?.metadata.annotations ?? {};
  const [failed] = (annotations[FAILED_TEMPLATE_ANNOTATION] ?? "").split(" ");
  return failed !== "" && failed === annotations[TEMPLATE_HASH_ANNOTATION];
}

/**
 * The Cluster, as namespace/name, that takes the operator's image before this one; null when it is this one's turn. A
 * Cluster that is rolling comes first. Then comes one whose roll has failed, because the others would fail as well. The
 * rest follow by name, but those with a demoted broker come last, because their rolls would wait.
 * Paused Clusters do not count.
 */
export function waitsForTurn(
  cluster: ClusterResource,
  at: {
    /** Asked only of a Cluster that has yet to take the image. */
    readonly clusters: () => readonly ClusterResource[];
    readonly brokersOf: (cluster: ClusterResource) => Brokers;
    readonly brokerImage: string;
  },
): string | null {
  const inRow = (one: ClusterResource): boolean =>
    isByDefault(one) && !isPaused(one) && one.metadata.deletionTimestamp === undefined;
  const uptake = (one: ClusterResource): Uptake => uptakeOf(one, at.brokersOf(one), at.brokerImage);
  if (!inRow(cluster) || !["behind", "failed"].includes(uptake(cluster))) return null;
  const row = at
    .clusters()
    .filter(inRow)
    .map((one) => ({
      key: objectKey(objectNameOf(one)),
      uptake: uptake(one),
      hasDemotion: demotedIdsOf(one).length > 0,
    }))
    .sort((a, b) => Number(a.hasDemotion) - Number(b.hasDemotion) || (a.key < b.key ? -1 : 1));
  const firstOf = (kind: Uptake) => row.find((one) => one.uptake === kind);
  const turn = (firstOf("rolling") ?? firstOf("failed") ?? firstOf("behind"))?.key ?? null;
  return turn === objectKey(objectNameOf(cluster)) ? null : turn;
}
