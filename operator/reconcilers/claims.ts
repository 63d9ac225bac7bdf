import { addCount } from "#base/maps.ts";
import { keyOfObject, type ObjectName, objectKey } from "../ports/kubernetes.ts";
import { clusterNameOf, type Referring } from "./cluster-reference.ts";

/**
 * Which resources of one kind claim which name in which Cluster: several may claim the same one, and only one can have
 * it.
 */
export class Claims<Resource extends Referring> {
  readonly #nameOf: (resource: Resource) => string;
  /** By Cluster, then by the name that is claimed. No map and no list is empty. */
  readonly #claims = new Map<string, Map<string, readonly Resource[]>>();
  readonly #known = new Map<string, Resource>();
  /** By Cluster, then by namespace: how many resources there are. No map is empty. */
  readonly #counts = new Map<string, Map<string, number>>();

  /** @param nameOf  the name that a resource claims, for good. */
  constructor(nameOf: (resource: Resource) => string) {
    this.#nameOf = nameOf;
  }

  /** @param key  as `objectKey` makes it. */
  get(key: string): Resource | null {
    return this.#known.get(key) ?? null;
  }

  /** Every resource that claims the same name as this one, itself included. */
  conflictsOf(resource: Resource): readonly Resource[] {
    return this.ofName(clusterNameOf(resource), this.#nameOf(resource));
  }

  ofName(cluster: ObjectName, name: string): readonly Resource[] {
    return this.#claims.get(objectKey(cluster))?.get(name) ?? [];
  }

  ofCluster(cluster: ObjectName): readonly Resource[] {
    return [...(this.#claims.get(objectKey(cluster))?.values() ?? [])].flat();
  }

  inNamespaces(cluster: ObjectName, namespaces: ReadonlySet<string>): readonly Resource[] {
    return this.ofCluster(cluster).filter(({ metadata }) => namespaces.has(metadata.namespace ?? ""));
  }

  /** The namespaces that have a resource of this Cluster. */
  namespacesOf(cluster: ObjectName): readonly string[] {
    return [...(this.#counts.get(objectKey(cluster))?.keys() ?? [])];
  }

  add(resource: Resource): void {
    const key = keyOfObject(resource);
    const old = this.#known.get(key);
    if (old !== undefined) this.remove(old);
    this.#known.set(key, resource);
    this.#count(resource, 1);
    this.#setConflicts(resource, this.conflictsOf(resource).concat([resource]));
  }

  remove(resource: Resource): void {
    const key = keyOfObject(resource);
    const known = this.#known.get(key);
    if (known === undefined || known.metadata.uid !== resource.metadata.uid) return;
    this.#known.delete(key);
    this.#count(known, -1);
    const others = this.conflictsOf(known).filter((conflict) => conflict !== known);
    this.#setConflicts(known, others);
  }

  #count(resource: Resource, change: number): void {
    const [cluster, namespace] = [objectKey(clusterNameOf(resource)), resource.metadata.namespace ?? ""];
    const counts = this.#counts.get(cluster) ?? new Map<string, number>();
    addCount(counts, namespace, change);
    if (counts.size === 0) this.#counts.delete(cluster);
    else this.#counts.set(cluster, counts);
  }

  #setConflicts(resource: Resource, conflicts: readonly Resource[]): void {
    const cluster = objectKey(clusterNameOf(resource));
    const names = this.#claims.get(cluster) ?? new Map<string, readonly Resource[]>();
    if (conflicts.length === 0) names.delete(this.#nameOf(resource));
    else names.set(this.#nameOf(resource), conflicts);
    if (names.size === 0) this.#claims.delete(cluster);
    else this.#claims.set(cluster, names);
  }
}
