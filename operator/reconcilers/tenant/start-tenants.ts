import { type KubernetesObject, type ObjectName, objectKey, objectNameOf } from "../../ports/kubernetes.ts";
import { topicIn, userIn } from "../../specs/custom-resources.ts";
import { namesOf } from "../../specs/naming.ts";
import type { Caches } from "../caches.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { NOTHING_LEFT, type Queue, WorkQueue } from "../work-queue.ts";
import { ReportedTenants } from "./reported-tenants.ts";

const CLUSTERS_AT_ONCE = 2;
const REST_MS = 2000;
/** Brokers report sizes and traffic without a commit. */
const POLL_MS = 5000;

export interface RunningTenants {
  readonly queues: Readonly<Record<"tenant", Queue>>;
  /** A Cluster was created, updated or deleted, or selects other namespaces. */
  onCluster(cluster: ObjectName): void;
  /** A Topic or User was created, updated or deleted. */
  onResource(read: KubernetesObject): void;
}

/** Starts the reports of tenants' limits and usage. A Cluster that has never had a tenant is never queued. */
export function startTenants(ports: ReconcilerPorts, { caches }: { caches: Caches }): RunningTenants {
  const clusters = new Map<string, ReportedTenants>();
  const queue = new WorkQueue(ports, {
    name: "tenant",
    concurrency: CLUSTERS_AT_ONCE,
    restMs: REST_MS,
    async reconcile(key) {
      const tenants = clusters.get(key);
      if ((await tenants?.update()) === true) return { requeueAfterMs: POLL_MS, hasFailed: false };
      if (tenants?.hasMembers === false) clusters.delete(key);
      return NOTHING_LEFT;
    },
  });
  const wake = (cluster: ObjectName): ReportedTenants => {
    queue.add(objectKey(cluster));
    return clusters.getOrInsertComputed(objectKey(cluster), () => new ReportedTenants(ports, caches, cluster));
  };
  return {
    queues: { tenant: queue },
    onCluster(cluster) {
      // A tenant that has only retained topics left has no resource that would start the reports.
      const list = caches.get("ConfigMap", { ...cluster, name: namesOf(cluster.name).tenants });
      if (list !== null || clusters.has(objectKey(cluster))) wake(cluster);
    },
    onResource(read) {
      const isTopic = read.kind === "Topic";
      const resource = isTopic ? topicIn(read) : userIn(read);
      if (resource === null || clusterNameOf(resource).namespace === resource.metadata.namespace) return;
      const tenants = wake(clusterNameOf(resource));
      const current = (isTopic ? caches.topics : caches.users).get(objectNameOf(resource));
      if (current?.metadata.uid === resource.metadata.uid) tenants.add(resource);
      else tenants.remove(resource);
    },
  };
}
