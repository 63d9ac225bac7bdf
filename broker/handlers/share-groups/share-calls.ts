import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, PartitionIndex, TopicId } from "#base/ids.ts";
import { type Acknowledgement, acknowledgeTypes } from "../../groups/share/delivery/share-partition-state.ts";
import type { ShareMember, ShareSession } from "../../groups/share/delivery/share-sessions.ts";
import type { ShareAcknowledgeRequest } from "#protocol/apis/79-share-acknowledge.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Call } from "../handler.ts";
import { findLeader, topicByIdFor } from "../shared/leaders.ts";

/** Session epochs of the requests that open and close a session. */
export const OPENING_EPOCH = 0;
export const CLOSING_EPOCH = -1;

/** Kafka's members name themselves with a UUID. */
const MEMBER_ID_CHARS_MAX = 36;
const ANY_EPOCH = -1 as LeaderEpoch;

export interface ShareRefusal {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const refusal = (errorCode: number, errorMessage: string | null = null): ShareRefusal => ({
  errorCode,
  errorMessage,
});

/** Who asks, or why a request of a share group's member is refused as a whole. */
export function shareMemberOf(
  request: Pick<ShareAcknowledgeRequest, "groupId" | "memberId">,
  call: Call<unknown>,
): ShareMember | ShareRefusal {
  const { groupId: group, memberId } = request;
  if (group === null) return refusal(kafkaErrors.INVALID_REQUEST, "Invalid group id in the request.");
  if (!call.may("READ", "GROUP", group)) return refusal(kafkaErrors.GROUP_AUTHORIZATION_FAILED);
  if (memberId === null || memberId.trim() === "" || memberId.length > MEMBER_ID_CHARS_MAX) {
    return refusal(kafkaErrors.INVALID_REQUEST, "Invalid member id in the request.");
  }
  return { group, memberId };
}

export const isRefusal = (one: object): one is ShareRefusal => "errorCode" in one;

/** The session that a request goes on with, or closes. Its next request has to name one epoch more. */
export function continuedSession(
  broker: BrokerContext,
  member: ShareMember,
  epoch: number,
): ShareSession | ShareRefusal {
  const session = broker.shareSessions.get(member);
  if (session === undefined) return refusal(kafkaErrors.SHARE_SESSION_NOT_FOUND);
  if (epoch !== CLOSING_EPOCH && epoch !== session.epoch) return refusal(kafkaErrors.INVALID_SHARE_SESSION_EPOCH);
  session.user?.hurry();
  if (epoch !== CLOSING_EPOCH) session.nextEpoch();
  return session;
}

type Topics = ShareAcknowledgeRequest["topics"];

/** What has become of one partition's acknowledgements. */
export interface AcknowledgeOutcome {
  readonly topicId: TopicId;
  readonly index: PartitionIndex;
  readonly errorCode: number;
}

/** Calls `done` once each partition's acknowledgements are stored or refused. One that is refused stops no other. */
export function acknowledgeAll(
  of: { member: ShareMember; topics: Topics; mayRenew: boolean },
  { call, broker }: { call: Call<unknown>; broker: BrokerContext },
  done: (outcomes: readonly AcknowledgeOutcome[]) => void,
): void {
  const outcomes: AcknowledgeOutcome[] = [];
  let left = 1;
  const end = (): void => {
    if (--left === 0) done(outcomes);
  };
  for (const { topicId, partitions } of of.topics) {
    const target = topicByIdFor({ broker, call, operation: "READ" }, topicId);
    for (const { partitionIndex: index, acknowledgementBatches: batches } of partitions) {
      if (batches.length === 0) continue;
      left++;
      const told = (errorCode: number): void => {
        outcomes.push({ topicId, index, errorCode });
        end();
      };
      const found = findLeader(broker, target, { partition: index, leaderEpoch: ANY_EPOCH });
      if (found.kind === "refused") told(found.errorCode);
      else if (!areSound(batches, of.mayRenew)) told(kafkaErrors.INVALID_REQUEST);
      else {
        const share = broker.shareSessions.table.get({ group: of.member.group, topicId, partition: index });
        // A leader without the group's state has handed nothing out.
        if (share === undefined) told(kafkaErrors.INVALID_RECORD_STATE);
        else share.acknowledge(of.member.memberId, batches, told);
      }
    }
  }
  end();
}

/** Whether batches follow each other, each with a known type for all of its records, or one for each. */
function areSound(batches: readonly Acknowledgement[], mayRenew: boolean): boolean {
  const typeMax = mayRenew ? acknowledgeTypes.renew : acknowledgeTypes.reject;
  let end = 0;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    const count = lastOffset - firstOffset + 1;
    if (firstOffset < end || count < 1 || (types.length !== 1 && types.length !== count)) return false;
    if (types.some((type) => type < 0 || type > typeMax)) return false;
    end = lastOffset + 1;
  }
  return true;
}
