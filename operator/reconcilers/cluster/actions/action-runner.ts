import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { type KubernetesObject, objectKey, objectNameOf } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { CLUSTER_LABEL, MANAGED_LABELS } from "../../../specs/naming.ts";
import type { Caches, OwnedKind } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { type Action, outlastsPlan } from "./actions.ts";
import type { ApplyMemory } from "./apply-memory.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { type Done, execute } from "./execute.ts";

/** Brokers cannot start on a new template while an object of these kinds is missing. */
const NEEDED: ReadonlySet<string> = new Set(["ServiceAccount", "ConfigMap", "StatefulSet"]);

const needsCurrentClaims = (action: Action): boolean =>
  "needsCurrentClaims" in action && action.needsCurrentClaims === true;

/** Executes the planned actions of one Cluster, and reports them in Events and in the log. */
export class ActionRunner {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #applied: ApplyMemory;
  readonly #refusals: Map<string, string>;
  /** Keys of the previous run's actions, except those whose refusals outlast a plan. */
  #plannedKeys: ReadonlySet<string> = new Set();
  #rebalanceLeft: number | null = null;
  /** The message of the last automatic expansion. It patches every PVC, but has only one Event. */
  #lastExpansion: string | null = null;

  /** The runner updates `refusals`, which holds the errors of rejected actions by action key. */
  constructor(
    ports: ReconcilerPorts,
    caches: Caches,
    { applied, refusals }: { applied: ApplyMemory; refusals: Map<string, string> },
  ) {
    this.#ports = ports;
    this.#caches = caches;
    this.#applied = applied;
    this.#refusals = refusals;
  }

  /** Partitions that remained to be moved at the controller's last response; null when none is moving. */
  get rebalanceLeft(): number | null {
    return this.#rebalanceLeft;
  }

  /** @returns whether an action failed. */
  async run(
    actions: readonly Action[],
    {
      cluster,
      claims = [],
      others,
    }: Pick<ClusterObserved, "cluster" | "others"> & Partial<Pick<ClusterObserved, "claims">>,
    control: ClusterControl,
  ): Promise<boolean> {
    const { kubernetes } = this.#ports;
    const { namespace } = objectNameOf(cluster);
    const observed = ({ kind, metadata: { name } }: KubernetesObject): KubernetesObject | null =>
      this.#caches.get(kind as OwnedKind, { namespace, name }) ??
      others.find((other) => other.kind === kind && other.metadata.name === name) ??
      null;
    this.#forgetUnwanted(actions);
    const changes: string[] = [];
    let hasFailed = false;
    let remaining: number | null = null;
    let isStale = false;
    const areClaimsStale =
      claims.length > 0 && actions.some(needsCurrentClaims) && (await this.#hasUnseenChange({ cluster, claims }));
    for (const action of actions) {
      if (areClaimsStale && needsCurrentClaims(action)) continue;
      if (isStale && action.kind === "delete" && action.object.kind === "Pod") continue;
      const done = await execute(action, { kubernetes, control, applied: this.#applied, observed });
      if (done.kind === "kept") {
        // The rejection may last for months, and the backoff of a failed reconcile would delay growth and rolls.
        const isNew = this.#refusals.get(action.key) !== done.message;
        if (isNew) this.#reportFailure(cluster, action, { kind: "failed", message: done.message, isRefused: true });
        hasFailed ||= isNew;
        continue;
      }
      if (done.kind === "failed") {
        hasFailed = true;
        this.#reportFailure(cluster, action, done);
        // If the PodDisruptionBudget was not updated, it may still allow an eviction, so no pod is deleted. The
        // exception is a rejected update: it would be rejected again, and would block every roll.
        isStale ||= action.kind === "apply" && action.ifVersion !== undefined && !done.isRefused;
        // Later actions may restart brokers, which then could not start.
        if (action.kind === "apply" && (action.isRequired === true || NEEDED.has(action.object.kind))) break;
        continue;
      }
      this.#refusals.delete(action.key);
      isStale ||= done.kind === "stale";
      if (done.kind !== "done") continue;
      remaining = done.remaining ?? remaining;
      if (done.says !== null) this.#reportSuccess(cluster, { action, says: done.says, changes });
    }
    if (changes.length > 0) {
      kubernetes.event(cluster, { type: "Normal", reason: "Applied", message: changes.join(" ") });
    }
    this.#rebalanceLeft = remaining;
    return hasFailed;
  }

  /**
   * Whether the cache lacks the deletion or creation of a PVC. The plan might then use the quota that the PVC's broker
   * needs, move replicas back onto a deleted volume, or note the wrong PVC. The watch triggers the next reconcile.
   */
  async #hasUnseenChange({ cluster, claims }: Pick<ClusterObserved, "cluster" | "claims">): Promise<boolean> {
    const { namespace, name } = objectNameOf(cluster);
    const options = { namespace, labels: { ...MANAGED_LABELS, [CLUSTER_LABEL]: name }, isMetadataOnly: true };
    const listed = await this.#ports.kubernetes.list("PersistentVolumeClaim", options);
    // A full disk must grow even if the PVCs cannot be listed.
    if (listed.kind !== "done") return false;
    const terminating = new Map(
      listed.value.map(({ metadata }) => [metadata.uid, metadata.deletionTimestamp !== undefined]),
    );
    if (terminating.size !== claims.length) return true;
    return claims.some(({ uid, isTerminating = false }) => terminating.get(uid) !== isTerminating);
  }

  /** A rejected action that is no longer planned has no later success that would clear its error. */
  #forgetUnwanted(actions: readonly Action[]): void {
    const keys = new Set(actions.map(({ key }) => key).filter((key) => !outlastsPlan(key)));
    for (const key of this.#plannedKeys) if (!keys.has(key)) this.#refusals.delete(key);
    this.#plannedKeys = keys;
  }

  /** `changes`: collects applied objects, for one Event about all of them. */
  #reportSuccess(
    cluster: ClusterResource,
    { action, says, changes }: { action: Action; says: string; changes: string[] },
  ): void {
    if (says === this.#lastExpansion) return;
    this.#ports.logger.info(says, { cluster: objectKey(objectNameOf(cluster)) });
    if (action.kind === "apply" || action.kind === "create") {
      changes.push(says);
      return;
    }
    if (action.kind === "patch") {
      this.#lastExpansion = says;
      this.#ports.kubernetes.event(cluster, { type: "Normal", reason: "ExpandingVolumes", message: says });
      return;
    }
    const reason = action.kind === "delete" && action.object.kind === "Pod" ? "RestartingBroker" : "Deleted";
    this.#ports.kubernetes.event(cluster, { type: "Normal", reason, message: says });
  }

  #reportFailure(
    cluster: ClusterResource,
    { key }: Action,
    { message, isRefused }: Extract<Done, { kind: "failed" }>,
  ): void {
    const { kubernetes, logger } = this.#ports;
    logger.warn("reconcile action failed", { cluster: objectKey(objectNameOf(cluster)), what: key, why: message });
    if (!isRefused || this.#refusals.get(key) === message) return;
    this.#refusals.set(key, message);
    kubernetes.event(cluster, { type: "Warning", reason: "Refused", message: `${key}: ${message}` });
  }
}
