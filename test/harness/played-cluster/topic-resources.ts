import { collectionPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { ClusterName } from "../../../operator/ports/cluster-control.ts";
import { kinds } from "../../../operator/ports/kubernetes.ts";
import { until } from "../kubernetes/shell.ts";
import type { PlayedCluster } from "./played-cluster.ts";
import { call, forNumbers, type Venue, whenSaid } from "./venue.ts";

export async function applyTopic(
  venue: Venue,
  cluster: ClusterName,
  { name, partitions, replicationFactor = 3 }: { name: string; partitions: number; replicationFactor?: number },
): Promise<void> {
  const spec = {
    clusterRef: { name: cluster.name },
    partitions,
    replicationFactor,
    config: { "min.insync.replicas": "2" },
  };
  const body = { apiVersion: kinds.Topic.apiVersion, kind: "Topic", metadata: { name }, spec };
  await call(venue, { method: "POST", path: collectionPath("Topic", cluster.namespace), body });
}

/** Applies one more Topic. @returns milliseconds until it says that it serves. */
export async function timeTopic(venue: Venue, cluster: ClusterName, name: string): Promise<number> {
  const startMs = performance.now();
  await applyTopic(venue, cluster, { name, partitions: 6 });
  await whenSaid(venue, { kind: "Topic", namespace: cluster.namespace, name }, { type: "Ready", reason: "Serving" });
  return performance.now() - startMs;
}

/** Has the operator make a cluster's topics from Topic resources. Resolves when all brokers know them. */
export async function applyTopics(
  venue: Venue,
  cluster: PlayedCluster,
  { topics, partitionsEach: partitions }: { topics: number; partitionsEach: number },
): Promise<void> {
  await forNumbers(topics, (number) =>
    applyTopic(venue, cluster.shape, { name: `played-topic-${number}`, partitions }),
  );
  await until("every Topic has its topic", () => cluster.image.topics().length === topics, { limitMs: 600_000 });
  await cluster.whenTold();
}
