import { type AclRow, EVERY_HOST, EVERY_NAME } from "#contract/acls.ts";
import { principalLabel } from "../../../api/principals.ts";

/** `DESCRIBE_CONFIGS` as "describe configs". */
export const inWords = (constant: string): string => constant.toLowerCase().replaceAll("_", " ");

export const asLabel = (constant: string): string => constant[0] + inWords(constant).slice(1);

/** "topic orders", "all groups", "topics that start with eu.". */
export function resourceText({ resourceType, resourceName, patternType }: AclRow): string {
  const type = inWords(resourceType);
  if (resourceType === "CLUSTER") return "the cluster";
  if (patternType === "PREFIXED") return `${type}s that start with ${resourceName}`;
  return resourceName === EVERY_NAME ? `all ${type}s` : `${type} ${resourceName}`;
}

/** "alice: allow read on topic orders". */
export const aclText = (acl: AclRow): string =>
  `${principalLabel(acl.principal)}: ${inWords(acl.permission)} ${inWords(acl.operation)} on ${resourceText(acl)}` +
  (acl.host === EVERY_HOST ? "" : ` from ${acl.host}`);
