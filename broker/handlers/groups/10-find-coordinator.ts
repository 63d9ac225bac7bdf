import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { partitionOfKey } from "../../coordination/key-hash.ts";
import { partitionFor } from "../../groups/coordinator.ts";
import {
  type FindCoordinatorRequest,
  type FindCoordinatorResponse,
  findCoordinator,
} from "#protocol/apis/10-find-coordinator.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Problem, problemOfCoordinatorTopic } from "../shared/coordinator-topic.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";
import { endpointOf, reachableLeader } from "../shared/leaders.ts";

/*
 * FindCoordinator: 0–6, at any broker.
 *
 * Behaviour: a group's coordinator is the leader of the group's partition of `__consumer_offsets`. That topic is
 * created when a client looks up the first group. While there is no coordinator, the client gets
 * COORDINATOR_NOT_AVAILABLE and retries. A new coordinator first loads its groups: requests for them wait for up to
 * three seconds, then get COORDINATOR_LOAD_IN_PROGRESS.
 *
 * Transaction coordinators are found in the same way, through `__transaction_state`. From v6, brokers find the share
 * coordinator of a share group and partition through `__share_group_state`.
 */

type Found = FindCoordinatorResponse["coordinators"][number];

const GROUP = 0;
const TRANSACTION = 1;
const SHARE = 2;
const SHARES_SINCE = 6;
/** Group, topic id in Base64, partition. */
const SHARE_KEY = /^.+:[\w-]{22}:\d+$/s;
/** The single-coordinator fields, which are unused in a batched response. */
const UNUSED = { errorCode: 0, nodeId: 0 as BrokerId, host: "", port: 0 };
const NO_COORDINATOR = { nodeId: -1 as BrokerId, host: "", port: -1 };

async function find(
  request: FindCoordinatorRequest,
  call: Call<FindCoordinatorResponse>,
  broker: BrokerContext,
): Promise<void> {
  const isOfOne = call.header.apiVersion < BATCHED_SINCE;
  const keys = isOfOne ? [request.key] : request.coordinatorKeys;
  const denials = keys.map((key) => denialOf(call, request.keyType, key));
  // No topic is created for a client that is not authorized for any of the keys.
  const problem = denials.includes(null) ? await generalProblem(broker, request.keyType) : null;
  const place = places.get(request.keyType) ?? ofGroups;
  const coordinators = keys.map((key, at) =>
    found(broker, { key, place, problem: denials[at] ?? problem, listener: call.listener }),
  );
  const [first] = coordinators;
  const fields = isOfOne && first !== undefined ? { ...first, coordinators: [] } : { ...UNUSED, coordinators };
  const response = { ...fields, throttleTimeMs: 0 };
  // A client repeats the lookup at the same broker for as long as the connection is open.
  if (broker.hasStaleMetadata && call.listener !== NO_LISTENER) call.answerLast(response);
  else call.answer(response);
}

const BATCHED_SINCE = 4;

/** Where the coordinators of a key type store their state. */
interface Place {
  readonly topic: string;
  readonly partitionOf: (key: string, partitions: number) => number;
}

const ofGroups: Place = { topic: OFFSETS_TOPIC, partitionOf: partitionFor };
const ofTransactions: Place = { topic: TRANSACTIONS_TOPIC, partitionOf: partitionOfKey };

const ofShares: Place = { topic: SHARES_TOPIC, partitionOf: partitionOfKey };
const places: ReadonlyMap<number, Place> = new Map([
  [GROUP, ofGroups],
  [TRANSACTION, ofTransactions],
  [SHARE, ofShares],
]);

const invalid = (errorMessage: string): Problem => ({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage });
const NOT_COORDINATED = invalid("this cluster does not support this coordinator key type");

/** Null when the client may find the coordinator of a group or a transactional id. */
function denialOf(call: Call<unknown>, keyType: number, key: string): Problem | null {
  if (keyType === SHARE) return problemOfShare(call, key);
  const isOfGroup = keyType === GROUP;
  if (!isOfGroup && keyType !== TRANSACTION) return null;
  if (call.may("DESCRIBE", isOfGroup ? "GROUP" : "TRANSACTIONAL_ID", key)) return null;
  return isOfGroup
    ? {
        errorCode: kafkaErrors.GROUP_AUTHORIZATION_FAILED,
        errorMessage: "The request requires the DESCRIBE permission on the group.",
      }
    : {
        errorCode: kafkaErrors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
        errorMessage: "The request requires the DESCRIBE permission on the transactional id.",
      };
}

function problemOfShare(call: Call<unknown>, key: string): Problem | null {
  if (call.header.apiVersion < SHARES_SINCE) return NOT_COORDINATED;
  return (
    clusterDenial(call, "CLUSTER_ACTION") ??
    (SHARE_KEY.test(key) ? null : invalid("the key is not a valid share partition key"))
  );
}

/** Creates the coordinators' topic if necessary. Null when the topic exists. */
async function generalProblem(broker: BrokerContext, keyType: number): Promise<Problem | null> {
  if (keyType === GROUP) return problemOfCoordinatorTopic(broker, OFFSETS_TOPIC);
  if (keyType === TRANSACTION) return problemOfCoordinatorTopic(broker, TRANSACTIONS_TOPIC);
  if (keyType === SHARE) return problemOfCoordinatorTopic(broker, SHARES_TOPIC);
  return NOT_COORDINATED;
}

function found(
  broker: BrokerContext,
  { key, place, problem, listener }: { key: string; place: Place; problem: Problem | null; listener: string },
): Found {
  if (problem !== null) return { key, ...NO_COORDINATOR, ...problem };
  const topic = broker.image.topicByName(place.topic);
  const rows = topic === undefined ? [] : broker.image.partitions(topic.topicId);
  const row = rows[place.partitionOf(key, rows.length)];
  const leader = row === undefined ? NO_COORDINATOR.nodeId : reachableLeader(broker, row, listener);
  const leaderRow = broker.image.broker(leader);
  const endpoint = leaderRow === undefined ? undefined : endpointOf(leaderRow, listener);
  if (endpoint === undefined) {
    return {
      key,
      ...NO_COORDINATOR,
      errorCode: kafkaErrors.COORDINATOR_NOT_AVAILABLE,
      errorMessage: "the coordinator partition has no leader",
    };
  }
  return { key, nodeId: leader, host: endpoint.host, port: endpoint.port, errorCode: 0, errorMessage: null };
}

export const findCoordinatorHandler = handler(findCoordinator, { served: { min: 0, max: 6 } }, find);
