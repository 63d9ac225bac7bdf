import { every, sleep, within } from "#base/clock.ts";
import { objectKey, objectNameOf } from "../ports/kubernetes.ts";
import type { CacheEvents, Caches } from "./caches.ts";
import type { OperatorSettings } from "./cluster/observation/cluster-observed.ts";
import { ClusterReconciler } from "./cluster/cluster-reconciler.ts";
import type { ReconcilerPorts } from "./ports.ts";
import { type RunningSchemas, startSchemas } from "./schema/start-schemas.ts";
import { type RunningTenants, startTenants } from "./tenant/start-tenants.ts";
import { type RunningTopics, startTopics } from "./topic/start-topics.ts";
import { type RunningUsers, startUsers } from "./user/start-users.ts";
import { type Queue, WorkQueue } from "./work-queue.ts";

export interface ReconcilersOptions {
  /** Theirs for as long as they run. */
  readonly caches: Caches;
  /** Namespaces that are served; empty: all. */
  readonly namespaces: readonly string[];
  readonly settings: OperatorSettings;
}

export interface Reconcilers {
  /** Per queue: keys that wait to be looked at. */
  queueDepths(): Iterable<readonly [controller: string, depth: number]>;
  /** Begins nothing more, and ends what is under way. Controllers stay: their end is the caller's. */
  stop(): Promise<void>;
}

/** Names of the queues, in metrics and logs. */
export const CONTROLLERS = ["cluster", "tenant", "topic", "topic-owners", "user", "user-owners", "schema"] as const;
type Queues = Readonly<Record<(typeof CONTROLLERS)[number], Queue>>;

const CLUSTERS_AT_ONCE = 4;
const CLUSTER_REST_MS = 200;
/** Every change wakes the Topics that it concerns; this is for what was missed all the same. */
const RESYNC_MS = 600_000;
/** After a takeover reconciles wait so long at most for the controllers to start and have their brokers back. */
const STARTS_MS_MAX = 7000;
/** Then brokers are sent what they lack, with the new leaders for those that have died meanwhile. */
const ELECTIONS_MS = 500;

/** Starts everything that makes the world what Clusters and Topics ask for. Only the holder of the Lease may. */
export function startReconcilers(ports: ReconcilerPorts, options: ReconcilersOptions): Reconcilers {
  const { caches } = options;
  let phase: "electing" | "reconciling" | "stopped" = "electing";
  const [topics, users] = [startTopics(ports, options), startUsers(ports, options)];
  const tenants = startTenants(ports, options);
  const schemas = startSchemas(ports, { caches, userNamespacesOf: users.namespacesOf });
  const clusters = new ClusterReconciler(ports, caches, {
    settings: options.settings,
    onClusterUpdate(name, clusterUpdate) {
      if (phase !== "reconciling") return;
      clusterQueue.add(objectKey(name));
      topics.onClusterUpdate(name, clusterUpdate);
      users.onClusterUpdate(name, clusterUpdate);
      schemas.onClusterUpdate(name, clusterUpdate);
    },
  });
  const clusterQueue: WorkQueue = new WorkQueue(ports, {
    name: "cluster",
    concurrency: CLUSTERS_AT_ONCE,
    restMs: CLUSTER_REST_MS,
    reconcile: (key) => clusters.reconcile(key),
  });
  const queues: Queues = {
    cluster: clusterQueue,
    ...tenants.queues,
    ...topics.queues,
    ...users.queues,
    ...schemas.queues,
  };
  const resync = every(ports.clock, RESYNC_MS, () => {
    for (const cluster of caches.clusters.list()) topics.resync(objectNameOf(cluster));
  });
  void electFirst(ports, clusters).then(() => {
    if (phase === "stopped") return;
    phase = "reconciling";
    caches.listen(eventsFor({ clusterQueue, topics, users, schemas, tenants }));
  });
  return {
    queueDepths: () => Object.entries(queues).map(([name, queue]) => [name, queue.depth]),
    async stop() {
      phase = "stopped";
      resync.cancel();
      caches.listen(null);
      await Promise.all(Object.values(queues).map((queue) => queue.stop()));
      clusters.stop();
    },
  };
}

interface Running {
  readonly clusterQueue: WorkQueue;
  readonly topics: RunningTopics;
  readonly users: RunningUsers;
  readonly schemas: RunningSchemas;
  readonly tenants: RunningTenants;
}

function eventsFor({ clusterQueue, topics, users, schemas, tenants }: Running): CacheEvents {
  return {
    onCluster(cluster) {
      const name = objectNameOf(cluster);
      clusterQueue.add(objectKey(name));
      topics.onCluster(name);
      users.onCluster(name);
      schemas.onCluster(name);
      tenants.onCluster(name);
    },
    onTopic(read) {
      topics.onTopic(read);
      tenants.onResource(read);
    },
    onUser(read) {
      users.onUser(read);
      tenants.onResource(read);
    },
    onSelection(cluster, namespaces) {
      topics.onSelection(cluster, namespaces);
      users.onSelection(cluster, namespaces);
      schemas.onCluster(cluster);
      tenants.onCluster(cluster);
    },
    onSchema: (read) => schemas.onSchema(read),
    onUserSecret: (name) => users.onSecret(name),
    onOwned: (name) => clusterQueue.add(objectKey(name)),
  };
}

/** Lists and reconciles would compete with the controllers for the processor and for the API server. */
async function electFirst({ clock, controls }: ReconcilerPorts, clusters: ClusterReconciler): Promise<void> {
  const starts = clusters.resumeControllers();
  if (starts.length === 0) return;
  // A start that fails is tried again by its Cluster's reconcile, which tells why.
  const settled = Promise.allSettled(starts).then(() => controls.settled());
  await within(clock, STARTS_MS_MAX, settled);
  await sleep(clock, ELECTIONS_MS);
}
