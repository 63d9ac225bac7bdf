import type { ClusterControl } from "../../../ports/cluster-control.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { SPEC_HASH_ANNOTATION } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { ActionRunner } from "../actions/action-runner.ts";
import { type Action, identityOf } from "../actions/actions.ts";
import { ApplyMemory, stamped } from "../actions/apply-memory.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import type { ComponentObjects } from "./component-reader.ts";

/** One reconcile in which the operator may write. */
export interface Pass {
  readonly observed: ClusterObserved;
  readonly control: ClusterControl;
  readonly found: ComponentObjects["found"];
}

/** Writes the objects of a console or a mirror. Their failures never delay the brokers' objects. */
export class ComponentWriter {
  readonly #runner: ActionRunner;
  readonly #starting: ConditionState;
  /** Errors of rejected requests, by action key. */
  readonly #refusals = new Map<string, string>();

  constructor(ports: ReconcilerPorts, caches: Caches, starting: ConditionState) {
    this.#runner = new ActionRunner(ports, caches, { applied: new ApplyMemory(), refusals: this.#refusals });
    this.#starting = starting;
  }

  /** @returns null on success, `starting` after a temporary failure, or the first rejection. */
  async run(actions: readonly Action[], { observed, control, found }: Pass): Promise<ConditionState | null> {
    const others = [...found.values()];
    if (!(await this.#runner.run(actions, { cluster: observed.cluster, others }, control))) return null;
    const key = actions.find((action) => this.#refusals.has(action.key))?.key;
    if (key === undefined) return this.#starting;
    const next = "Correct the cause, such as a resource quota or a missing RBAC permission; the operator retries.";
    return condition("False", "ObjectRefused", `${key}: ${this.#refusals.get(key)}. ${next}`);
  }
}

const specHashOf = ({ metadata }: KubernetesObject): string | undefined => metadata.annotations?.[SPEC_HASH_ANNOTATION];

export const isApplied = (desired: KubernetesObject, present: KubernetesObject | undefined): boolean =>
  present !== undefined && specHashOf(present) === specHashOf(stamped(desired));

export const deletion = (object: KubernetesObject): Action => ({
  kind: "delete",
  key: `${object.kind} ${object.metadata.name}`,
  object: identityOf(object),
  says: `Deleted ${object.kind} ${object.metadata.name}, which the spec no longer requires.`,
});
