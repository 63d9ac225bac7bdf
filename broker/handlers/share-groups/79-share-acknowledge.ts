import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { type ShareAcknowledgeResponse, shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { LeaderHints } from "../shared/leaders.ts";
import {
  type AcknowledgeOutcome,
  acknowledgeAll,
  CLOSING_EPOCH,
  continuedSession,
  isRefusal,
  OPENING_EPOCH,
  refusal,
  type ShareRefusal,
  shareMemberOf,
} from "./share-calls.ts";

/*
 * ShareAcknowledge: 1–2.
 *
 * Behaviour: answers once what the member says is stored. Each partition has its own error; the others still count. The
 * request goes on with the session of ShareFetch. With session epoch −1 it closes it, and others get what the member
 * still had.
 */

type Partitions = ShareAcknowledgeResponse["responses"][number]["partitions"][number];

export const shareAcknowledgeHandler = handler(
  shareAcknowledge,
  { served: { min: 1, max: 2 } },
  (request, call, broker) => {
    const member = shareMemberOf(request, call);
    if (isRefusal(member)) return refuse(call, member);
    const { topics, isRenewAck: mayRenew, shareSessionEpoch: epoch } = request;
    const isOpening = epoch === OPENING_EPOCH;
    const session = isOpening
      ? refusal(kafkaErrors.INVALID_SHARE_SESSION_EPOCH)
      : continuedSession(broker, member, epoch);
    if (isRefusal(session)) return refuse(call, session);
    acknowledgeAll({ member, topics, mayRenew }, { call, broker }, (outcomes) => {
      const { shareRecordLockDurationMs: lockMs } = broker.groupConfig(member.group);
      const end = (): void => call.answer(toResponse(outcomes, { broker, listener: call.listener, lockMs }));
      if (epoch === CLOSING_EPOCH) broker.shareSessions.close(session, end);
      else end();
    });
  },
);

const refuse = (call: Call<ShareAcknowledgeResponse>, why: ShareRefusal): void =>
  call.answer({ throttleTimeMs: 0, ...why, responses: [], nodeEndpoints: [] });

function toResponse(
  outcomes: readonly AcknowledgeOutcome[],
  { broker, listener, lockMs }: { broker: BrokerContext; listener: string; lockMs: number },
): ShareAcknowledgeResponse {
  const hints = new LeaderHints(broker, listener);
  const topics = new Map<TopicId, Partitions[]>();
  for (const { topicId, index: partitionIndex, errorCode } of outcomes) {
    const currentLeader = hints.leaderOrNone(errorCode, broker.image.topic(topicId), partitionIndex);
    const partitions = topics.get(topicId) ?? [];
    partitions.push({ partitionIndex, errorCode, currentLeader });
    topics.set(topicId, partitions);
  }
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    acquisitionLockTimeoutMs: lockMs,
    responses: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
    nodeEndpoints: hints.endpoints(),
  };
}
