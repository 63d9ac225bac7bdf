import type { ClusterUpdate } from "../../ports/cluster-overview.ts";
import { type KubernetesObject, type ObjectName, objectKey } from "../../ports/kubernetes.ts";
import { userIn } from "../../specs/custom-resources.ts";
import type { Caches } from "../caches.ts";
import { Claims } from "../claims.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import type { SelectionListener } from "../namespace-selections.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { ResourceQueue } from "../resource-queue.ts";
import { type Queue, WorkQueue } from "../work-queue.ts";
import { UserOwners } from "./user-owners.ts";
import { kafkaNameOf } from "./user-plan.ts";
import { UserReconciler } from "./user-reconciler.ts";

const USERS_AT_ONCE = 4;
const OWNERS_REST_MS = 1000;

export interface RunningUsers {
  readonly queues: Readonly<Record<"user" | "user-owners", Queue>>;
  /** A Cluster came, changed or went. */
  onCluster(cluster: ObjectName): void;
  readonly onSelection: SelectionListener;
  onClusterUpdate(cluster: ObjectName, clusterUpdate: ClusterUpdate): void;
  /** A User came, changed or went. */
  onUser(read: KubernetesObject): void;
  /** So did the Secret of one. */
  onSecret(user: ObjectName): void;
  /** The namespaces that have a User of the Cluster. */
  namespacesOf(cluster: ObjectName): readonly string[];
}

/** Starts what keeps Users as they ask for. */
export function startUsers(
  ports: ReconcilerPorts,
  links: { caches: Caches; namespaces: readonly string[] },
): RunningUsers {
  const { caches } = links;
  const names = new Claims(kafkaNameOf);
  const reconciler = new UserReconciler(ports, { caches, names });
  const owners = new UserOwners(ports, { ...links, names });
  const user = new ResourceQueue(ports, {
    name: "user",
    cache: caches.users,
    names,
    concurrency: USERS_AT_ONCE,
    reconcile: (key) => reconciler.reconcile(key),
  });
  const ownerQueue = new WorkQueue(ports, {
    name: "user-owners",
    concurrency: 1,
    restMs: OWNERS_REST_MS,
    reconcile: (key) => owners.reconcile(key),
  });
  const wakeAll = (cluster: ObjectName): void => {
    ownerQueue.add(objectKey(cluster));
    user.wake(names.ofCluster(cluster));
  };
  return {
    queues: { user, "user-owners": ownerQueue },
    onCluster: wakeAll,
    onSelection: (cluster, namespaces) => user.wake(names.inNamespaces(cluster, namespaces)),
    onClusterUpdate(cluster, { isEverything, hasAccess, topics }) {
      // A User of another namespace has rights to the topics that its namespace owns.
      if (isEverything || hasAccess || topics.length > 0) wakeAll(cluster);
    },
    onUser(read) {
      const one = userIn(read);
      const gone = one === null ? null : user.onChange(one);
      if (gone !== null) ownerQueue.add(objectKey(clusterNameOf(gone)));
    },
    onSecret: (name) => user.add(objectKey(name)),
    namespacesOf: (cluster) => names.namespacesOf(cluster),
  };
}
