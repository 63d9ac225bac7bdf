import type { DeclarationProblem, DeclarationResult } from "#contract/schema-declaration.ts";
import { subjectOf } from "../../resources/schema-resource.ts";
import type { ClusterResource, SchemaResource } from "../../specs/custom-resources.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import { type ConditionState, condition, conditionsOf } from "../conditions.ts";
import { isSettling } from "../settling.ts";
import type { Status } from "../status-writer.ts";
import { summaryOf } from "../summary.ts";

/** The condition Ready, with what the registry has reported. */
export interface SchemaOutcome extends Pick<DeclarationResult, "versions" | "level"> {
  readonly ready: ConditionState;
}

const PROBLEMS: Readonly<Record<DeclarationProblem["kind"], readonly [ConditionState["status"], string]>> = {
  unavailable: ["Unknown", "RegistryUnavailable"],
  restore: ["Unknown", "WaitingForRestore"],
  import: ["Unknown", "WaitingForImport"],
  reference: ["False", "WaitingForReference"],
  oldBrokers: ["False", "WaitingForUpgrade"],
  denied: ["False", "AccessNotAllowed"],
  weakerLevel: ["False", "CompatibilityNotAllowed"],
  invalid: ["False", "InvalidSchema"],
  incompatible: ["False", "Incompatible"],
  outOfOrder: ["False", "VersionsOutOfOrder"],
  deleted: ["False", "VersionDeleted"],
  loss: ["False", "ChangeRefused"],
  rejected: ["False", "ChangeRefused"],
};

const ACCESS_ADVICE =
  "A Schema has the ACLs that a User of its namespace may request: on the namespace's own topics and prefixes, on " +
  "topics that are shared with it, and by the Cluster's spec.allowedNamespaces.access. Deny ACLs for User:* " +
  "also apply.";

export function outcomeOf(schema: SchemaResource, { problem, ...known }: DeclarationResult): SchemaOutcome {
  if (problem === null) {
    return { ...known, ready: condition("True", "Applied", `Subject ${subjectOf(schema)} has all listed versions.`) };
  }
  const message = problem.kind === "denied" ? `${problem.message} ${ACCESS_ADVICE}` : problem.message;
  return { ...known, ready: condition(...PROBLEMS[problem.kind], message) };
}

/** Fields that the registry has not reported this time keep their values. */
export function schemaStatus(
  schema: SchemaResource,
  outcome: SchemaOutcome,
  { cluster, now }: { cluster: ClusterResource | null; now: string },
): Status {
  const { generation = 0 } = schema.metadata;
  const { conditions: previous = [], ...shown } = schema.status ?? {};
  const { ready, level = shown["compatibility"] } = outcome;
  const versions = outcome.versions ?? (shown["versions"] as SchemaOutcome["versions"]) ?? [];
  const latest = versions.at(-1);
  const summary = summaryOf(ready, [], { isSettling: isSettling(ready, { resource: schema, cluster, now }) });
  return {
    observedGeneration: generation,
    subject: subjectOf(schema),
    ...(level !== undefined && { compatibility: level }),
    versions,
    ...(latest && { latestVersion: latest.version, latestId: latest.id }),
    conditions: conditionsOf(
      { Ready: ready, ...summary },
      { previous, generation, now, cluster: clusterNameOf(schema) },
    ),
  };
}
