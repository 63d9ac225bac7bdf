import { kafkaErrors } from "#base/error-codes.ts";
import { aclKey, aclProblem, type AclRow } from "#contract/acls.ts";
import type { MirrorOutcome, MirrorRequest } from "#contract/mirror.ts";
import { isTenant } from "#contract/tenancy.ts";
import type { Decision } from "../decision.ts";
import type { State } from "../state.ts";
import { accepted, rejected, responded } from "./outcomes.ts";

const USER_PREFIX = "User:";

/** Adds and removes copied ACLs. An ACL that was created locally is neither marked nor removed. */
export function mirrorAcls(
  { security, tenancy }: State,
  request: Extract<MirrorRequest, { kind: "mirrorAcls" }>,
  { decoyKey }: { decoyKey: string },
): Decision {
  const added = new Map<string, AclRow>();
  const results = request.acls.map((acl): MirrorOutcome => {
    const problem = aclProblem(acl);
    if (problem !== null) return rejected(kafkaErrors.INVALID_REQUEST, problem);
    const user = acl.principal.startsWith(USER_PREFIX) ? acl.principal.slice(USER_PREFIX.length) : "";
    const namespace = security.users.get(user)?.owner?.namespace;
    // A Deny gives a tenant nothing, and an Allow for User:* would reach the tenant without it.
    if (acl.permission === "ALLOW" && isTenant(tenancy, namespace)) {
      const message = `${acl.principal} is a User of namespace ${namespace}; grant the access in that User instead.`;
      return rejected(kafkaErrors.POLICY_VIOLATION, message);
    }
    if (!security.acls.has(aclKey(acl))) added.set(aclKey(acl), { ...acl, isMirrored: true });
    return accepted();
  });
  const removedAcls = request.removedAcls.filter((acl) => security.acls.get(aclKey(acl))?.isMirrored === true);
  if (added.size + removedAcls.length === 0) return responded([], results);
  const rows = { decoyKey: security.decoyKey || decoyKey, users: [], acls: [...added.values()], removedAcls };
  return responded([{ kind: "security", rows }], results);
}
