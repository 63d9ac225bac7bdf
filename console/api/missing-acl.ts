import { shellCommand } from "#base/shell-command.ts";
import type { Problem } from "./problem.ts";

/** An ACL that an action needs. `operation` is named as in common/contract/acls.ts. */
export type NeededAcl =
  | { readonly operation: string; readonly resource: "topic" | "group" | "transactional-id"; readonly name: string }
  | { readonly operation: string; readonly resource: "cluster" };

/** Names the missing ACL, and the command with which an administrator adds it. */
export function missingAcl(
  acl: NeededAcl,
  { principal, commandOptions }: { readonly principal: string; readonly commandOptions: readonly string[] },
): Problem {
  const [resource, option] =
    acl.resource === "cluster"
      ? ["the cluster", "--on-cluster"]
      : [`${acl.resource.replace("-", " ")} ${acl.name}`, `--${acl.resource}=${acl.name}`];
  const operation = acl.operation.toLowerCase().replaceAll("_", "-");
  return {
    kind: "denied",
    message: `${principal} is not authorized: this needs an ACL that allows ${acl.operation} on ${resource}`,
    command: shellCommand(["acls", "add", principal, operation, option, ...commandOptions]),
  };
}
