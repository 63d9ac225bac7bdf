import {
  type Cache,
  keyOfObject,
  type Kind,
  type Kubernetes,
  type KubernetesObject,
  type ObjectName,
  objectNameOf,
  type Unreadable,
} from "../ports/kubernetes.ts";
import { clusterIn } from "../specs/custom-resources.ts";
import { CLUSTER_LABEL, MANAGED_LABELS } from "../specs/naming.ts";
import { isHeartbeatOnly } from "./heartbeat.ts";
import { NamespaceSelections, type SelectionListener } from "./namespace-selections.ts";

/** Kinds of objects that a Cluster owns. Each kind has its own watch. */
const OWNED = [
  "StatefulSet",
  "Pod",
  "Service",
  "ServiceAccount",
  "ConfigMap",
  "Secret",
  "PersistentVolumeClaim",
  "PodDisruptionBudget",
  "NetworkPolicy",
] as const satisfies readonly Kind[];
export type OwnedKind = (typeof OWNED)[number];

export interface CacheEvents {
  readonly onCluster: (cluster: KubernetesObject) => void;
  /** The result of a Cluster's namespace selector has changed. `onCluster` follows. */
  readonly onSelection: SelectionListener;
  readonly onTopic: (topic: KubernetesObject) => void;
  readonly onUser: (user: KubernetesObject) => void;
  readonly onSchema: (schema: KubernetesObject) => void;
  /** A User's Secret was created, updated or deleted. */
  readonly onUserSecret: (user: ObjectName) => void;
  /** An object that a Cluster owns was created, updated or deleted. */
  readonly onOwned: (cluster: ObjectName) => void;
}

/**
 * The watch caches from which reconcilers read Kubernetes objects. The watches also run in a standby, so that its
 * caches are already filled when it becomes active.
 */
export class Caches {
  readonly clusters: Cache;
  readonly topics: Cache;
  readonly users: Cache;
  readonly selections: NamespaceSelections;
  /** Not part of `all`: its CRD is optional, so nothing else waits for it or reports it as stale. */
  readonly schemas: Cache;
  readonly #owned = new Map<OwnedKind, Cache>();
  readonly #namespaces: readonly string[];
  /** Each Cluster as of its last watch event. */
  readonly #seenClusters = new Map<string, KubernetesObject>();
  #events: CacheEvents | null = null;
  #hasRead = false;

  constructor(kubernetes: Kubernetes, namespaces: readonly string[]) {
    this.#namespaces = namespaces.length === 0 ? [""] : namespaces;
    this.selections = new NamespaceSelections(kubernetes, (name, changed) => {
      this.#events?.onSelection(name, changed);
      const cluster = this.clusters.get(name);
      if (cluster !== null) this.#events?.onCluster(cluster);
    });
    const onCluster = (cluster: KubernetesObject): void => this.#onCluster(cluster);
    const onTopic = (topic: KubernetesObject): void => this.#events?.onTopic(topic);
    this.clusters = kubernetes.watch({ kind: "Cluster", namespaces, onChange: onCluster });
    const onUser = (user: KubernetesObject): void => this.#events?.onUser(user);
    this.topics = kubernetes.watch({ kind: "Topic", namespaces, onChange: onTopic });
    this.users = kubernetes.watch({ kind: "User", namespaces, onChange: onUser });
    const onSchema = (schema: KubernetesObject): void => this.#events?.onSchema(schema);
    this.schemas = kubernetes.watch({ kind: "Schema", namespaces, onChange: onSchema });
    for (const kind of OWNED) {
      const onChange = (object: KubernetesObject): void => {
        const { namespace = "", labels, ownerReferences = [] } = object.metadata;
        const name = labels?.[CLUSTER_LABEL];
        if (name !== undefined) this.#events?.onOwned({ namespace, name });
        const user = ownerReferences.find((owner) => owner.kind === "User");
        if (user !== undefined) this.#events?.onUserSecret({ namespace, name: user.name });
      };
      const options = { kind, namespaces, labels: MANAGED_LABELS, groupLabel: CLUSTER_LABEL, onChange };
      this.#owned.set(kind, kubernetes.watch(options));
    }
  }

  #onCluster(cluster: KubernetesObject): void {
    const key = keyOfObject(cluster);
    const before = this.#seenClusters.get(key);
    const after = this.clusters.get(objectNameOf(cluster));
    this.selections.track(objectNameOf(cluster), clusterIn(after));
    if (after === null) this.#seenClusters.delete(key);
    else this.#seenClusters.set(key, after);
    if (before === undefined || after === null || !isHeartbeatOnly({ before, after })) this.#events?.onCluster(cluster);
  }

  /**
   * Reports the existing objects, then every change; null removes the listener. A long-lived watch may have died
   * unnoticed, so all objects are also listed again in the background.
   */
  listen(events: CacheEvents | null): void {
    this.#events = events;
    if (events === null) return;
    for (const cluster of this.clusters.list()) events.onCluster(cluster);
    for (const topic of this.topics.list()) events.onTopic(topic);
    for (const user of this.users.list()) events.onUser(user);
    for (const schema of this.schemas.list()) events.onSchema(schema);
    for (const cache of [...this.#watched(), this.schemas]) cache.refresh();
  }

  /** Whether Clusters can be read. They are then reconciled, even if other kinds cannot be read. */
  get isServing(): boolean {
    this.#hasRead ||= this.#namespaces.some((namespace) => this.clusters.isSyncedIn(namespace));
    return this.#hasRead && this.clusters.unreadable().length < this.#namespaces.length;
  }

  /** Per kind, the time since the last message from the API server. */
  stalenessMs(): Iterable<readonly [kind: string, stalenessMs: number]> {
    return this.#watched().map((cache) => [cache.kind, cache.stalenessMs()]);
  }

  /** Kinds not yet listed in this namespace: an object that is missing from the cache may still exist. */
  unsyncedIn(namespace: string): readonly Kind[] {
    return this.all().flatMap((cache) => (cache.isSyncedIn(namespace) ? [] : [cache.kind]));
  }

  /** Kinds that cannot be read from the API server, in all namespaces or in this one. */
  unreadable(namespace?: string): readonly Unreadable[] {
    const all = this.#watched().flatMap((cache) => cache.unreadable());
    return all.filter((one) => namespace === undefined || (one.namespace ?? namespace) === namespace);
  }

  resources(kind: "Cluster" | "Topic" | "User" | "Schema"): readonly KubernetesObject[] {
    return { Cluster: this.clusters, Topic: this.topics, User: this.users, Schema: this.schemas }[kind].list();
  }

  all(): readonly Cache[] {
    return [this.clusters, this.topics, this.users, ...this.#owned.values()];
  }

  /** Namespaces are not among `all`, because a Cluster is reconciled without them. */
  #watched(): readonly Cache[] {
    const { cache } = this.selections;
    return cache === null ? this.all() : [...this.all(), cache];
  }

  get(kind: OwnedKind, name: ObjectName): KubernetesObject | null {
    return this.#owned.get(kind)?.get(name) ?? null;
  }

  /** The objects of this kind that a Cluster owns. */
  of(kind: OwnedKind, cluster: ObjectName): readonly KubernetesObject[] {
    return this.#owned.get(kind)?.group(cluster) ?? [];
  }

  stop(): void {
    for (const cache of [...this.#watched(), this.schemas]) cache.stop();
  }
}
