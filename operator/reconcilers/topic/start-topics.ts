import type { ClusterUpdate } from "../../ports/cluster-overview.ts";
import { type KubernetesObject, type ObjectName, objectKey } from "../../ports/kubernetes.ts";
import { type ClusterResource, clusterIn, isPaused, topicIn } from "../../specs/custom-resources.ts";
import type { Caches } from "../caches.ts";
import { Claims } from "../claims.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import { conditionOf } from "../conditions.ts";
import type { SelectionListener } from "../namespace-selections.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { isReconciled, ResourceQueue } from "../resource-queue.ts";
import { type Queue, WorkQueue } from "../work-queue.ts";
import { TopicOwners } from "./topic-owners.ts";
import { topicNameOf } from "./topic-plan.ts";
import { TopicReconciler } from "./topic-reconciler.ts";

const TOPICS_AT_ONCE = 8;
const OWNERS_REST_MS = 1000;

export interface RunningTopics {
  readonly queues: Readonly<Record<"topic" | "topic-owners", Queue>>;
  /** A Cluster came, changed or went. */
  onCluster(cluster: ObjectName): void;
  readonly onSelection: SelectionListener;
  onClusterUpdate(cluster: ObjectName, clusterUpdate: ClusterUpdate): void;
  /** A Topic came, changed or went. */
  onTopic(read: KubernetesObject): void;
  resync(cluster: ObjectName): void;
}

/** All that Topics read of their Cluster. Its status changes far more often than this. */
const termsOf = (cluster: ClusterResource): string =>
  [
    cluster.metadata.uid,
    cluster.metadata.generation,
    isPaused(cluster),
    conditionOf(cluster, "RacksKnown")?.reason,
  ].join();

/** Starts what keeps Topics as they ask for. A Topic is looked at when something has changed that concerns it. */
export function startTopics(
  ports: ReconcilerPorts,
  links: { caches: Caches; namespaces: readonly string[] },
): RunningTopics {
  const { caches } = links;
  const names = new Claims(topicNameOf);
  const reconciler = new TopicReconciler(ports, { caches, names });
  const owners = new TopicOwners(ports, { ...links, names });
  const terms = new Map<string, string>();
  const topics = new ResourceQueue(ports, {
    name: "topic",
    cache: caches.topics,
    names,
    concurrency: TOPICS_AT_ONCE,
    reconcile: (key) => reconciler.reconcile(key),
  });
  const ownerQueue = new WorkQueue(ports, {
    name: "topic-owners",
    concurrency: 1,
    restMs: OWNERS_REST_MS,
    reconcile: (key) => owners.reconcile(key),
  });
  const suspect = (cluster: ObjectName, which: readonly string[] | "all"): void => {
    owners.suspect(objectKey(cluster), which);
    ownerQueue.add(objectKey(cluster));
  };
  const wakeWaiting = (cluster: ObjectName): void =>
    topics.wake(names.ofCluster(cluster).filter((one) => !isReconciled(one)));
  const wakeAll = (cluster: ObjectName): void => {
    wakeWaiting(cluster);
    topics.wake(names.ofCluster(cluster).filter(isReconciled), "routine");
    suspect(cluster, "all");
  };
  return {
    queues: { topic: topics, "topic-owners": ownerQueue },
    onCluster(name) {
      const cluster = clusterIn(caches.clusters.get(name));
      if (cluster === null) terms.delete(objectKey(name));
      else if (terms.get(objectKey(name)) === termsOf(cluster)) return;
      else terms.set(objectKey(name), termsOf(cluster));
      wakeAll(name);
    },
    onSelection(cluster, namespaces) {
      topics.wake(names.inNamespaces(cluster, namespaces));
      wakeWaiting(cluster);
      suspect(cluster, "all");
    },
    onClusterUpdate(cluster, clusterUpdate) {
      for (const name of [...clusterUpdate.topics, ...clusterUpdate.partitionsOf])
        topics.wake(names.ofName(cluster, name));
      if (clusterUpdate.topics.length > 0) suspect(cluster, clusterUpdate.topics);
      if (clusterUpdate.isEverything) wakeAll(cluster);
      else if (clusterUpdate.hasBrokers) wakeWaiting(cluster);
    },
    onTopic(read) {
      const topic = topicIn(read);
      if (topic === null) return;
      const gone = topics.onChange(topic);
      const key = objectKey(clusterNameOf(topic));
      // This Topic may take over a topic that awaits deletion.
      if (owners.isSuspect(key, topicNameOf(topic))) ownerQueue.add(key);
      if (gone !== null) suspect(clusterNameOf(gone), [topicNameOf(gone)]);
    },
    resync: wakeAll,
  };
}
