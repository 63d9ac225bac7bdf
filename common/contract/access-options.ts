/* The options with which `tidemark acls` and `tidemark quotas` select an ACL or a quota entity. */
import { shellOption } from "../base/shell-command.ts";
import { type AclRow, EVERY_HOST } from "./acls.ts";
import { spelled } from "./matchable.ts";
import { type QuotaEntity, quotaTypes } from "./quotas.ts";

export const aclOptions = ({ resourceType: type, resourceName, patternType, host, permission }: AclRow): string[] => [
  ...(type === "CLUSTER" ? ["--on-cluster"] : shellOption(`--${spelled(type)}`, resourceName)),
  ...(patternType === "PREFIXED" ? ["--prefix"] : []),
  ...(host === EVERY_HOST ? [] : shellOption("--host", host)),
  ...(permission === "DENY" ? ["--deny"] : []),
];

export const entityOptions = (entity: QuotaEntity): string[] =>
  quotaTypes.flatMap((type) => (entity[type] === undefined ? [] : shellOption(`--${type}`, entity[type] ?? "*")));
