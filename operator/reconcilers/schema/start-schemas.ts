import type { ClusterUpdate } from "../../ports/cluster-overview.ts";
import { type KubernetesObject, type ObjectName, objectNameIn } from "../../ports/kubernetes.ts";
import { subjectOf } from "../../resources/schema-resource.ts";
import { type SchemaResource, schemaIn } from "../../specs/custom-resources.ts";
import { Claims } from "../claims.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { isReconciled, ResourceQueue } from "../resource-queue.ts";
import { NOTHING_LEFT, type Queue, type Reconciled } from "../work-queue.ts";
import { ReconciledSchema, type SchemaLinks } from "./reconciled-schema.ts";

/** A registry has one thread, which its clients need too. */
const SCHEMAS_AT_ONCE = 2;
const UNREAD: Reconciled = { requeueAfterMs: 500, hasFailed: false };

export interface RunningSchemas {
  readonly queues: Readonly<Record<"schema", Queue>>;
  /** A Cluster was created, updated or deleted. */
  onCluster(cluster: ObjectName): void;
  onClusterUpdate(cluster: ObjectName, clusterUpdate: ClusterUpdate): void;
  /** A Schema was created, updated or deleted. */
  onSchema(read: KubernetesObject): void;
}

/** Starts the reconciler of Schemas. A deleted Schema needs no work, because its subject stays. */
export function startSchemas(
  ports: ReconcilerPorts,
  { caches, userNamespacesOf }: Pick<SchemaLinks, "caches" | "userNamespacesOf">,
): RunningSchemas {
  // Schemas of two namespaces do not conflict: a namespace without permissions could otherwise block a subject.
  const names = new Claims((schema: SchemaResource) => `${schema.metadata.namespace}/${subjectOf(schema)}`);
  const stopping = new AbortController();
  const links: SchemaLinks = { caches, names, userNamespacesOf, signal: stopping.signal };
  const schemas = new Map<string, ReconciledSchema>();
  const reconcile = async (key: string): Promise<Reconciled> => {
    const name = objectNameIn(key);
    const read = schemaIn(caches.schemas.get(name));
    if (read === null || read.metadata.deletionTimestamp !== undefined) {
      schemas.delete(key);
      return NOTHING_LEFT;
    }
    const isRead =
      caches.schemas.isSyncedIn(name.namespace) && caches.clusters.isSyncedIn(clusterNameOf(read).namespace);
    if (!isRead) return UNREAD;
    const { uid = "" } = read.metadata;
    if (schemas.get(key)?.uid !== uid) schemas.set(key, new ReconciledSchema(ports, links, uid));
    return schemas.get(key)!.reconcile(read);
  };
  const cache = caches.schemas;
  const queue = new ResourceQueue(ports, { name: "schema", cache, names, concurrency: SCHEMAS_AT_ONCE, reconcile });
  return {
    queues: {
      schema: {
        get depth(): number {
          return queue.depth;
        },
        stop() {
          stopping.abort();
          return queue.stop();
        },
      },
    },
    onCluster: (cluster) => queue.wake(names.ofCluster(cluster)),
    onClusterUpdate(cluster, { isEverything, hasBrokers, topics }) {
      if (!isEverything && !hasBrokers && topics.length === 0) return;
      queue.wake(names.ofCluster(cluster).filter((schema) => isEverything || !isReconciled(schema)));
    },
    onSchema(read) {
      const schema = schemaIn(read);
      if (schema !== null) queue.onChange(schema);
    },
  };
}
