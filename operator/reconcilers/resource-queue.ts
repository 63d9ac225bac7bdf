import { type Cache, keyOfObject, objectKey, objectNameOf } from "../ports/kubernetes.ts";
import type { SchemaResource, TopicResource, UserResource } from "../specs/custom-resources.ts";
import { Backlog, type Urgency } from "./backlog.ts";
import type { Claims } from "./claims.ts";
import { clusterNameOf } from "./cluster-reference.ts";
import { conditionOf } from "./conditions.ts";
import { WorkQueue, type WorkQueueOptions, type WorkQueuePorts } from "./work-queue.ts";

const REST_MS = 1000;
/** So many clusters can be worked on at full speed at a time. Further ones take turns with them. */
const CLUSTERS_AT_ONCE = 2;

type QueuedResource = TopicResource | UserResource | SchemaResource;

export interface ResourceQueueOptions<Resource extends QueuedResource>
  extends Pick<WorkQueueOptions, "name" | "reconcile"> {
  readonly cache: Cache;
  readonly names: Claims<Resource>;
  /** Looks at the resources of one cluster at a time. */
  readonly concurrency: number;
}

/** The status says that all is as this generation asks. */
export function isReconciled(resource: QueuedResource): boolean {
  const { status, observedGeneration } = conditionOf(resource, "Reconciled") ?? {};
  return status === "True" && observedGeneration === resource.metadata.generation;
}

/**
 * When Topics or Users are looked at. Clusters take turns. A resource that a person has changed is looked at at once,
 * and those whose cluster has changed at a steady pace.
 */
export class ResourceQueue<Resource extends QueuedResource> {
  readonly #cache: Cache;
  readonly #names: Claims<Resource>;
  readonly #queue: WorkQueue;
  readonly #backlog: Backlog;

  constructor(ports: WorkQueuePorts, { name, cache, names, concurrency, reconcile }: ResourceQueueOptions<Resource>) {
    this.#cache = cache;
    this.#names = names;
    this.#backlog = new Backlog(ports.clock, (key) => this.add(key));
    const clusterOf = (key: string): string => {
      const resource = names.get(key);
      return resource === null ? "" : objectKey(clusterNameOf(resource));
    };
    this.#queue = new WorkQueue(ports, {
      name,
      concurrency: concurrency * CLUSTERS_AT_ONCE,
      groups: { of: clusterOf, concurrency },
      restMs: REST_MS,
      reconcile: (key) => {
        this.#backlog.remove(key, { cluster: clusterOf(key) });
        return reconcile(key);
      },
    });
  }

  get depth(): number {
    return this.#queue.depth;
  }

  add(key: string): void {
    this.#queue.add(key);
  }

  wake(resources: readonly Resource[], urgency: Urgency = "changed"): void {
    for (const one of resources)
      this.#backlog.add(keyOfObject(one), { cluster: objectKey(clusterNameOf(one)), urgency });
  }

  /** A resource came, changed or went. @returns the one that is gone, or that a new one of its name has replaced. */
  onChange(resource: Resource): Resource | null {
    const key = keyOfObject(resource);
    const { uid } = resource.metadata;
    const known = this.#names.get(key);
    const isThere = this.#cache.get(objectNameOf(resource))?.metadata.uid === uid;
    if (isThere) this.#names.add(resource);
    else this.#names.remove(resource);
    // The operator before this one has left nothing to do.
    if (isThere && known === null && isReconciled(resource)) this.wake([resource], "routine");
    else this.add(key);
    const replaced = known?.metadata.uid === uid ? null : known;
    // Another resource that claims the same name may get it now, or may have lost it.
    const conflicts = [resource, replaced].flatMap((one) => (one === null ? [] : this.#names.conflictsOf(one)));
    for (const conflict of conflicts) if (conflict !== resource) this.add(keyOfObject(conflict));
    return isThere ? replaced : resource;
  }

  stop(): Promise<void> {
    this.#backlog.stop();
    return this.#queue.stop();
  }
}
