import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { type UserRow, type Verifier, type VerifierChange, verifierProblem } from "#contract/users.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

const DONE: Outcome = { errorCode: kafkaErrors.NONE, errorMessage: null };

/**
 * Users get other passwords or go: each change by itself. A user is there as long as it has a verifier, or a User
 * resource, which gives it another one.
 */
export function decideUsersAlterRequested(
  { security }: State,
  { request, decoyKey }: Extract<Event, { kind: "usersAlterRequested" }>,
): Decision {
  const altered = new Map<string, UserRow>();
  const changes = request.changes.map((change): Outcome => {
    const { user, mechanism, verifier } = change;
    const verifiers = altered.get(user)?.verifiers ?? security.users.get(user)?.verifiers ?? {};
    const problem = problemOf(change, verifiers);
    if (problem !== null) return problem;
    // A user whose password is made sure of again and again is not cut off by it.
    if (verifier !== null && isSame(verifier, verifiers[mechanism])) return DONE;
    const { [mechanism]: _, ...others } = verifiers;
    const row = altered.get(user) ?? security.users.get(user) ?? { name: user };
    altered.set(user, { ...row, verifiers: verifier === null ? others : { ...others, [mechanism]: verifier } });
    return DONE;
  });
  const answer = { kind: "admin", response: { kind: "alterUsers", changes } } as const;
  if (altered.size === 0) return decided([], answer);
  const [users, removed] = [true, false].map((isThere) =>
    [...altered.values()].filter((row) => (hasVerifier(row) || row.owner !== undefined) === isThere),
  ) as [UserRow[], UserRow[]];
  const rows = {
    decoyKey: security.decoyKey === "" ? decoyKey : security.decoyKey,
    users,
    removedUsers: removed.map(({ name }) => name),
    acls: [],
  };
  return decided([{ kind: "security", rows }], answer);
}

const hasVerifier = ({ verifiers }: UserRow): boolean => Object.keys(verifiers).length > 0;

const isSame = (a: Verifier, b: Verifier | undefined): boolean =>
  a.storedKey === b?.storedKey && a.salt === b.salt && a.iterations === b.iterations;

function problemOf({ user, mechanism, verifier }: VerifierChange, verifiers: UserRow["verifiers"]): Outcome | null {
  if (verifier === null) {
    if (verifiers[mechanism] !== undefined) return null;
    return {
      errorCode: kafkaErrors.RESOURCE_NOT_FOUND,
      errorMessage: `User ${user} has no password for ${mechanism}.`,
    };
  }
  const errorMessage = verifierProblem(user, verifier);
  return errorMessage === null ? null : { errorCode: kafkaErrors.UNACCEPTABLE_CREDENTIAL, errorMessage };
}
