import { faultToleranceAdvice } from "#contract/fault-tolerance.ts";
import { shownFailure } from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";
import { stallText } from "#contract/stalled-moves.ts";
import { REMOTE_STORAGE_KEY } from "#contract/tiering-conflict.ts";
import { listNames } from "../../ports/cluster-overview.ts";
import type { TopicConditionType } from "../../resources/conditions.ts";
import { configTexts } from "../../resources/kafka-config.ts";
import { isPaused } from "../../specs/custom-resources.ts";
import { keptConfig, shrinkProblem, sourceWarning } from "../../specs/topic-requests.ts";
import { awaitedStoreOf } from "../awaited-store.ts";
import { offlineConditionOf } from "../offline-condition.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import { conditionsOf, type ConditionState, type ConditionStates, condition } from "../conditions.ts";
import { intactOf } from "../damage-condition.ts";
import { exclusionNote } from "../exclusion-note.ts";
import { isSettling } from "../settling.ts";
import type { Status } from "../status-writer.ts";
import { summaryOf } from "../summary.ts";
import { pruneAdvice } from "./deletion-delay.ts";
import { type TopicObserved, type TopicPlan, topicNameOf } from "./topic-plan.ts";

function readyOf(observed: TopicObserved, plan: TopicPlan): ConditionState {
  const { topic, refusals } = observed;
  const { blocker, row, partitions, problems } = plan;
  if (blocker !== null) {
    const isPassing = ["ControllerNotReady", "WaitingForRestore", "RacksPending"].includes(blocker.reason);
    return condition(isPassing ? "Unknown" : "False", blocker.reason, blocker.message);
  }
  const [refusal] = refusals.values();
  if (row === null) {
    if (refusal !== undefined) {
      if (awaitsBrokers(observed)) return waitingForBrokers(observed);
      if (lacksObjectStore(observed)) return WAITING_FOR_STORE;
      return condition("False", "NotCreated", `The controller rejected the topic: ${refusal} The operator retries.`);
    }
    return condition("False", "Creating", "The topic is being created.");
  }
  const { offline, underMinIsr: below } = partitions;
  if (offline.count > 0) return offlineConditionOf(partitions, { cluster: clusterNameOf(topic), topic: row.name });
  if (partitions.awaitingRestore.count > 0) {
    // Without a count, so that the status of every Topic is not written for every partition.
    return condition("False", "Loading", "The topic is being restored; see the Cluster's condition Restored.");
  }
  const awaited = awaitedStoreOf(partitions, { cluster: clusterNameOf(topic), topic: row.name });
  if (awaited !== null) return awaited;
  if (below.count > 0) return condition("False", "BelowMinIsr", `Below min ISR: partition ${listNames(below)}.`);
  if (problems.length > 0) {
    const message = `${problems.join("; ")}. Correct spec.config; all other settings are applied.`;
    return condition("False", "InvalidConfig", message);
  }
  const shrink = shrinkProblem(topic.spec, row);
  if (shrink !== null) return condition("False", "PartitionsCannotShrink", shrink);
  const [violation] = observed.violations.values();
  if (violation !== undefined) return condition("False", violation.violatedLimit, violation.errorMessage);
  if (plan.sharingProblem !== null) return condition("False", "SharingNotAllowed", plan.sharingProblem);
  return (
    unfulfilled(observed, plan) ??
    mirroredOf(row) ??
    condition("True", "Serving", "Every partition has a leader and enough in-sync replicas.")
  );
}

function mirroredOf({ mirror }: TopicRow): ConditionState | null {
  if (mirror === undefined) return null;
  const { sourceClusterId } = mirror;
  const failure = shownFailure(mirror);
  if (failure !== undefined) return condition("False", "MirrorFailed", `${failure.reason}: ${failure.message}`);
  const message = `The topic is mirrored from cluster ${sourceClusterId}, and rejects producers until it is promoted.`;
  return condition("True", "Mirrored", message);
}

function mirrorStatusOf({ topic }: TopicObserved, row: TopicRow): { mirror?: string; warning?: string } {
  const { mirror, closedLogs } = row;
  const state = mirror === undefined ? closedLogs && "promoted" : shownFailure(mirror) ? "failed" : mirror.state;
  const warning = sourceWarning(topic.spec, row);
  return { ...(state !== undefined && { mirror: state }), ...(warning !== null && { warning }) };
}

function keptConfigOf({ topic }: TopicObserved, row: TopicRow): { keptConfig?: Record<string, string> } {
  const kept = keptConfig(topic.spec, row);
  return Object.keys(kept).length === 0 ? {} : { keptConfig: kept };
}

/** Brokers that the Cluster asks for have yet to register, and with them the replication factor can be met. */
function awaitsBrokers({ topic, cluster, status }: TopicObserved): boolean {
  const replicas = cluster?.spec.replicas ?? 0;
  const needed = topic.spec.replicationFactor ?? replicas;
  return (status?.brokers.count ?? 0) < needed && needed <= replicas;
}

/** The controller rejects `remote.storage.enable` until a roll has brought the Cluster's store to every broker. */
function lacksObjectStore({ topic, cluster, status }: TopicObserved): boolean {
  const isWanted = configTexts(topic.spec.config)[REMOTE_STORAGE_KEY]?.toLowerCase() === "true";
  return isWanted && cluster?.spec.objectStore !== undefined && status?.brokers.hasObjectStore === false;
}

const WAITING_FOR_STORE = condition(
  "False",
  "WaitingForBrokers",
  "The spec is applied once every broker runs with the Cluster's object store.",
);

function waitingForBrokers({ cluster, status }: TopicObserved): ConditionState {
  const message = `Waiting for brokers: ${status?.brokers.count} of ${cluster?.spec.replicas} have registered.`;
  return condition("False", "WaitingForBrokers", message);
}

/** What was asked for and is not done; a lack of brokers explains why the controller refused to replicate. */
function unfulfilled(observed: TopicObserved, { partitions }: TopicPlan): ConditionState | null {
  const { topic, refusals, status } = observed;
  const { replicationFactor } = topic.spec;
  const there = status?.brokers.count ?? 0;
  const isShort =
    replicationFactor !== undefined &&
    replicationFactor > there &&
    partitions.factors.some((one) => one !== replicationFactor);
  const refused = [...refusals].filter(([key]) => !isShort || key !== "replicate").map(([, message]) => message);
  const also = refused.length === 0 ? "" : `The controller rejected the change: ${refused.join("; ")}`;
  if (refusals.has("configure") && lacksObjectStore(observed)) return WAITING_FOR_STORE;
  if (!isShort) return also === "" ? null : condition("False", "ChangeRefused", also);
  if (also === "" && awaitsBrokers(observed)) return waitingForBrokers(observed);
  const message =
    `Replication factor ${replicationFactor} exceeds the number of brokers (${there}). Raise the Cluster's ` +
    "spec.replicas, or lower the replication factor.";
  return condition("False", "TooFewBrokers", also === "" ? message : `${message} ${also}`);
}

function replicatedOf({ blocker, row, partitions }: TopicPlan): ConditionState {
  if (blocker !== null || row === null)
    return condition("Unknown", "NoTopic", "This Topic does not manage a topic yet; see Ready.");
  const short = partitions.notWhole;
  if (short.count > 0)
    return condition(
      "False",
      "UnderReplicated",
      `Not in sync: partition ${listNames(short)}.${exclusionNote(partitions)}`,
    );
  return condition("True", "InSync", "Every replica is in sync.");
}

function replicasIntactOf({ topic }: TopicObserved, { blocker, row, partitions }: TopicPlan): ConditionState {
  if (blocker !== null || row === null)
    return condition("Unknown", "NoTopic", "This Topic does not manage a topic yet; see Ready.");
  return intactOf(partitions, { cluster: clusterNameOf(topic), prefix: "partition " });
}

function reassigningOf({ blocker, row, partitions }: TopicPlan): ConditionState {
  if (blocker?.reason === "ControllerNotReady") return condition("Unknown", blocker.reason, blocker.message);
  if (blocker !== null || row === null)
    return condition("False", "NoTopic", "This Topic does not manage a topic yet; see Ready.");
  const { reassigning: moving, bytesLeft: bytes } = partitions;
  if (moving === 0) return condition("False", "Settled", "No partition is being reassigned.");
  if (partitions.stalls.length > 0) return condition("True", "ReassignmentBlocked", stallText(partitions.stalls));
  const left = bytes === null ? "" : `, ${bytes} bytes to copy`;
  return condition("True", "Moving", `${moving} partitions are being reassigned${left}.`);
}

/** The condition while requests to the controller are pending. The operator sends none for a paused Cluster. */
function pendingOf({ cluster }: TopicObserved, { requests }: TopicPlan): ConditionState | null {
  if (requests.length === 0) return null;
  if (cluster === null || !isPaused(cluster)) return condition("False", "Applying", "The topic is being updated.");
  return condition("False", "Paused", "The Cluster is paused; the topic is updated when the Cluster is resumed.");
}

/** The controller accepts `remote.storage.enable` before any broker has reached the store. */
function untieredOf({ cluster }: TopicObserved, { row }: TopicPlan): ConditionState | null {
  const isWanted = cluster?.spec.objectStore !== undefined && row?.config[REMOTE_STORAGE_KEY] === "true";
  if (!isWanted || row.tiering?.isEnabled === true) return null;
  return condition("False", "NotTiered", "The topic is not tiered yet; see the Cluster's ObjectStoreReady.");
}

export function topicStatus(observed: TopicObserved, plan: TopicPlan, now: string): Status {
  const { topic } = observed;
  const { row, partitions } = plan;
  const { generation = 0 } = topic.metadata;
  const [ready, reassigning] = [readyOf(observed, plan), reassigningOf(plan)];
  const states: ConditionStates<TopicConditionType> = {
    Ready: ready,
    FullyReplicated: replicatedOf(plan),
    ReplicasIntact: replicasIntactOf(observed, plan),
    Reassigning: reassigning,
    ...summaryOf(
      ready,
      [reassigning.status === "True" ? reassigning : null, pendingOf(observed, plan), untieredOf(observed, plan)],
      {
        isSettling: isSettling(ready, { resource: topic, cluster: observed.cluster, now }),
      },
    ),
  };
  const { reassigning: moving, bytesLeft: bytes } = partitions;
  const counts =
    row === null
      ? keptCounts(observed)
      : {
          topicId: row.topicId,
          partitions: row.partitionCount,
          replicationFactor: Math.max(0, ...partitions.factors),
          underReplicatedPartitions: partitions.underReplicated.count,
          offlinePartitions: partitions.offline.count,
          ...(moving === 0 ? {} : { reassigningPartitions: moving }),
          ...(bytes === null ? {} : { bytesLeft: bytes }),
          ...adviceOf(observed, plan),
          ...mirrorStatusOf(observed, row),
          ...keptConfigOf(observed, row),
        };
  return {
    observedGeneration: generation,
    topicName: topicNameOf(topic),
    ...counts,
    ...(plan.blocker?.takesOverFrom !== undefined && { takesOverFrom: plan.blocker.takesOverFrom }),
    conditions: conditionsOf(states, {
      previous: topic.status?.conditions ?? [],
      generation,
      now,
      cluster: clusterNameOf(topic),
    }),
  };
}

function adviceOf({ topic, cluster, status }: TopicObserved, { partitions }: TopicPlan): { advice?: string } {
  if (cluster === null || status === null) return {};
  const { fragileFactor: replicationFactor = null } = partitions;
  const brokers = status.brokers.count;
  const advice = [
    replicationFactor === null ? null : faultToleranceAdvice("the topic", { replicationFactor, brokers }),
    pruneAdvice(topic, cluster),
  ].filter((text) => text !== null);
  return advice.length === 0 ? {} : { advice: advice.join(" ") };
}

/** What was counted last, while the controller cannot be asked; of a topic that is not ours, nothing. */
function keptCounts({ topic, status }: TopicObserved): Record<string, unknown> {
  if (status !== null) return {};
  const names = [
    "topicId",
    "partitions",
    "replicationFactor",
    "underReplicatedPartitions",
    "offlinePartitions",
    "mirror",
    "warning",
    "keptConfig",
  ];
  return Object.fromEntries(
    names.flatMap((name) => (topic.status?.[name] === undefined ? [] : [[name, topic.status[name]]])),
  );
}
