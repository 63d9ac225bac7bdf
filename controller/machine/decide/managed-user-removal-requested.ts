import { kafkaErrors } from "#base/error-codes.ts";
import { removalOfUser } from "#contract/managed-user.ts";
import { currentQuotasOf } from "#contract/tenant-quotas.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { changesOf } from "./user-manage-requested.ts";

/** A User resource is gone. Its user and the rules that it gave go with it; those that tools made stay. */
export function decideManagedUserRemovalRequested(
  { security, quotas }: State,
  { request: { name, uid } }: Extract<Event, { kind: "managedUserRemovalRequested" }>,
): Decision {
  const response = { kind: "removeManagedUser", errorCode: kafkaErrors.NONE, errorMessage: null } as const;
  // Another resource has the name by now.
  const row = security.users.get(name);
  if (row?.owner?.uid !== uid) return decided([], { kind: "admin", response });
  const held = { row, acls: [...security.acls.values()], ...currentQuotasOf(quotas, name) };
  return decided(changesOf(removalOfUser(name, held), security.decoyKey), { kind: "admin", response });
}
