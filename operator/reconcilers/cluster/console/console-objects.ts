import type { KubernetesObject, ObjectName, ObjectReference, Outcome } from "../../../ports/kubernetes.ts";
import { isConsoleObject } from "../../../specs/console.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { ReconcilerPorts } from "../../ports.ts";

/** Reconciles come in bursts, so a response of the API server is reused for this long. */
const FRESH_MS = 1500;

const KINDS = ["Service", "ServiceAccount", "NetworkPolicy", "Secret", "Deployment"] as const;
type ConsoleKind = (typeof KINDS)[number];

export interface ConsoleObjects {
  /** The objects that exist and belong to the console. */
  readonly found: ReadonlyMap<ConsoleKind, KubernetesObject>;
  /** Why the operator must not write them: an object cannot be read, or belongs to another application. */
  readonly problem: ConditionState | null;
}

/**
 * Reads the console's objects. Deployments are not watched, so that Clusters without a console need neither a watch
 * nor the permission for it.
 */
export class ConsoleReader {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #responses = new Map<string, { readonly atMs: number; readonly outcome: Outcome<KubernetesObject> }>();

  constructor(ports: ReconcilerPorts, caches: Caches) {
    this.#ports = ports;
    this.#caches = caches;
  }

  async objects(cluster: ObjectName): Promise<ConsoleObjects> {
    const name = { ...cluster, name: namesOf(cluster.name).console };
    const found = new Map<ConsoleKind, KubernetesObject>();
    let problem: ConditionState | null = null;
    for (const kind of KINDS) {
      const cached = kind === "Deployment" ? null : this.#caches.get(kind, name);
      // The caches show only objects with the operator's label.
      const outcome: Outcome<KubernetesObject> =
        cached === null ? await this.get({ kind, ...name }) : { kind: "done", value: cached };
      if (outcome.kind === "done" && isConsoleObject(outcome.value, cluster.name)) found.set(kind, outcome.value);
      else problem ??= problemOf(`${kind} ${name.name}`, outcome);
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

function problemOf(object: string, outcome: Outcome<KubernetesObject>): ConditionState | null {
  if (outcome.kind === "notFound") return null;
  if (outcome.kind === "done") {
    return condition("False", "NameConflict", `${object} belongs to another application; delete or rename it.`);
  }
  const message = `${object} cannot be read: ${outcome.message}`;
  return outcome.kind === "refused"
    ? condition("False", "ObjectRefused", message)
    : condition("Unknown", "StoreUnreachable", message);
}
