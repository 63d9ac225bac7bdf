import { kafkaErrors } from "#base/error-codes.ts";
import { aclKey, aclProblem, type AclRow } from "#contract/acls.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

/** Creates each ACL separately. An existing ACL is no error. A copied one becomes local, so the mirror leaves it. */
export function decideAclsCreateRequested(
  { security }: State,
  { request, decoyKey }: Extract<Event, { kind: "aclsCreateRequested" }>,
): Decision {
  const made = new Map<string, AclRow>();
  const outcomes = request.acls.map((row): Outcome => {
    const errorMessage = aclProblem(row);
    if (errorMessage !== null) return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
    const stored = security.acls.get(aclKey(row));
    if (stored === undefined || stored.isMirrored === true) made.set(aclKey(row), row);
    return { errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  const answer = { kind: "admin", response: { kind: "createAcls", acls: outcomes } } as const;
  if (made.size === 0) return decided([], answer);
  const rows = {
    decoyKey: security.decoyKey === "" ? decoyKey : security.decoyKey,
    users: [],
    acls: [...made.values()],
  };
  return decided([{ kind: "security", rows }], answer);
}
