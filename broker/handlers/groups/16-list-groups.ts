import { kafkaErrors } from "#base/error-codes.ts";
import type { GroupPartition } from "../../groups/group-partition.ts";
import { type ListGroupsRequest, type ListGroupsResponse, listGroups } from "#protocol/apis/16-list-groups.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ListGroups: 0–5. Each broker lists the groups that it coordinates.
 *
 * Behaviour: COORDINATOR_LOAD_IN_PROGRESS while the broker still reads one of its partitions of `__consumer_offsets`.
 * Filters ignore upper and lower case.
 */

type Listed = ListGroupsResponse["groups"][number];

function list(
  { statesFilter, typesFilter }: ListGroupsRequest,
  call: Call<unknown>,
  broker: BrokerContext,
): ListGroupsResponse {
  const { partitions } = broker.groups;
  if (partitions.some(({ isLoaded }) => !isLoaded)) {
    return { throttleTimeMs: 0, errorCode: kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS, groups: [] };
  }
  const seesAll = isAllowedOnCluster(call, "DESCRIBE");
  const [isState, isType] = [filterOf(statesFilter), filterOf(typesFilter)];
  const groups = partitions
    .flatMap(groupsOf)
    .filter(({ groupId }) => seesAll || call.sees("DESCRIBE", "GROUP", groupId))
    .filter(({ groupState = "", groupType = "" }) => isState(groupState) && isType(groupType));
  return { throttleTimeMs: 0, errorCode: 0, groups };
}

const groupsOf = (partition: GroupPartition): Listed[] =>
  partition.ids.flatMap((groupId) => {
    const classic = partition.group(groupId);
    if (classic !== undefined) {
      return { groupId, protocolType: classic.protocolType ?? "", groupState: classic.state, groupType: "classic" };
    }
    const consumer = partition.consumerGroup(groupId);
    if (consumer !== undefined) {
      return { groupId, protocolType: "consumer", groupState: consumer.state, groupType: "consumer" };
    }
    const share = partition.shares.find(groupId)?.group;
    return share === undefined ? [] : { groupId, protocolType: "share", groupState: share.state, groupType: "share" };
  });

function filterOf(names: readonly string[]): (value: string) => boolean {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  return (value) => wanted.size === 0 || wanted.has(value.toLowerCase());
}

export const listGroupsHandler = handler(
  listGroups,
  { served: { min: 0, max: 5 } },
  onceRead(
    () => null,
    (request, call, broker) => call.answer(list(request, call, broker)),
  ),
);
