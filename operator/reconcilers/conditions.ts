import { printable } from "#base/printable.ts";
import { withClusterOptions } from "#base/shell-command.ts";
import type { Problem } from "#contract/backup.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import { type Condition, SUMMARY_CONDITIONS } from "../resources/conditions.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";
import type { ListenerAccess } from "../specs/listener-access.ts";

/** A condition without its type, generation and transition time. */
export interface ConditionState {
  readonly status: "True" | "False" | "Unknown";
  /** CamelCase. */
  readonly reason: string;
  readonly message: string;
  /** Makes the resource Stalled, although the reason alone would not. It is not stored. */
  readonly needsAdministrator?: boolean;
}

export type ConditionStates<Type extends string> = Readonly<Record<Type, ConditionState>>;

interface Conditioned {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

/** The condition of this type in the resource's stored status. */
export const conditionOf = <Type extends string>({ status }: Conditioned, type: Type): Condition | undefined =>
  status?.conditions?.find((condition) => condition.type === type);

/**
 * Whether a Cluster has ever been Ready. `Ready` alone does not tell, because it is Unknown whenever the controller
 * restarts. A status of an older operator has no `initialized`.
 */
export const hasBeenReady = (cluster: ClusterResource): boolean =>
  cluster.status?.["initialized"] === true || conditionOf(cluster, "Ready")?.status === "True";

/** Clients read their settings once, so a Secret waits for the CA. A serving Cluster without one has a public CA. */
export function awaitsCaCertificate(cluster: ClusterResource, access: ListenerAccess): boolean {
  const { securityProtocol, authorities, schemaRegistry } = access;
  const hasTls = securityProtocol.endsWith("SSL") || schemaRegistry?.url.startsWith("https:") === true;
  return hasTls && (authorities ?? schemaRegistry?.authorities ?? null) === null && !hasBeenReady(cluster);
}

/** The API server rejects longer messages. */
const MESSAGE_LENGTH_MAX = 1024;

const cut = (message: string): string =>
  message.length <= MESSAGE_LENGTH_MAX ? message : `${message.slice(0, MESSAGE_LENGTH_MAX - 1)}…`;

/** Builds the conditions to write. A condition whose status is unchanged keeps its transition time. */
export function conditionsOf<Type extends string>(
  states: ConditionStates<Type>,
  at: {
    readonly previous: readonly Condition[];
    readonly generation: number;
    readonly now: string;
    /** The Cluster that the commands in the messages must reach. */
    readonly cluster?: ObjectName;
  },
): Condition[] {
  const options = at.cluster === undefined ? [] : ["--cluster", `${at.cluster.namespace}/${at.cluster.name}`];
  const before = new Map(at.previous.map((condition) => [condition.type, condition]));
  return (Object.entries(states) as [Type, ConditionState][]).map(([type, { status, reason, message }]) => {
    const old = before.get(type);
    return {
      type,
      status,
      reason,
      // Messages quote names that tenants and clients choose, and kubectl prints them.
      message: cut(printable(withClusterOptions(message, options))),
      observedGeneration: at.generation,
      lastTransitionTime: old?.status === status ? old.lastTransitionTime : at.now,
    };
  });
}

/** Reasons for a normal or not yet known state, which need no Event. */
const QUIET_REASONS = new Set([
  "Creating",
  "Starting",
  "NotDeciding",
  "UpToDate",
  "Paused",
  "Applying",
  "Rolling",
  "NoTopic",
  "WaitingForReturn",
]);

/** Every transition of these conditions is an Event. For the others, only the start or end of a problem is. */
const ALWAYS_REPORTED = new Set(["Ready", "Degraded", "ReconciliationPaused", "Restored", "RetentionPaused"]);

/** The end of a problem is an Event too. */
const RECOVERY_REPORTED = new Set(["ReplicasIntact", "ObjectStoreReady", "BackupReady", "RoutesReady", "Mirroring"]);

/** Every restart of a broker passes through these reasons of Healing. */
const HEALING_IDLE = new Set(["NotNeeded", "Disabled", "NotOptedIn"]);

/** These conditions summarize other conditions. */
const SUMMARIES: ReadonlySet<string> = new Set(SUMMARY_CONDITIONS);

/** The conditions that need an Event, because their status or reason changed. */
export function changedConditions(before: readonly Condition[], after: readonly Condition[]): Condition[] {
  const old = new Map(before.map((condition) => [condition.type, condition]));
  return after.filter(({ type, status, reason }) => {
    const was = old.get(type);
    if (was === undefined || QUIET_REASONS.has(reason) || SUMMARIES.has(type)) return false;
    if (ALWAYS_REPORTED.has(type)) return was.status !== status || was.reason !== reason;
    if (was.reason === reason || status === "Unknown") return false;
    if (type === "Healing") return was.status === "True" || !HEALING_IDLE.has(reason);
    if (RECOVERY_REPORTED.has(type)) return status === "False" || was.status === "False";
    return status === "False" || type === "Progressing";
  });
}

export const condition = (status: ConditionState["status"], reason: string, message: string): ConditionState => ({
  status,
  reason,
  message,
});

export const NOT_DECIDING: ConditionState = condition(
  "Unknown",
  "NotDeciding",
  "The controller is not active; see Ready.",
);

/** The API server would reject the whole status for a malformed reason. */
export const reportedCondition = (status: ConditionState["status"], { reason, message }: Problem): ConditionState =>
  condition(status, /^[A-Z][A-Za-z]{0,63}$/.test(reason) ? reason : "Failed", message);
