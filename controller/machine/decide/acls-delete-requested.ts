import { kafkaErrors } from "#base/error-codes.ts";
import { type AclRow, filterMatches } from "#contract/acls.ts";
import { isInUserRow } from "#contract/conditional-acls.ts";
import type { UserRow } from "#contract/users.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

/** Overlapping filters list an ACL again and again. A response lists this many more ACLs than exist, at most. */
const REPEATS_MAX = 10_000;
const TOO_MANY = {
  errorCode: kafkaErrors.POLICY_VIOLATION,
  errorMessage: "The filters overlap and produce too many duplicate matches; send fewer filters per request.",
  deleted: [],
};

/** Rules go by what they say. Each filter is told all that it means, also what another one means too. */
export function decideAclsDeleteRequested(
  { security }: State,
  { request }: Extract<Event, { kind: "aclsDeleteRequested" }>,
): Decision {
  const all = [...security.acls.values(), ...security.users.values().flatMap((user) => user.conditionalAcls ?? [])];
  let repeatsLeft = all.length + REPEATS_MAX;
  const filters = request.filters.map((filter) => {
    if (repeatsLeft < 0) return TOO_MANY;
    const deleted = all.filter((row) => filterMatches(filter, row));
    repeatsLeft -= deleted.length;
    return repeatsLeft < 0 ? TOO_MANY : { errorCode: kafkaErrors.NONE, errorMessage: null, deleted };
  });
  const removed = new Set(filters.flatMap(({ deleted }) => deleted));
  const answer = { kind: "admin", response: { kind: "deleteAcls", filters } } as const;
  if (removed.size === 0) return decided([], answer);
  const users = [...security.users.values().flatMap((user) => withoutAcls(user, removed))];
  const removedAcls = [...removed].filter((acl) => !isInUserRow(acl));
  const rows = { decoyKey: security.decoyKey, users, acls: [], removedAcls };
  return decided([{ kind: "security", rows }], answer);
}

/** The changed row, if the user has any of these ACLs as conditional ones. */
function withoutAcls({ conditionalAcls = [], ...user }: UserRow, removed: ReadonlySet<AclRow>): UserRow[] {
  const kept = conditionalAcls.filter((acl) => !removed.has(acl));
  if (kept.length === conditionalAcls.length) return [];
  return [kept.length === 0 ? user : { ...user, conditionalAcls: kept }];
}
