import { type AclRow, impliedBy, type ResourceType } from "#contract/acls.ts";
import { isIdAcl, patternCovers } from "#contract/default-ids.ts";
import type { NamespaceGrant } from "../../resources/rights.ts";
import { kafkaWord, patternOf } from "../../resources/user-acls.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";

export interface AskedRights {
  readonly acls: readonly AclRow[];
  readonly cluster: ClusterResource;
  /** Of the User. */
  readonly namespace: string;
  /** Whether a Topic of that namespace has made the topic, and has it still. */
  readonly isOwnTopic: (name: string) => boolean;
}

export interface GrantedRights {
  readonly granted: readonly AclRow[];
  readonly refused: readonly AclRow[];
}

/**
 * What a User may have of the rights that it asks for. In its Cluster's own namespace that is everything. A User of
 * another namespace may have topics of its own, and what `spec.allowedNamespaces.access` of the Cluster names.
 */
export function grantedRights({ acls, cluster, namespace, isOwnTopic }: AskedRights): GrantedRights {
  if (namespace === cluster.metadata.namespace) return { granted: acls, refused: [] };
  const grants = (cluster.spec.allowedNamespaces?.access ?? []).filter(
    ({ namespaces }) => namespaces === undefined || namespaces.includes(namespace),
  );
  const isGranted = (acl: AclRow): boolean =>
    (acl.resourceType === "TOPIC" && acl.patternType === "LITERAL" && isOwnTopic(acl.resourceName)) ||
    grants.some((grant) => covers(grant, acl, namespace));
  const { true: granted = [], false: refused = [] } = Object.groupBy(acls, (acl) => `${isGranted(acl)}`);
  return { granted: granted.map(withOrigin), refused };
}

/** Marks the ids that the User produces with, so that no default grant of another User covers them. */
function withOrigin(acl: AclRow): AclRow {
  const isWriting = acl.permission === "ALLOW" && (acl.operation === "WRITE" || acl.operation === "ALL");
  return isIdAcl(acl) && isWriting ? { ...acl, origin: "namespace" } : acl;
}

function covers(grant: NamespaceGrant, acl: AclRow, namespace: string): boolean {
  const names = namesOf(grant, acl.resourceType).map((name) => name.replaceAll("{namespace}", namespace));
  return isOperationIn(grant, acl) && names.some((name) => patternCovers(patternOf(name), acl));
}

function namesOf({ topics = [], groups = [], transactionalIds = [] }: NamespaceGrant, type: ResourceType) {
  if (type === "TOPIC") return topics;
  if (type === "GROUP") return groups;
  return type === "TRANSACTIONAL_ID" ? transactionalIds : [];
}

function isOperationIn({ allow }: NamespaceGrant, { operation }: AclRow): boolean {
  if (allow === undefined || allow.includes("All")) return true;
  const enough: readonly string[] = impliedBy[operation] ?? [operation];
  return allow.some((one) => enough.includes(kafkaWord(one)));
}
