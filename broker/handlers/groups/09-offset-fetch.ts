import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_OFFSET, NO_TOPIC_ID, type PartitionIndex, type TopicId } from "#base/ids.ts";
import type { CommittedOffsets, TopicPartition } from "../../groups/offsets/committed-offsets.ts";
import type { CommittedOffset } from "../../groups/group-records.ts";
import { type OffsetFetchRequest, type OffsetFetchResponse, offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { deduplicated, deduplicatedPartitions } from "../shared/deduplicate.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead, replacedAmong } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/*
 * OffsetFetch: 1–10, at the group's coordinator.
 *
 * Behaviour: −1 means that there is no committed offset. That is also the result for groups and partitions that do not
 * exist, and for a topic that was recreated since the commit. From v2, a null topic list requests all offsets.
 *
 * From v7, a client that requires stable offsets gets UNSTABLE_OFFSET_COMMIT for a partition while a transactional
 * offset commit is pending. Other clients get the last committed offset.
 *
 * A coordinator that was replaced and does not know it yet may have stale offsets. A consumer would then process
 * records twice, so the broker first confirms with its followers that it still leads. Without that confirmation, the
 * client gets NOT_COORDINATOR and looks up the coordinator again. So that offsets stay readable during an outage, there
 * is no check below min ISR or for a request for all offsets, unless the client requires stable offsets or a restarted
 * coordinator may have lost the end of its log unnoticed.
 *
 * From v9, members of a group with the `consumer` protocol send their id and epoch, and get no offsets if these are
 * wrong.
 */

type Group = OffsetFetchResponse["groups"][number];
type Partition = Group["topics"][number]["partitions"][number];

interface Asked {
  readonly name: string;
  readonly topicId: TopicId;
  readonly partitionIndexes: readonly number[];
}

interface AskedGroup {
  readonly groupId: string;
  readonly topics: readonly Asked[] | null;
  readonly isById: boolean;
  readonly requireStable: boolean;
  readonly isReplaced: boolean;
  /** Null: the request's version cannot say. */
  readonly who: { readonly memberId: string | null; readonly memberEpoch: number } | null;
}

/** Whether a transaction has written an offset of which it is open whether it will count. */
type IsUnstable = (at: TopicPartition) => boolean;

const SEVERAL_SINCE = 8;
const BY_ID_SINCE = 10;
const WHOLE_ERROR_SINCE = 2;
const UNSTABLE = kafkaErrors.UNSTABLE_OFFSET_COMMIT;
const TOPIC_DENIED = kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
const NO_NAMES: ReadonlySet<string> = new Set();

function fetch(request: OffsetFetchRequest, call: Call<OffsetFetchResponse>, broker: BrokerContext): void {
  const checked = groupsToCheck(request, broker);
  if (checked.length === 0) return answer(request, { call, broker, replaced: NO_NAMES });
  // The connection's next requests do not wait for this one.
  replacedAmong(broker, checked)
    .then((replaced) => answer(request, { call, broker, replaced }))
    .catch((error: unknown) => call.fail(error));
}

/** The groups whose offsets are returned only after a leader check. */
function groupsToCheck(request: OffsetFetchRequest, broker: BrokerContext): string[] {
  return (request.groups.length === 0 ? [request] : request.groups).flatMap(({ groupId, topics }) => {
    const found = broker.groups.find(groupId);
    if (found.kind === "refused") return [];
    const { mayLackRecords, isUnderMinIsr } = found.partition;
    return request.requireStable || mayLackRecords || (topics !== null && !isUnderMinIsr) ? [groupId] : [];
  });
}

interface Asking {
  readonly call: Call<OffsetFetchResponse>;
  readonly broker: BrokerContext;
  readonly replaced: ReadonlySet<string>;
}

function answer(request: OffsetFetchRequest, { call, broker, replaced }: Asking): void {
  const version = call.header.apiVersion;
  const { requireStable } = request;
  const purpose = { broker, call, operation: "DESCRIBE" } as const;
  if (version >= SEVERAL_SINCE) {
    const groups = groupsOnce(request.groups).map(({ groupId, topics, memberId, memberEpoch }) => {
      return offsetsOf(purpose, {
        groupId,
        topics,
        isById: version >= BY_ID_SINCE,
        requireStable,
        isReplaced: replaced.has(groupId),
        who: { memberId, memberEpoch },
      });
    });
    return call.answer({ throttleTimeMs: 0, topics: [], errorCode: 0, groups });
  }
  const asked = request.topics?.map((topic) => ({ ...topic, topicId: NO_TOPIC_ID })) ?? null;
  const ofOne = {
    groupId: request.groupId,
    topics: asked,
    isById: false,
    requireStable,
    isReplaced: replaced.has(request.groupId),
    who: null,
  };
  const { topics, errorCode = 0 } = offsetsOf(purpose, ofOne);
  // Before v2 an answer has no error code of its own, so each partition has it.
  const told = version < WHOLE_ERROR_SINCE && errorCode !== 0 ? refusedTopics(asked ?? [], errorCode) : topics;
  const named = told.map(({ name = "", partitions }) => ({ name, partitions }));
  call.answer({ throttleTimeMs: 0, topics: named, errorCode, groups: [] });
}

/** The answer to an entry that names its partitions grows with the entry. */
const groupsOnce = (groups: OffsetFetchRequest["groups"]): OffsetFetchRequest["groups"] =>
  deduplicated(groups, ({ groupId, topics }) => (topics === null ? groupId : null));

function offsetsOf(purpose: Purpose, { groupId, topics, isById, requireStable, isReplaced, who }: AskedGroup): Group {
  const { broker, call } = purpose;
  const found = findGroup(purpose, groupId, { mayBeUnnamed: true });
  if (found.kind === "refused") return { groupId, errorCode: found.errorCode, topics: [] };
  if (isReplaced) return { groupId, errorCode: kafkaErrors.NOT_COORDINATOR, topics: [] };
  const problem = who === null ? 0 : found.partition.fetchProblem(groupId, who);
  if (problem !== 0) return { groupId, errorCode: problem, topics: [] };
  const offsets = found.partition.offsets(groupId);
  const isUnstable: IsUnstable = (at) => requireStable && found.partition.isUnstable(groupId, at);
  if (topics === null) return { groupId, errorCode: 0, topics: everything(purpose, { offsets, isById, isUnstable }) };
  const asked = deduplicatedPartitions(topics, ({ name, topicId }) => (isById ? topicId : name));
  const told = asked.map(({ name, topicId, partitionIndexes }) => {
    const topic = isById ? broker.image.topic(topicId) : (broker.image.topicByName(name) ?? { name, topicId: null });
    const isDenied = topic !== undefined && !call.may("DESCRIBE", "TOPIC", topic.name);
    const partitions = partitionIndexes.map((partition) => {
      if (isDenied) return partitionAnswer(partition, undefined, TOPIC_DENIED);
      if (topic === undefined) return partitionAnswer(partition, undefined, kafkaErrors.UNKNOWN_TOPIC_ID);
      const at = { topic: topic.name, partition };
      if (isUnstable(at)) return partitionAnswer(partition, undefined, UNSTABLE);
      return partitionAnswer(partition, ofTopic(topic.topicId, offsets?.get(at)));
    });
    return { name, topicId, partitions };
  });
  return { groupId, errorCode: 0, topics: told };
}

/** All committed offsets of a group, of topics that the client may see. Answers by id leave out deleted topics. */
function everything(
  { broker, call }: Purpose,
  of: { offsets: CommittedOffsets | undefined; isById: boolean; isUnstable: IsUnstable },
): Group["topics"] {
  const { offsets, isById, isUnstable } = of;
  return (offsets?.topics() ?? []).flatMap((name) => {
    if (!call.sees("DESCRIBE", "TOPIC", name)) return [];
    const topicId = broker.image.topicByName(name)?.topicId;
    if (isById && topicId === undefined) return [];
    const current = [...offsets!.of(name)].filter(([, value]) => ofTopic(topicId ?? null, value) !== undefined);
    if (current.length === 0) return [];
    const partitions = current.map(([partition, value]) =>
      isUnstable({ topic: name, partition })
        ? partitionAnswer(partition, undefined, UNSTABLE)
        : partitionAnswer(partition, value),
    );
    return [{ name, topicId: topicId ?? NO_TOPIC_ID, partitions }];
  });
}

/**
 * The offset, unless it was committed for an earlier topic of the same name.
 * @param topicId  null while the broker knows no topic of the name: then the offset counts.
 */
function ofTopic(topicId: TopicId | null, committed: CommittedOffset | undefined): CommittedOffset | undefined {
  const isOther = topicId !== null && committed !== undefined && committed.topicId !== NO_TOPIC_ID;
  return isOther && committed.topicId !== topicId ? undefined : committed;
}

function partitionAnswer(partition: number, committed: CommittedOffset | undefined, errorCode = 0): Partition {
  return {
    partitionIndex: partition as PartitionIndex,
    committedOffset: committed?.offset ?? NO_OFFSET,
    committedLeaderEpoch: committed?.leaderEpoch ?? (-1 as LeaderEpoch),
    metadata: committed?.metadata ?? "",
    errorCode,
  };
}

const refusedTopics = (topics: readonly Asked[], errorCode: number): Group["topics"] =>
  topics.map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((partition) => partitionAnswer(partition, undefined, errorCode)),
  }));

const groupsOf = ({ groupId, groups }: OffsetFetchRequest): string[] =>
  groups.length === 0 ? [groupId] : groups.map((group) => group.groupId);

export const offsetFetchHandler = handler(offsetFetch, { served: { min: 1, max: 10 } }, onceRead(groupsOf, fetch));
