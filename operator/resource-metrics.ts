import type { Labels, Metrics, Sample } from "#base/metrics.ts";
import type { KubernetesObject } from "./ports/kubernetes.ts";
import type { Condition } from "./resources/conditions.ts";

/** The cached objects of a kind. A standby watches them too, so these metrics continue through a failover. */
export type CachedResources = (kind: "Cluster" | "Topic" | "User" | "Schema") => Iterable<KubernetesObject>;

const conditionsOf = (object: KubernetesObject): readonly Condition[] =>
  (object["status"] as { conditions?: readonly Condition[] } | undefined)?.conditions ?? [];

function clusterLabelsOf(object: KubernetesObject): Labels {
  const { clusterRef } = (object["spec"] ?? {}) as { clusterRef?: { name?: string; namespace?: string } };
  return {
    tidemark_namespace: clusterRef?.namespace ?? object.metadata.namespace ?? "",
    tidemark_cluster: clusterRef?.name ?? object.metadata.name,
  };
}

/** Conditions that need an administrator. Topics and Users are counted, not named: there may be many thousands. */
export function addResourceMetrics(metrics: Metrics, resources: CachedResources): void {
  metrics.gauge("tidemark_stalled_resources", "Clusters, Topics, Users and Schemas that are Stalled.", () => {
    const samples = new Map<string, Sample>();
    for (const kind of ["Cluster", "Topic", "User", "Schema"] as const) {
      for (const object of resources(kind)) {
        const stalled = conditionsOf(object).find(({ type, status }) => type === "Stalled" && status === "True");
        if (stalled === undefined) continue;
        const { namespace = "" } = object.metadata;
        const labels = { ...clusterLabelsOf(object), kind, resource_namespace: namespace, reason: stalled.reason };
        const key = JSON.stringify(labels);
        samples.set(key, { labels, value: (samples.get(key)?.value ?? 0) + 1 });
      }
    }
    return samples.values();
  });
  metrics.gauge("tidemark_cluster_roll_failed", "1 while a Cluster reports RollFailed.", function* () {
    for (const cluster of resources("Cluster")) {
      const hasFailed = conditionsOf(cluster).some(({ reason }) => reason === "RollFailed");
      yield { labels: clusterLabelsOf(cluster), value: hasFailed ? 1 : 0 };
    }
  });
  metrics.gauge("tidemark_cluster_newer_backup_exists", "1 while a Cluster reports NewerBackupExists.", function* () {
    for (const cluster of resources("Cluster")) {
      const types = conditionsOf(cluster).map(({ type }) => type);
      if (!types.includes("BackupReady")) continue;
      yield { labels: clusterLabelsOf(cluster), value: types.includes("NewerBackupExists") ? 1 : 0 };
    }
  });
  // Brokers export the backup's age only while backup runs.
  metrics.gauge(
    "tidemark_cluster_backup_waiting",
    "1 while a Cluster has spec.backup, but its backup waits.",
    function* () {
      for (const cluster of resources("Cluster")) {
        const ready = conditionsOf(cluster).find(({ type }) => type === "BackupReady");
        if (ready === undefined) continue;
        yield { labels: clusterLabelsOf(cluster), value: ready.reason.startsWith("WaitingFor") ? 1 : 0 };
      }
    },
  );
}
