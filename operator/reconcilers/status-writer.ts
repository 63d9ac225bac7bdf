import type { KubernetesObject } from "../ports/kubernetes.ts";
import type { Condition } from "../resources/conditions.ts";
import type { ClusterResource, SchemaResource, TopicResource, UserResource } from "../specs/custom-resources.ts";
import { hashOf } from "../specs/hash.ts";
import { changedConditions } from "./conditions.ts";
import type { ReconcilerPorts } from "./ports.ts";
import { isStuck } from "./summary.ts";

/** A status as the operator computes it. */
export type Status = Readonly<Record<string, unknown>> & { readonly conditions: readonly Condition[] };

/** Fields that a status has at times only: a new status without them must take them away. */
const PASSING_FIELDS = [
  "image",
  "brokerVersion",
  "progress",
  "console",
  "backup",
  "restore",
  "healing",
  "balancing",
  "demotedBrokers",
  "suspectBrokers",
  "pendingTopicDeletions",
  "reassigningPartitions",
  "bytesLeft",
  "advice",
  "keptConfig",
  "takesOverFrom",
  "binding",
  "otherAcls",
];

/** Reasons that every new Cluster, resize, volume replacement and roll go through: no cause for a Warning. */
const USUAL: ReadonlySet<string> = new Set([
  "BrokersStarting",
  "Resizing",
  "Modifying",
  "ReplacingVolumes",
  "BrokerRestarting",
  "UnderReplicated",
]);

/** Reasons that every backup and every restore go through. */
const RESTORE_AND_BACKUP_STEPS: ReadonlySet<string> = new Set([
  "Resolving",
  "Loading",
  "CopyingHistory",
  "NoRestorePoint",
  "WaitingForRestore",
  "WaitingForBrokers",
  // ObjectStoreReady has the Warning if the probe fails.
  "WaitingForStore",
  "Restoring",
]);

/** Whether the Event about a condition is a Warning. */
export function isWarning({ type, status, reason }: Pick<Condition, "type" | "status" | "reason">): boolean {
  if (USUAL.has(reason) || RESTORE_AND_BACKUP_STEPS.has(reason) || type === "RetentionPaused") return false;
  if (type === "Healing") return status === "False" && reason !== "Healed" && reason !== "NotNeeded";
  if (type === "Mirroring") return status === "False" && reason !== "Promoted";
  if (type === "Degraded") return status === "True" && reason !== "DemotionRequested";
  if (type === "Progressing") return status === "False" && isStuck({ reason });
  return status === "False" && type !== "ReconciliationPaused" && type !== "Reassigning";
}

/** Whether a status differs from the one that the object shows, in the fields that the operator writes. */
export function hasStatusChanged(object: KubernetesObject, status: Status): boolean {
  const shown = (object["status"] ?? {}) as Record<string, unknown>;
  const ours = new Set([...PASSING_FIELDS, ...Object.keys(status)]);
  return hashOf(Object.fromEntries(Object.entries(shown).filter(([key]) => ours.has(key)))) !== hashOf(status);
}

type Resource = ClusterResource | TopicResource | UserResource | SchemaResource;

/** Writes the status of one resource, and an Event for each condition that has changed. */
export class StatusWriter {
  readonly #ports: ReconcilerPorts;
  /** What was written last, until the watch shows it. */
  #unseen: { readonly status: Status; readonly resourceVersion: string | undefined } | null = null;
  #hasWritten = false;

  constructor(ports: ReconcilerPorts) {
    this.#ports = ports;
  }

  /** This process has written a status of the object. */
  get hasWritten(): boolean {
    return this.#hasWritten;
  }

  /** The object with the status that was written last: what the watch shows may be older. */
  latest<Read extends Resource>(read: Read): Read {
    if (this.#unseen?.resourceVersion === read.metadata.resourceVersion) this.#unseen = null;
    return this.#unseen === null ? read : { ...read, status: this.#unseen.status };
  }

  /** `notFound`: the object was deleted meanwhile. */
  async write(object: Resource, status: Status): Promise<"written" | "notFound" | "failed"> {
    const { kubernetes, logger } = this.#ports;
    const { apiVersion, kind, metadata } = object;
    const { namespace, name } = metadata;
    const named = { name, ...(namespace === undefined ? {} : { namespace }) };
    const outcome = await kubernetes.applyStatus({ apiVersion, kind, metadata: named, status });
    if (outcome.kind === "notFound") return "notFound";
    if (outcome.kind !== "done") {
      logger.warn("failed to update the status", { kind, name: `${namespace}/${name}`, why: outcome.message });
      return "failed";
    }
    this.#unseen = { status, resourceVersion: outcome.value.metadata.resourceVersion };
    this.#hasWritten = true;
    for (const one of changedConditions(object.status?.conditions ?? [], status.conditions)) {
      const type = isWarning(one) ? "Warning" : "Normal";
      kubernetes.event(object, { type, reason: one.reason, message: one.message });
    }
    return "written";
  }
}
