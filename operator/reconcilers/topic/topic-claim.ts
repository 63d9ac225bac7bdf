import type { TopicRow } from "#contract/rows.ts";
import { isGranted, isWithinPrefixes } from "#contract/tenancy.ts";
import { nameViolation } from "#contract/tenant-policy.ts";
import type { ClusterResource, TopicResource } from "../../specs/custom-resources.ts";
import { isBound } from "../ownership.ts";
import { tenancyOf } from "../tenant-limits.ts";

/** One topic name in one cluster. */
export interface ClaimedName {
  readonly cluster: ClusterResource;
  readonly name: string;
  /** Null: there is no such topic. */
  readonly row: TopicRow | null;
  readonly lineage: string;
}

export interface ClaimBlocker {
  readonly reason: "AdoptionNotAllowed" | "NameNotAllowed";
  readonly message: string;
}

/** Why a Topic's namespace may not create or adopt the topic; null when it may (docs/adr/0034). */
export function claimBlocker(
  { metadata }: TopicResource,
  { cluster, name, row, lineage }: ClaimedName,
): ClaimBlocker | null {
  const { namespace = "" } = metadata;
  if (namespace === cluster.metadata.namespace) return null;
  const owner = row?.owner;
  // An existing owner keeps its topic, also under later limits. A restored Topic has a new uid.
  if (owner?.namespace === namespace && (owner.uid === metadata.uid || !isBound(owner, lineage))) return null;
  if (owner !== undefined && !isBound(owner, lineage)) {
    const message =
      `Topic ${name} already exists, and is reserved for its owner in another namespace, ` +
      "which has not been restored. Choose another name.";
    return { reason: "AdoptionNotAllowed", message };
  }
  const [tenancy, claim] = [tenancyOf(cluster), { namespace, topic: name }];
  if (row !== null && isGranted(tenancy.adoption, claim)) return null;
  const isOwn = row === null || (row.madeIn === namespace && (owner?.namespace ?? namespace) === namespace);
  if (!isOwn) {
    const message =
      `Topic ${name} already exists, and does not belong to namespace ${namespace}. Choose another name, ` +
      "or ask an administrator to add it to the Cluster's spec.allowedNamespaces.adoption.";
    return { reason: "AdoptionNotAllowed", message };
  }
  if (row !== null && isWithinPrefixes(tenancy, claim)) return null;
  const violation = nameViolation(tenancy, claim);
  return violation && { reason: "NameNotAllowed", message: violation.errorMessage };
}

/** Why the Topic may not share its topic; null if it may, or shares nothing (docs/adr/0025). */
export function sharingProblem(
  { metadata: { namespace = "" }, spec }: TopicResource,
  { cluster, row }: { cluster: ClusterResource; row: TopicRow },
): string | null {
  if (spec.sharedWith === undefined || namespace === cluster.metadata.namespace) return null;
  const isCreator = row.madeIn === namespace;
  if (isCreator && isWithinPrefixes(tenancyOf(cluster), { namespace, topic: row.name })) return null;
  const cause = isCreator ? "is outside the namespace's topicPrefixes" : "was adopted";
  return (
    `The topic ${cause}, so namespace ${namespace} cannot share it. Remove spec.sharedWith, and ask an ` +
    "administrator for an entry in the Cluster's spec.allowedNamespaces.access."
  );
}
