import { TidemarkError } from "#base/errors.ts";
import { type AclRow, EVERY_NAME } from "#contract/acls.ts";
import {
  aclHostProblem,
  operationProblem,
  resourceProblem,
  spelled,
  userNameOf,
  userProblem,
} from "#contract/matchable.ts";

const LITERAL_HINT = "--literal accepts the name as written";

/** @throws TidemarkError BAD_INPUT when there is a problem. */
export function rejectName(problem: string | null, { what, name }: { what: string; name: string }): void {
  if (problem === null) return;
  throw new TidemarkError("BAD_INPUT", `${what} ${JSON.stringify(name)} ${problem} (${LITERAL_HINT})`);
}

/** @throws TidemarkError BAD_INPUT for an ACL that no request would match. */
export function expectMatchable(row: AclRow): void {
  const user = userNameOf(row.principal);
  if (user !== EVERY_NAME) rejectName(userProblem(user), { what: "user", name: user });
  rejectName(resourceProblem(row, "--prefix"), { what: `--${spelled(row.resourceType)}`, name: row.resourceName });
  rejectName(aclHostProblem(row.host), { what: "--host", name: row.host });
  const problem = operationProblem(row);
  if (problem !== null) throw new TidemarkError("BAD_INPUT", problem);
}
