import { type AclRow, EVERY_NAME } from "./acls.ts";

/** `DESCRIBE_CONFIGS` as "describe configs". */
export const inWords = (constant: string): string => constant.toLowerCase().replaceAll("_", " ");

/** "topic orders", "all groups", "topics that start with eu.". */
export function resourceText(acl: Pick<AclRow, "resourceType" | "resourceName" | "patternType">): string {
  const { resourceType, resourceName, patternType } = acl;
  const type = inWords(resourceType);
  if (resourceType === "CLUSTER") return "the cluster";
  if (patternType === "PREFIXED") return `${type}s that start with ${resourceName}`;
  return resourceName === EVERY_NAME ? `all ${type}s` : `${type} ${resourceName}`;
}
