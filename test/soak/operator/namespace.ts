import { collectionPath, objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import { type Kind, type KubernetesObject, kinds } from "../../../operator/ports/kubernetes.ts";
import { CLUSTER_LABEL } from "../../../operator/specs/naming.ts";
import { call, type Venue, whenSaid } from "../../harness/played-cluster/venue.ts";
import type { Measures } from "../sampler.ts";

export const NAMESPACE = "soak";
const OWNERS: readonly Kind[] = ["Cluster", "Topic", "User"];
const RETAINED: readonly Kind[] = ["MetadataShard", "Secret", "PersistentVolumeClaim"];
const DEPENDENTS: readonly Kind[] = [
  ...RETAINED,
  "StatefulSet",
  "Deployment",
  "Service",
  "ServiceAccount",
  "ConfigMap",
  "PodDisruptionBudget",
  "NetworkPolicy",
];

const pathOf = (kind: Kind, name: string): string => objectPath({ kind, namespace: NAMESPACE, name });

/** The objects of the soak in an API server that has no controller manager. */
export class Namespace {
  readonly #venue: Venue;

  constructor(venue: Venue) {
    this.#venue = venue;
  }

  async create(kind: Kind, name: string, spec: object): Promise<void> {
    const body = { apiVersion: kinds[kind].apiVersion, kind, metadata: { name }, spec };
    await call(this.#venue, { method: "POST", path: collectionPath(kind, NAMESPACE), body });
  }

  async patch(kind: Kind, name: string, body: object): Promise<void> {
    const contentType = "application/merge-patch+json";
    await call(this.#venue, { method: "PATCH", path: pathOf(kind, name), body, contentType });
  }

  async delete(kind: Kind, name: string): Promise<void> {
    await call(this.#venue, { method: "DELETE", path: pathOf(kind, name) });
  }

  /** Waits until the condition Ready has this reason. */
  async whenReady(kind: Kind, name: string, { reason }: { reason: string }): Promise<void> {
    await whenSaid(this.#venue, { kind, namespace: NAMESPACE, name }, { type: "Ready", reason });
  }

  /**
   * Deletes objects whose owners are gone, as Kubernetes would, and the objects that a deleted Cluster retains, as an
   * administrator would. Any other object stays, and is counted.
   */
  async collectGarbage(): Promise<void> {
    const owners = (await Promise.all(OWNERS.map((kind) => this.#list(kind)))).flat().map(({ metadata }) => metadata);
    for (const kind of DEPENDENTS) {
      for (const { metadata } of await this.#list(kind)) {
        const cluster = RETAINED.includes(kind) ? metadata.labels?.[CLUSTER_LABEL] : undefined;
        const isGarbage =
          metadata.ownerReferences?.every(({ uid }) => !owners.some((owner) => owner.uid === uid)) ??
          (cluster !== undefined && !owners.some(({ name }) => name === cluster));
        if (!isGarbage) continue;
        if (kind === "PersistentVolumeClaim") await this.patch(kind, metadata.name, { metadata: { finalizers: null } });
        // A controller that is stopping may delete a MetadataShard first. The next call retries any other failure.
        await this.#venue.client.request({ method: "DELETE", path: pathOf(kind, metadata.name), timeoutMs: 60_000 });
      }
    }
  }

  /** Events are omitted, because the API server expires them. */
  async measure(): Promise<Measures> {
    const measures: Measures = {};
    for (const kind of [...OWNERS, ...DEPENDENTS]) {
      const objects = await this.#list(kind);
      measures[`${kind} objects`] = objects.length;
      measures[`${kind} bytes`] = JSON.stringify(objects).length;
    }
    return measures;
  }

  async #list(kind: Kind): Promise<KubernetesObject[]> {
    const list = await call(this.#venue, { method: "GET", path: collectionPath(kind, NAMESPACE) });
    return (list as { items: KubernetesObject[] }).items;
  }
}
