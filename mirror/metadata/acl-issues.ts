import { restricts } from "#contract/acl-overlap.ts";
import { type AclRow, EVERY_HOST, EVERY_USER } from "#contract/acls.ts";
import type { MirrorIssue } from "#contract/mirror-report.ts";
import { principalOf } from "#contract/users.ts";
import type { AclPlan, SkippedAcl } from "./acl-plan.ts";
import { type AclSet, isAllow, isDeny, isKnown, isUnconditional } from "./acl-scope.ts";

const NAMES_SHOWN_MAX = 3;

const patternText = ({ patternType, resourceName }: AclRow): string =>
  patternType === "PREFIXED" ? `${resourceName}*` : resourceName;

export function aclName(acl: AclRow): string {
  const { permission, principal, host, operation, resourceType } = acl;
  const client = host === EVERY_HOST ? principal : `${principal} from ${host}`;
  return `${permission} ${client} ${operation} on ${resourceType} ${patternText(acl)}`;
}

function aclIssue(acl: AclRow, fields: Pick<MirrorIssue, "reason" | "message" | "isExpected">): MirrorIssue {
  return { kind: "acl", name: aclName(acl), ...fields };
}

function extentOf(parts: readonly AclRow[]): string {
  if (parts.length === 0) return "not copied";
  const names = parts.map(patternText).sort().slice(0, NAMES_SHOWN_MAX);
  const more = parts.length > names.length ? ` and ${parts.length - names.length} more` : "";
  return `copied only for ${names.join(", ")}${more}`;
}

function skippedIssue({ acl, reason, detail, parts }: SkippedAcl): MirrorIssue {
  const remedy = "if the target needs it, declare it in a User or add it (see `tidemark acls add --help`)";
  const causes: Record<SkippedAcl["reason"], string> = {
    ClusterWideAcl: `it is cluster-wide; ${remedy}`,
    MatchesLocalResource: `it matches the local ${acl.resourceType.toLowerCase()} ${detail}; ${remedy}`,
    MatchesUnmirroredTopic: `it matches topic ${detail}, which is promoted or has another mirror; ${remedy}`,
    AclRejected: `the target rejects it: ${detail}`,
    DenyRejected: `the target rejects a Deny that restricts it (${detail}); correct that Deny or add it in the target`,
  };
  const isExpected = reason === "ClusterWideAcl" || reason === "MatchesUnmirroredTopic";
  const message = `${extentOf(parts)}, because ${causes[reason]}`;
  return aclIssue(acl, { reason, message, ...(isExpected && { isExpected }) });
}

function keptIssue(acl: AclRow): MirrorIssue {
  const purpose = isAllow(acl) ? "for applications that move to the target" : "because it restricts a kept grant";
  const remedy = "if it is not needed, remove it (see `tidemark acls remove --help`)";
  const message = `removed in the source, but kept ${purpose}; ${remedy}`;
  return aclIssue(acl, { reason: "AclKept", message, isExpected: true });
}

/** How the target differs from the source once `plan` applies. `local` has the target's ACLs that are not copies. */
export const lastingIssues = ({ skipped, kept }: AclPlan, local: AclSet): MirrorIssue[] => [
  ...skipped.filter(({ acl }) => !local.covers(acl)).map(skippedIssue),
  ...kept.map(keptIssue),
];

/** The changes of `plan` as differences. */
export function pendingIssues({ acls, removedAcls }: AclPlan, local: AclSet): MirrorIssue[] {
  const remedy = "run the mirror with --acls, and see `tidemark mirror status`";
  const missing = { reason: "AclMissing", message: `missing in the target; ${remedy}` };
  const surplus = { reason: "AclNotRemoved", message: `this copy should no longer apply in the target; ${remedy}` };
  return [
    ...acls.filter((acl) => !local.covers(acl)).map((acl) => aclIssue(acl, missing)),
    ...removedAcls.map((acl) => aclIssue(acl, surplus)),
  ];
}

/** The source's ACLs that have no meaning in the target. */
export function unsupportedIssues(source: readonly AclRow[], copied: readonly AclRow[]): MirrorIssue[] {
  const reason = "UnsupportedAcl";
  const allows = copied.filter(isAllow);
  // Only the source's authorizer knows which users belong to a principal such as Group:guests.
  const ineffective = source
    .filter((acl) => isKnown(acl) && isDeny(acl) && !acl.principal.startsWith(principalOf("")))
    .filter((deny) => allows.some((allow) => restricts({ allow, deny: { ...deny, principal: EVERY_USER } })));
  const noEffect =
    "the target applies only User principals, and Group principals from OAuth tokens (groupsClaim); " +
    "add a Deny for each of its users whose token does not name this group";
  const issues = ineffective.map((deny) => aclIssue(deny, { reason, message: noEffect }));
  if (!source.every(isUnconditional)) {
    const message = "tenants' ACLs on prefixes and shared topics are not copied; grant that access in the target";
    issues.push({ kind: "acl", name: "tenants", reason, message, isExpected: true });
  }
  if (source.every(isKnown)) return issues;
  const message = "ACLs with an operation or a resource type that Tidemark lacks are not copied";
  return [...issues, { kind: "acl", name: "*", reason, message, isExpected: true }];
}
