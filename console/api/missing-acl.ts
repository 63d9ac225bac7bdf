import { shellCommand } from "#base/shell-command.ts";
import { principalProblem } from "#contract/matchable.ts";
import type { Problem } from "./problem.ts";

/** An ACL that an action needs. `operation` is named as in common/contract/acls.ts. */
export type NeededAcl =
  | { readonly operation: string; readonly resource: "topic" | "group" | "transactional-id"; readonly name: string }
  | { readonly operation: string; readonly resource: "cluster" };

interface Denied {
  readonly principal: string;
  readonly groups?: readonly string[];
  readonly commandOptions: readonly string[];
}

const NAMED_GROUPS_MAX = 5;

/** A user's own ACL would outlast the membership, so the command names a group. Only a person can tell which one. */
function groupAdvice([suggested, ...others]: readonly string[]): string {
  if (suggested === undefined) return "";
  const omitted = others.length - NAMED_GROUPS_MAX;
  const list = others.slice(0, NAMED_GROUPS_MAX).join(", ") + (omitted > 0 ? ` and ${omitted} more` : "");
  const choice = others.length === 0 ? "" : `; the user's other groups are ${list}`;
  return `, and no Deny for the user or their groups. The command allows every member of ${suggested}${choice}`;
}

/** Names the missing ACL, and the command with which an administrator adds it. */
export function missingAcl(acl: NeededAcl, { principal, groups = [], commandOptions }: Denied): Problem {
  const usableGroups = groups.filter((group) => principalProblem(group) === null);
  const [resource, option] =
    acl.resource === "cluster"
      ? ["the cluster", "--on-cluster"]
      : [`${acl.resource.replace("-", " ")} ${acl.name}`, `--${acl.resource}=${acl.name}`];
  const operation = acl.operation.toLowerCase().replaceAll("_", "-");
  const need = `this needs an ACL that allows ${acl.operation} on ${resource}`;
  return {
    kind: "denied",
    message: `${principal} is not authorized: ${need}${groupAdvice(usableGroups)}`,
    command: shellCommand(["acls", "add", usableGroups[0] ?? principal, operation, option, ...commandOptions]),
  };
}
