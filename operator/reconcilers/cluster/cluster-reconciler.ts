import type { ClusterUpdate } from "../../ports/cluster-overview.ts";
import { type ObjectName, objectKey, objectNameIn, objectNameOf } from "../../ports/kubernetes.ts";
import { type ClusterResource, clusterIn } from "../../specs/custom-resources.ts";
import type { Caches } from "../caches.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { NOTHING_LEFT, RETRY, type Reconciled } from "../work-queue.ts";
import type { OperatorSettings } from "./observation/cluster-observed.ts";
import { NodeRacks } from "./observation/node-racks.ts";
import { ReconciledCluster } from "./reconciled-cluster.ts";

/** The operator may not ask whether the Cluster still exists: it asks again after this. */
const FORBIDDEN_MS = 30_000;

export interface ClusterReconcilerOptions {
  readonly settings: OperatorSettings;
  /** The controller of this cluster has committed something. */
  readonly onClusterUpdate: (cluster: ObjectName, clusterUpdate: ClusterUpdate) => void;
}

/** Reconciles all Clusters, and ends the controllers of those that were deleted. */
export class ClusterReconciler {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #options: ClusterReconcilerOptions;
  readonly #clusters = new Map<string, ReconciledCluster>();
  readonly #nodeRacks: NodeRacks;

  constructor(ports: ReconcilerPorts, caches: Caches, options: ClusterReconcilerOptions) {
    this.#ports = ports;
    this.#caches = caches;
    this.#options = options;
    this.#nodeRacks = new NodeRacks(ports);
  }

  /** @param key  Of the Cluster, as `objectKey` makes it. */
  async reconcile(key: string): Promise<Reconciled> {
    const name = objectNameIn(key);
    const read = clusterIn(this.#caches.clusters.get(name));
    if (read === null) return this.#endIfDeleted(name);
    if (read.metadata.deletionTimestamp !== undefined) return NOTHING_LEFT;
    return this.#clusterOf(name, read).reconcile(read);
  }

  /** Starts the controllers of all Clusters that have had one, and does nothing else. */
  resumeControllers(): readonly Promise<unknown>[] {
    return this.#caches.clusters.list().flatMap((read) => {
      const cluster = clusterIn(read);
      if (cluster?.status?.["clusterId"] === undefined || cluster.metadata.deletionTimestamp !== undefined) return [];
      return this.#clusterOf(objectNameOf(cluster), cluster).startController(cluster);
    });
  }

  stop(): void {
    for (const cluster of this.#clusters.values()) cluster.close();
    this.#clusters.clear();
  }

  #clusterOf(name: ObjectName, { metadata: { uid = "" } }: ClusterResource): ReconciledCluster {
    const known = this.#clusters.get(objectKey(name));
    if (known?.uid === uid) return known;
    known?.close();
    const cluster = new ReconciledCluster(this.#ports, this.#caches, {
      uid,
      settings: this.#options.settings,
      onClusterUpdate: (clusterUpdate) => this.#options.onClusterUpdate(name, clusterUpdate),
      nodeRacks: this.#nodeRacks,
    });
    this.#clusters.set(objectKey(name), cluster);
    return cluster;
  }

  /**
   * Kubernetes removes the objects that a deleted Cluster owned. Its controller ends only when the API server itself
   * says that the Cluster is gone: a watch may lack it for other reasons.
   */
  async #endIfDeleted(name: ObjectName): Promise<Reconciled> {
    const { kubernetes, controls, logger } = this.#ports;
    if (controls.get(name) === null) return NOTHING_LEFT;
    const outcome = await kubernetes.get({ kind: "Cluster", ...name });
    // The right to read may have gone with the namespace. That proves nothing about the Cluster.
    if (outcome.kind === "refused") return { requeueAfterMs: FORBIDDEN_MS, hasFailed: false };
    if (outcome.kind !== "notFound") return RETRY;
    logger.info("Cluster deleted; stopping its controller", { cluster: objectKey(name) });
    this.#clusters.get(objectKey(name))?.close();
    this.#clusters.delete(objectKey(name));
    await controls.release(name);
    return NOTHING_LEFT;
  }
}
