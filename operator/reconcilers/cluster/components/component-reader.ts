import { type KubernetesObject, type ObjectReference, type Outcome, objectNameOf } from "../../../ports/kubernetes.ts";
import { type ComponentOf, isComponentObject } from "../../../specs/component.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { ReconcilerPorts } from "../../ports.ts";

/** Reconciles come in bursts, so a response of the API server is reused for this long. */
const FRESH_MS = 1500;

const KINDS = ["Service", "ServiceAccount", "NetworkPolicy", "Secret"] as const;

export interface ComponentObjects {
  /** The objects that exist and belong to the component: by kind, and numbered Deployments by name. */
  readonly found: ReadonlyMap<string, KubernetesObject>;
  /** Why the operator must not write them: an object cannot be read, or belongs to another application. */
  readonly problem: ConditionState | null;
}

/**
 * Reads the objects of a console or a mirror. Deployments are not watched, so that other Clusters need neither a watch
 * nor the permission for it.
 */
export class ComponentReader {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #responses = new Map<string, { readonly atMs: number; readonly outcome: Outcome<KubernetesObject> }>();

  constructor(ports: ReconcilerPorts, caches: Caches) {
    this.#ports = ports;
    this.#caches = caches;
  }

  /** @param deployments  the names of its Deployments. */
  async objects(of: ComponentOf, deployments: readonly string[]): Promise<ComponentObjects> {
    const { namespace, name } = objectNameOf(of.cluster);
    const references: ObjectReference[] = [
      ...KINDS.map((kind) => ({ kind, namespace, name: namesOf(name)[of.component] })),
      ...deployments.map((one) => ({ kind: "Deployment" as const, namespace, name: one })),
    ];
    const found = new Map<string, KubernetesObject>();
    let problem: ConditionState | null = null;
    for (const { kind, ...object } of references) {
      const cached = kind === "Deployment" ? null : this.#caches.get(kind as (typeof KINDS)[number], object);
      // The caches show only objects with the operator's label.
      const outcome: Outcome<KubernetesObject> =
        cached === null ? await this.get({ kind, ...object }) : { kind: "done", value: cached };
      const key = object.name === namesOf(name)[of.component] ? kind : object.name;
      if (outcome.kind === "done" && isComponentObject(outcome.value, of)) found.set(key, outcome.value);
      else problem ??= problemOf(`${kind} ${object.name}`, outcome);
    }
    return { found, problem };
  }

  async get(reference: ObjectReference): Promise<Outcome<KubernetesObject>> {
    const [key, nowMs] = [`${reference.kind} ${reference.name}`, this.#ports.clock.monotonic()];
    const known = this.#responses.get(key);
    if (known !== undefined && nowMs - known.atMs < FRESH_MS) return known.outcome;
    const outcome = await this.#ports.kubernetes.get(reference);
    this.#responses.set(key, { atMs: nowMs, outcome });
    return outcome;
  }

  /** To be called after a write. */
  forget(): void {
    this.#responses.clear();
  }
}

export function problemOf(object: string, outcome: Outcome<KubernetesObject>): ConditionState | null {
  if (outcome.kind === "notFound") return null;
  if (outcome.kind === "done") {
    return condition("False", "NameConflict", `${object} belongs to another application; delete or rename it.`);
  }
  const message = `${object} cannot be read: ${outcome.message}`;
  return outcome.kind === "refused"
    ? condition("False", "ObjectRefused", message)
    : condition("Unknown", "StoreUnreachable", message);
}
