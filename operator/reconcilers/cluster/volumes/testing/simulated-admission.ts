import type { V1StatefulSet } from "@kubernetes/client-node";
import {
  type Failed,
  fieldsOf,
  type Kind,
  type KubernetesObject,
  kinds,
  type WriteOptions,
} from "../../../../ports/kubernetes.ts";
import { quantityText } from "../../../../resources/quantity.ts";
import { canonical } from "../../../../specs/hash.ts";
import type { FakeKubernetes } from "../../../testing/fake-kubernetes.ts";
import { amount, claimOf } from "../../plans/storage-plan.ts";
import { forbidden } from "./volume-world.ts";

const PVC = "PersistentVolumeClaim";

/** The resources that a ResourceQuota can limit: the kind that uses each, and how much of it an object uses. */
const RESOURCES = {
  "requests.storage": { kind: PVC, usageOf: (claim: KubernetesObject) => amount(claimOf(claim).requested) },
  persistentvolumeclaims: { kind: PVC, usageOf: () => 1 },
  "count/statefulsets.apps": { kind: "StatefulSet", usageOf: () => 1 },
} as const;

export type QuotaResource = keyof typeof RESOURCES;

/**
 * - `labelPolicy`: an admission policy rejects new StatefulSets, and admits updates.
 * - `dryRunWebhook`: a webhook with side effects makes the API server reject every dry run.
 * - `defaultRbac`: the operator has only the permissions that the chart of release 0.6.0 grants by default.
 */
export type Restriction = "labelPolicy" | "dryRunWebhook" | "defaultRbac";

const DRY_RUN_REJECTION: Failed = {
  kind: "refused",
  status: 400,
  message: 'admission webhook "audit.example.com" does not support dry run',
};

const invalid = ({ kind, metadata }: KubernetesObject, why: string): Failed => ({
  kind: "refused",
  status: 422,
  message: `${kind}${kind === PVC ? "" : ".apps"} "${metadata.name}" is invalid: ${why}`,
});

const subjectOf = ({ kind, metadata }: KubernetesObject): string =>
  `${kinds[kind as Kind].plural}${kind === PVC ? "" : ".apps"} "${metadata.name}" is forbidden`;

const claimTemplatesOf = (statefulSet: KubernetesObject | null) =>
  fieldsOf<V1StatefulSet>(statefulSet).spec?.volumeClaimTemplates ?? [];

/**
 * Adds authorization, validation and admission control to an API server, with the messages of kube-apiserver. As
 * there, they precede the check whether a new object already exists. The StorageClass `local` cannot expand volumes.
 */
export class SimulatedAdmission {
  readonly quota = new Map<QuotaResource, number>();
  readonly restrictions = new Set<Restriction>();
  /** The limits and restrictions that have rejected a request since they were added. */
  readonly effective = new Set<QuotaResource | Restriction>();
  readonly #kubernetes: FakeKubernetes;

  constructor(kubernetes: FakeKubernetes) {
    this.#kubernetes = kubernetes;
    this.#interceptReads();
    this.#interceptWrites();
  }

  usage(resource: QuotaResource): number {
    const { kind, usageOf } = RESOURCES[resource];
    return this.#kubernetes.all(kind).reduce((sum, object) => sum + usageOf(object), 0);
  }

  /** Negative if the limit is below the usage. */
  spare(resource: QuotaResource): number {
    return (this.quota.get(resource) ?? Number.POSITIVE_INFINITY) - this.usage(resource);
  }

  liftAll(): void {
    for (const collection of [this.quota, this.restrictions, this.effective]) collection.clear();
  }

  #interceptReads(): void {
    const kubernetes = this.#kubernetes;
    const [get, list] = [kubernetes.get.bind(kubernetes), kubernetes.list.bind(kubernetes)];
    kubernetes.get = async (reference) =>
      (reference.kind === "Node" ? null : this.#authorize("get", reference)) ?? get(reference);
    kubernetes.list = async (kind, options) => this.#authorize("list", { kind, ...options }) ?? list(kind, options);
  }

  #interceptWrites(): void {
    const kubernetes = this.#kubernetes;
    const [create, apply] = [kubernetes.create.bind(kubernetes), kubernetes.apply.bind(kubernetes)];
    const [patch, put] = [kubernetes.patch.bind(kubernetes), kubernetes.put.bind(kubernetes)];
    kubernetes.create = async (object, options) =>
      this.#admitDryRun(options) ?? this.#admitCreation(object) ?? create(object, options);
    kubernetes.apply = async (object) => {
      const old = this.#stored(object);
      return (old === null ? this.#admitCreation(object) : validateUpdate(old, object)) ?? apply(object);
    };
    kubernetes.patch = async (reference, change, options) => {
      const { kind, name, uid } = reference;
      const old = kind === PVC && "spec" in change ? kubernetes.see(PVC, name) : null;
      const rejection = old?.metadata.uid === uid ? this.#admitResize(old, { ...old, ...change }) : null;
      return this.#admitDryRun(options) ?? rejection ?? patch(reference, change, options);
    };
    kubernetes.put = (object) => (this.#blocksStatefulSetController(object) ? object : put(object));
  }

  #stored({ kind, metadata }: KubernetesObject): KubernetesObject | null {
    return this.#kubernetes.see(kind as Kind, metadata.name, metadata.namespace);
  }

  #rejectIf(restriction: Restriction, rejection: Failed): Failed | null {
    if (!this.restrictions.has(restriction)) return null;
    this.effective.add(restriction);
    return rejection;
  }

  #authorize(verb: string, { kind, namespace }: { kind: Kind; namespace: string }): Failed | null {
    if (namespace !== "") return null;
    const { plural } = kinds[kind];
    const user = 'User "system:serviceaccount:system:tidemark"';
    const message = `${plural} is forbidden: ${user} cannot ${verb} resource "${plural}" at the cluster scope`;
    return this.#rejectIf("defaultRbac", forbidden(message));
  }

  #admitDryRun(options: WriteOptions | undefined): Failed | null {
    return options?.isDryRun === true ? this.#rejectIf("dryRunWebhook", DRY_RUN_REJECTION) : null;
  }

  #admitCreation(object: KubernetesObject): Failed | null {
    if (object.kind !== "StatefulSet") return this.#admitUsage(object, null);
    const policy = "ValidatingAdmissionPolicy 'labels' with binding 'labels'";
    const message = `${subjectOf(object)}: ${policy} denied request: a new StatefulSet needs the label cost-center`;
    return this.#rejectIf("labelPolicy", { kind: "refused", status: 422, message }) ?? this.#admitUsage(object, null);
  }

  #admitResize(old: KubernetesObject, resized: KubernetesObject): Failed | null {
    const [before, after] = [claimOf(old), claimOf(resized)];
    if (before.requested === after.requested) return null;
    if (before.isPending) {
      const mutable = "resources.requests and volumeAttributesClassName for bound claims";
      return invalid(old, `spec: Forbidden: spec is immutable after creation except ${mutable}`);
    }
    if (amount(after.requested) < amount(before.requested)) {
      const why = "spec.resources.requests.storage: Forbidden: field can not be less than status.capacity";
      return amount(after.requested) > amount(before.capacity) ? null : invalid(old, why);
    }
    if (before.storageClass !== "local") return this.#admitUsage(resized, old);
    return forbidden(
      `${subjectOf(old)}: only dynamically provisioned pvc can be resized and the storageclass that provisions the ` +
        "pvc must support resize",
    );
  }

  /** @param old  null for a creation. */
  #admitUsage(object: KubernetesObject, old: KubernetesObject | null): Failed | null {
    const exceeded = [...this.quota].flatMap(([resource, limited]) => {
      const { kind, usageOf } = RESOURCES[resource];
      const requested = kind === object.kind ? usageOf(object) - (old === null ? 0 : usageOf(old)) : 0;
      const used = this.usage(resource);
      return requested > 0 && used + requested > limited ? { resource, requested, used, limited } : [];
    });
    if (exceeded.length === 0) return null;
    // If the creation would succeed after the deletion of its namesake, the quota is not an obstacle.
    const namesake = old === null ? this.#stored(object) : null;
    for (const { resource, requested, used, limited } of exceeded) {
      const freed = namesake === null ? 0 : RESOURCES[resource].usageOf(namesake);
      if (used - freed + requested > limited) this.effective.add(resource);
    }
    const textOf = (value: number): string => (value === 0 ? "0" : quantityText(value));
    const figures = (["requested", "used", "limited"] as const).map(
      (field) => `${field}: ${exceeded.map((one) => `${one.resource}=${textOf(one[field])}`).join()}`,
    );
    return forbidden(`${subjectOf(object)}: exceeded quota: team, ${figures.join(", ")}`);
  }

  /** The StatefulSet controller is subject to the quota too, and creates a pod only after its PVC. */
  #blocksStatefulSetController(object: KubernetesObject): boolean {
    if (this.quota.size === 0 || this.#stored(object) !== null) return false;
    if (object.kind !== "Pod") return object.kind === PVC && this.#admitUsage(object, null) !== null;
    const { name, namespace = "", ownerReferences: [owner] = [] } = object.metadata;
    const [template] = claimTemplatesOf(this.#kubernetes.see("StatefulSet", owner?.name ?? ""));
    const claim = { apiVersion: "v1", kind: PVC, metadata: { name: `data-${name}`, namespace }, spec: template?.spec };
    return template !== undefined && this.#blocksStatefulSetController(claim);
  }
}

function validateUpdate(old: KubernetesObject, updated: KubernetesObject): Failed | null {
  if (old.kind !== "StatefulSet" || canonical(claimTemplatesOf(old)) === canonical(claimTemplatesOf(updated))) {
    return null;
  }
  const mutable =
    "'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', " +
    "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds'";
  return invalid(old, `spec: Forbidden: updates to statefulset spec for fields other than ${mutable} are forbidden`);
}
