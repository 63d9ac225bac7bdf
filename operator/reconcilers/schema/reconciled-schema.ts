import { type DeclarationResult, type SchemaDeclaration, waitingProblems } from "#contract/schema-declaration.ts";
import type { ClusterControl } from "../../ports/cluster-control.ts";
import type { ObjectName } from "../../ports/kubernetes.ts";
import { declarationOf, subjectOf } from "../../resources/schema-resource.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { type ClusterResource, isPaused, type SchemaResource } from "../../specs/custom-resources.ts";
import { hashOf } from "../../specs/hash.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { AWAITS_RESTORE, clusterNameOf, referenceBlocker } from "../cluster-reference.ts";
import { type ConditionState, condition, conditionOf } from "../conditions.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { awaitsRecord, clusterWithLimits } from "../recorded-security.ts";
import { isReconciled } from "../resource-queue.ts";
import { hasStatusChanged, StatusWriter } from "../status-writer.ts";
import { isTakingOver } from "../taking-over.ts";
import { NOTHING_LEFT, RETRY, type Reconciled } from "../work-queue.ts";
import { outcomeOf, type SchemaOutcome, schemaStatus } from "./schema-conditions.ts";
import { aclsOfSchema } from "./schema-grants.ts";

/* The registry has no watch, so a Schema polls it: rarely, unless it waits. */
const WAITING_MS = 3000;
const STALLED_MS = 30_000;
const RESYNC_MS = 300_000;
/** A Schema has no quota, so its polls may take at most 2 % of the registry's only thread. */
const DELAY_PER_THREAD_MS = 50;

export interface SchemaLinks {
  readonly caches: Caches;
  readonly names: Claims<SchemaResource>;
  readonly userNamespacesOf: (cluster: ObjectName) => readonly string[];
  /** Aborted when the reconcilers stop, which must not wait for a slow broker. */
  readonly signal: AbortSignal;
}

const NO_CONTROLLER = condition("Unknown", "ControllerNotReady", "The Cluster's controller is not active.");
const RESTORING = condition("Unknown", "WaitingForRestore", AWAITS_RESTORE);
const PAUSED = condition("False", "Paused", "The Cluster is paused; the Schema is applied when it is resumed.");
const NO_REGISTRY = condition(
  "False",
  "RegistryDisabled",
  "The Cluster has no schema registry. Set its spec.http.schemaRegistry to {}.",
);
const MIRRORING = condition(
  "Unknown",
  "WaitingForMirror",
  "The Cluster mirrors schemas with their ids. The Schema is applied when all mirrored topics are promoted.",
);

/** These say nothing about the subject, so a Schema that is reconciled stays so. */
const UNINFORMATIVE: readonly string[] = [NO_CONTROLLER.reason, PAUSED.reason, "RegistryUnavailable"];

/** A version that is registered before the mirror's first copy would take the id of one of the source's schemas. */
function isMirroringSchemas(cluster: ClusterResource): boolean {
  if (cluster.spec.mirror?.schemaRegistry === undefined) return false;
  const { reason, observedGeneration } = conditionOf(cluster, "Mirroring") ?? {};
  return reason !== "Promoted" || observedGeneration !== cluster.metadata.generation;
}

function validMsOf({ problem }: DeclarationResult): number {
  if (problem === null) return RESYNC_MS;
  return waitingProblems.some((kind) => kind === problem.kind) ? WAITING_MS : STALLED_MS;
}

/** One Schema: its requests to the registry, and its status. */
export class ReconciledSchema {
  readonly uid: string;
  readonly #ports: ReconcilerPorts;
  readonly #links: SchemaLinks;
  readonly #status: StatusWriter;
  /** Every change of the Cluster causes a reconcile, which must not make the registry parse all versions again. */
  #last: { readonly hash: string; readonly result: DeclarationResult; readonly untilMs: number } | null = null;

  constructor(ports: ReconcilerPorts, links: SchemaLinks, uid: string) {
    this.uid = uid;
    this.#ports = ports;
    this.#links = links;
    this.#status = new StatusWriter(ports);
  }

  async reconcile(read: SchemaResource): Promise<Reconciled> {
    const { caches, signal } = this.#links;
    const { clock, controls } = this.#ports;
    if (awaitsRecord(caches, read)) return { requeueAfterMs: WAITING_MS, hasFailed: false };
    const schema = this.#status.latest(read);
    const cluster = clusterWithLimits(caches, clusterNameOf(schema));
    const outcome = await this.#apply(schema, cluster);
    if (outcome === null || signal.aborted) return NOTHING_LEFT;
    const { reason } = outcome.ready;
    const isKept =
      (UNINFORMATIVE.includes(reason) && isReconciled(schema)) ||
      isTakingOver(schema, { cluster, isDecided: reason !== NO_CONTROLLER.reason, controls, writer: this.#status });
    const status = schemaStatus(schema, outcome, { cluster, now: timestamp(clock.now()) });
    if (!isKept && hasStatusChanged(schema, status) && (await this.#status.write(schema, status)) === "failed") {
      return RETRY;
    }
    const untilMs = this.#last?.untilMs ?? clock.monotonic() + STALLED_MS;
    return { requeueAfterMs: Math.max(0, untilMs - clock.monotonic()), hasFailed: false };
  }

  /** Null if the reconcilers have stopped. */
  async #apply(schema: SchemaResource, cluster: ClusterResource | null): Promise<SchemaOutcome | null> {
    const blocked = (ready: ConditionState): SchemaOutcome => {
      this.#last = null;
      return { ready };
    };
    const { names, userNamespacesOf } = this.#links;
    const blocker = referenceBlocker(schema, {
      cluster,
      name: subjectOf(schema),
      conflicts: names.conflictsOf(schema),
      adviceOn: () => ({
        text: "List all versions in one Schema; deleting one keeps the subject.",
        isSuccessor: false,
      }),
    });
    if (blocker !== null) return blocked(condition("False", blocker.reason, blocker.message));
    if (cluster?.spec.http?.schemaRegistry === undefined) return blocked(NO_REGISTRY);
    if (isPaused(cluster)) return blocked(PAUSED);
    if (isMirroringSchemas(cluster)) return blocked(MIRRORING);
    const name = clusterNameOf(schema);
    const control = this.#ports.controls.get(name);
    const awaitsRestore = (await control?.read("awaitsRestore")) ?? null;
    if (control === null || awaitsRestore === null) return blocked(NO_CONTROLLER);
    if (awaitsRestore) return blocked(RESTORING);
    const acls = await aclsOfSchema(schema, { cluster, control, namespacesInUse: () => userNamespacesOf(name) });
    if (acls === null) return blocked(NO_CONTROLLER);
    const declaration = declarationOf(schema, { namespace: schema.metadata.namespace ?? "", acls });
    const hash = hashOf([cluster.metadata.uid, schema.metadata.generation, acls]);
    const { clock } = this.#ports;
    if (this.#last?.hash !== hash || clock.monotonic() >= this.#last.untilMs) {
      const result = await this.#declare(control, declaration);
      if (result === null) return null;
      const delayMs = Math.max(validMsOf(result), DELAY_PER_THREAD_MS * (result.threadMs ?? 0));
      this.#last = { hash, result, untilMs: clock.monotonic() + delayMs };
    }
    return outcomeOf(schema, this.#last.result);
  }

  #declare(control: ClusterControl, declaration: SchemaDeclaration): Promise<DeclarationResult | null> {
    const { signal } = this.#links;
    if (signal.aborted) return Promise.resolve(null);
    const { promise: aborted, resolve } = Promise.withResolvers<null>();
    const onAbort = (): void => resolve(null);
    signal.addEventListener("abort", onAbort);
    return Promise.race([control.declareSchema(declaration), aborted]).finally(() =>
      signal.removeEventListener("abort", onAbort),
    );
  }
}
