import { kafkaErrors } from "#base/error-codes.ts";
import { type DeleteGroupsRequest, type DeleteGroupsResponse, deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/*
 * DeleteGroups: 0–3, at the groups' coordinator.
 *
 * Behaviour: deletes a group without members, with its offsets. A group that has members is refused with
 * NON_EMPTY_GROUP. Answered when every deletion is committed to `__consumer_offsets`.
 */

type Result = DeleteGroupsResponse["results"][number];

async function remove(
  { groupsNames }: DeleteGroupsRequest,
  call: Call<DeleteGroupsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const results = await Promise.all(
    [...new Set(groupsNames)].map((groupId) => removeOne({ broker, call, operation: "DELETE" }, groupId)),
  );
  call.answer({ throttleTimeMs: 0, results });
}

function removeOne(purpose: Purpose, groupId: string): Promise<Result> {
  const found = findGroup(purpose, groupId, { mayBeUnnamed: true });
  const { promise, resolve } = Promise.withResolvers<Result>();
  const done = (errorCode: number): void =>
    resolve({ groupId, errorCode, errorMessage: messages.get(errorCode) ?? null });
  if (found.kind === "refused") done(found.errorCode);
  else found.partition.delete(groupId, done);
  return promise;
}

const messages: ReadonlyMap<number, string> = new Map([
  [kafkaErrors.NON_EMPTY_GROUP, "the group is not empty"],
  [kafkaErrors.GROUP_ID_NOT_FOUND, "the group does not exist"],
]);

export const deleteGroupsHandler = handler(
  deleteGroups,
  { served: { min: 0, max: 3 } },
  onceRead(({ groupsNames }) => groupsNames, remove),
);
