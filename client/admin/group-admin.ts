import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { consumerGroupDescribe } from "#protocol/apis/69-consumer-group-describe.ts";
import { shareGroupDescribe } from "#protocol/apis/77-share-group-describe.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { deleteShareGroupOffsets } from "#protocol/apis/92-delete-share-group-offsets.ts";
import type { AdminClient, Explain } from "./admin-client.ts";
import { ChangeRequest, inDoubt } from "./change-request.ts";
import { denialText, KafkaError, kafkaErrorIn, throwIfError } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import type { Address } from "../network/dial.ts";
import type { Connection } from "../network/connection.ts";
import { type Committed, commitOffsets, fetchOffsets } from "../group-offsets.ts";
import { int64Of } from "../messages.ts";
import { RetryBudget } from "../retry-budget.ts";
import { EARLIEST, LATEST } from "../topic-metadata.ts";
import { byTopic, byTopicAndNumber, type TopicPartition, topicPartitionKey } from "../topic-partition.ts";
import { assignedPartitions } from "./member-assignment.ts";

interface Bounds {
  readonly beginning: bigint;
  readonly end: bigint;
}

/** A member of a group, with its assignment. */
interface MemberView {
  readonly id: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly partitions: readonly TopicPartition[];
}

/** "consumer": of KIP-848. */
export type GroupKind = (typeof KINDS)[number];

const KINDS = ["classic", "consumer", "share"] as const;

interface ListedGroup {
  readonly id: string;
  readonly state: string;
  readonly protocolType: string;
  readonly kind: GroupKind;
}

export interface GroupView {
  readonly kind: GroupKind;
  readonly state: string;
  /** `consumer`, `share`, or that of another use of the group protocol, such as `connect`. May be empty. */
  readonly protocolType: string;
  /** The assignor. */
  readonly protocol: string;
  readonly members: readonly MemberView[];
  /** One bit for each ACL operation that the user may perform (KIP-430); negative if the broker does not say. */
  readonly authorizedOperations: number;
}

export interface GroupOffset extends Committed {
  /** Only share groups report it, because they finish records out of order (KIP-1226). */
  readonly lag?: number;
}

/** `cause` says why the offset could not be read. */
type ReadOffset = GroupOffset & { readonly cause?: string };

export interface GroupPositions {
  readonly offsets: GroupOffset[];
  /** The partitions of a share group whose start offsets its share coordinators did not return. */
  readonly unknown: (TopicPartition & { readonly cause: string })[];
}

const RETRY_BUDGET_MS = 10_000;
const MOVING: ReadonlySet<number> = new Set([
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
]);

/** The requests that describe and change groups. */
export class GroupAdmin {
  readonly #client: AdminClient;

  constructor(client: AdminClient) {
    this.#client = client;
  }

  /** Omits Kafka's streams groups (KIP-1071), unless `streamsAs` names a kind whose requests the caller needs. */
  async list({ streamsAs }: { streamsAs?: GroupKind } = {}): Promise<ListedGroup[]> {
    const responses = await this.#client.requestFromAll(listGroups, { statesFilter: [], typesFilter: [] });
    // A group whose coordinator moves may be listed by two brokers.
    const groups = new Map<string, ListedGroup>();
    for (const { groupId: id, groupState, protocolType, groupType } of responses
      .values()
      .flatMap((one) => one.groups)) {
      // Older versions of the response have no type and no state.
      const type = groupType.toLowerCase() || "classic";
      const kind = type === "streams" ? streamsAs : KINDS.find((one) => one === type);
      if (kind !== undefined) groups.set(id, { id, state: groupState || "Unknown", protocolType, kind });
    }
    return [...groups.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** Partitions of `__consumer_offsets` without a leader, whose groups `list` omits. 0 if the user may not see them. */
  async offlineCoordinatorCount(): Promise<number> {
    const { topics } = await this.#client.call((kafka) => kafka.metadata([OFFSETS_TOPIC]));
    return topics.flatMap(({ partitions }) => partitions).filter(({ leaderId }) => leaderId < 0).length;
  }

  /** Null when there is no such group. Each type has its own request; `expected` is tried first. */
  async describe(id: string, expected: GroupKind = "classic"): Promise<GroupView | null> {
    // Only a classic group can have the empty id.
    for (const kind of id === "" ? (["classic"] as const) : new Set([expected, ...KINDS])) {
      const group = await (kind === "classic" ? this.#describeClassic(id) : this.#describeNew(id, kind));
      if (group !== null) return group;
    }
    return null;
  }

  async #describeClassic(id: string): Promise<GroupView | null> {
    const request = (version: number) => ({ groups: [id], includeAuthorizedOperations: version >= 3 });
    const group = await this.#atCoordinator(id, async (to) => (await to.send(describeGroups, request)).groups[0]!);
    if (isGone(id, group.errorCode) || group.groupState === "Dead") return null;
    const members = group.members.map((member) => ({
      id: member.memberId,
      instanceId: member.groupInstanceId ?? null,
      clientId: member.clientId,
      host: member.clientHost.replace(/^\//, ""),
      partitions: assignedPartitions(group.protocolType, member.memberAssignment),
    }));
    const { groupState: state, protocolType, protocolData: protocol, authorizedOperations } = group;
    return { kind: "classic", state, protocolType, protocol, members, authorizedOperations };
  }

  /** Describes a group of a type that DescribeGroups does not cover. */
  async #describeNew(id: string, kind: "consumer" | "share"): Promise<GroupView | null> {
    const request = { groupIds: [id], includeAuthorizedOperations: true };
    const group = await this.#atCoordinator<DescribedGroup>(id, async (to) => {
      if (!to.supports(kind === "share" ? shareGroupDescribe : consumerGroupDescribe)) return UNSUPPORTED;
      if (kind === "share") return (await to.send(shareGroupDescribe, request)).groups[0]!;
      return (await to.send(consumerGroupDescribe, request)).groups[0]!;
    });
    if (group.errorCode === kafkaErrors.UNSUPPORTED_VERSION || isGone(id, group.errorCode)) return null;
    const described = group.members.map(memberViewOf);
    // The JSON output of share groups has its keys in this order.
    const members =
      kind === "share" ? described.map(({ instanceId, host, ...rest }) => ({ ...rest, instanceId, host })) : described;
    const { groupState: state, assignorName: protocol, authorizedOperations } = group;
    return { kind, state, protocolType: kind, protocol, members, authorizedOperations };
  }

  /** Sends requests to the group's coordinator. Retries connection failures and thrown retriable errors. */
  #withCoordinator<T>(id: string, send: (coordinator: Connection) => Promise<T>, explain?: Explain): Promise<T> {
    return this.#client.call(
      (kafka) => kafka.withRetries(async () => send(await kafka.connection(await coordinatorOf(kafka, id)))),
      explain,
    );
  }

  /** Returns the coordinator's response with its error code, but retries while the coordinator moves or loads. */
  #atCoordinator<T extends { readonly errorCode: number }>(
    id: string,
    send: (coordinator: Connection) => Promise<T>,
  ): Promise<T> {
    const attempt = async (): Promise<T> => {
      const answer = await this.#withCoordinator(id, send);
      if (!MOVING.has(answer.errorCode)) return answer;
      const cause = new KafkaError(answer.errorCode);
      throw new TidemarkError("PEER_UNREACHABLE", `group ${id}: ${cause.description}`, { cause });
    };
    return new RetryBudget(RETRY_BUDGET_MS, this.#client.clock).with(attempt, (error, isOver) => {
      if (isOver || !isTidemarkError(error) || !error.isRetriable) throw error;
    });
  }

  /**
   * A group's committed offsets. For a share group, the start offsets of its share partitions.
   * @throws TidemarkError if an offset in a topic of `needed` cannot be read, which a reset would take for none.
   */
  async committed(id: string, kind: GroupKind, needed: readonly TopicPartition[] = []): Promise<GroupOffset[]> {
    const { offsets, unknown } = await this.positions(id, kind);
    const topics = byTopic(needed);
    const unread = unknown.find(({ topic }) => topics.has(topic));
    if (unread === undefined) return offsets;
    const { topic, partition, cause } = unread;
    throw new TidemarkError(
      "REFUSED",
      `cannot read the offset of group ${id} in ${topic}-${partition}: ${cause}; retry`,
    );
  }

  async positions(id: string, kind: GroupKind): Promise<GroupPositions> {
    const all: readonly ReadOffset[] =
      kind === "share" ? await this.#shareOffsets(id) : await this.#consumerOffsets(id);
    const unknown = all.flatMap(({ topic, partition, cause }) => (cause ? [{ topic, partition, cause }] : []));
    return { offsets: all.filter(({ offset }) => offset >= 0n).sort(byTopicAndNumber), unknown };
  }

  async #shareOffsets(id: string): Promise<readonly ReadOffset[]> {
    const request = { groups: [{ groupId: id, topics: null }] };
    const group = await this.#atCoordinator(
      id,
      async (to) => (await to.send(describeShareGroupOffsets, request)).groups[0]!,
    );
    if (isGone(id, group.errorCode)) return [];
    return group.topics.flatMap(({ topicName: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, startOffset, lag, errorCode }) => {
        if (errorCode !== 0) return { topic, partition, offset: -1n, cause: new KafkaError(errorCode).description };
        return { topic, partition, offset: BigInt(startOffset), ...(lag < 0 ? {} : { lag }) };
      }),
    );
  }

  #consumerOffsets(id: string): Promise<Committed[]> {
    return this.#withCoordinator(id, (coordinator) => fetchOffsets(coordinator, id, null));
  }

  partitionCount(topic: string): Promise<number> {
    return this.#client.partitionCount(topic);
  }

  /** The start and end offset of each partition. Deleted partitions are omitted. */
  async bounds(places: readonly TopicPartition[]): Promise<Map<string, Bounds>> {
    const { topics } = await this.#client.cluster([...byTopic(places).keys()]);
    const known = places.filter(({ topic, partition }) => topics.get(topic)?.[partition] !== undefined);
    const beginnings = await this.#client.offsetsAt(known, EARLIEST);
    const ends = await this.#client.offsetsAt(known, LATEST);
    const found = [...ends].map(([key, end]) => [key, { beginning: beginnings.get(key) ?? 0n, end }] as const);
    return new Map(found);
  }

  /** By partition: the first offset at or after the timestamp, or else the end offset. */
  async at(places: readonly TopicPartition[], timestampMs: bigint): Promise<Map<string, bigint>> {
    const [found, ends] = [
      await this.#client.offsetsAt(places, timestampMs),
      await this.#client.offsetsAt(places, LATEST),
    ];
    return new Map([...ends].map(([key, end]) => [key, (found.get(key) ?? -1n) < 0n ? end : found.get(key)!]));
  }

  /** The failure of a retry says that an earlier attempt may have committed the offsets. */
  async commit(id: string, kind: GroupKind, offsets: readonly Committed[]): Promise<void> {
    let attempts = 0;
    const onAttempt = (): number => attempts++;
    try {
      await (kind === "share"
        ? this.#moveSharing(id, offsets, onAttempt)
        : this.#moveConsumers(id, offsets, onAttempt));
    } catch (error) {
      throw attempts > 1 && isTidemarkError(error) ? inDoubt(error) : error;
    }
  }

  async #moveConsumers(id: string, offsets: readonly Committed[], onAttempt: () => void): Promise<void> {
    const committer = { groupId: id, generationId: -1, memberId: "" };
    // With the current leader epoch, the group's consumers detect a later truncation below these offsets.
    const ends = new Map((await this.#client.listOffsets(offsets, LATEST)).map((end) => [topicPartitionKey(end), end]));
    const commits = offsets.map((one) => ({
      ...one,
      leaderEpoch: ends.get(topicPartitionKey(one))?.leaderEpoch ?? -1,
    }));
    const attempt = (coordinator: Connection): Promise<void> => {
      onAttempt();
      return commitOffsets(coordinator, committer, commits);
    };
    await this.#withCoordinator(id, attempt, explained(id));
  }

  async #moveSharing(id: string, offsets: readonly Committed[], onAttempt: () => void): Promise<void> {
    const topics = [...byTopic(offsets)].map(([topicName, ofTopic]) => ({
      topicName,
      partitions: ofTopic.map(({ partition, offset }) => ({ partitionIndex: partition, startOffset: int64Of(offset) })),
    }));
    const { errorCode } = await this.#atCoordinator(id, async (coordinator) => {
      onAttempt();
      const response = await coordinator.send(alterShareGroupOffsets, { groupId: id, topics });
      const parts = [response, ...response.responses.flatMap(({ partitions }) => partitions)];
      return parts.find((part) => part.errorCode !== 0) ?? response;
    });
    if (errorCode !== 0) throw explained(id)(kafkaErrorName(errorCode)) ?? refused(id, errorCode);
  }

  /** Deletes committed offsets. A share group loses those of every partition of these topics. */
  async deleteOffsets(id: string, kind: GroupKind, places: readonly TopicPartition[]): Promise<void> {
    if (kind === "share") return this.#deleteShareOffsets(id, [...byTopic(places).keys()]);
    const topics = [...byTopic(places)].map(([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition })),
    }));
    await this.#remove(id, (to) => to.send(offsetDelete, { groupId: id, topics }));
  }

  async #deleteShareOffsets(id: string, names: readonly string[]): Promise<void> {
    const before = byTopic(await this.#shareOffsets(id));
    const request = { groupId: id, topics: names.map((topicName) => ({ topicName })) };
    const change = new ChangeRequest<typeof deleteShareGroupOffsets.request>(request);
    const isDeleted = ({ topicName, errorCode }: { topicName: string; errorCode: number }): boolean =>
      change.isRetried && before.has(topicName) && errorCode === kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
    await this.#remove(id, async (to) => {
      const response = await to.send(deleteShareGroupOffsets, change.body);
      return { ...response, responses: response.responses.filter((one) => !isDeleted(one)) };
    });
  }

  delete(id: string): Promise<void> {
    return this.#remove(id, (to) => to.send(deleteGroups, { groupsNames: [id] }));
  }

  /** An attempt that fails may still remove the group. If the group existed, GROUP_ID_NOT_FOUND is then success. */
  async #remove(id: string, send: (coordinator: Connection) => Promise<unknown>): Promise<void> {
    const existed = await this.#isKnownToExist(id);
    let attempts = 0;
    const attempt = async (to: Connection): Promise<void> => {
      attempts++;
      try {
        throwIfError(await send(to));
      } catch (error) {
        if (!existed || attempts === 1 || kafkaErrorIn(error)?.errorName !== "GROUP_ID_NOT_FOUND") throw error;
      }
    };
    await this.#withCoordinator(id, attempt, explained(id)).catch((error: unknown) => {
      throw existed && attempts > 1 && isTidemarkError(error) ? inDoubt(error) : error;
    });
  }

  /** False if the group cannot be described: a user may be authorized to delete it, but not to describe it. */
  async #isKnownToExist(id: string): Promise<boolean> {
    try {
      return (await this.describe(id)) !== null;
    } catch (error) {
      if (isTidemarkError(error) && error.code === "REFUSED") return false;
      throw error;
    }
  }
}

/** Brokers store offsets for the empty group id, but FindCoordinator may reject it. Its coordinator lists the group. */
async function coordinatorOf(kafka: KafkaClient, id: string): Promise<Address> {
  if (id === "") {
    for (const broker of (await kafka.metadataOnce([])).brokers) {
      const { groups } = await kafka.send(broker, listGroups, { statesFilter: [], typesFilter: [] });
      if (groups.some(({ groupId }) => groupId === "")) return broker;
    }
  }
  return kafka.coordinator("group", id);
}

/** A member of a share group, or of a group with the consumer protocol. */
interface DescribedMember {
  readonly memberId: string;
  readonly instanceId?: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly assignment: { readonly topicPartitions: readonly { topicName: string; partitions: readonly number[] }[] };
}

interface DescribedGroup {
  readonly errorCode: number;
  readonly groupState: string;
  readonly assignorName: string;
  readonly members: readonly DescribedMember[];
  readonly authorizedOperations: number;
}

const UNSUPPORTED: DescribedGroup = {
  errorCode: kafkaErrors.UNSUPPORTED_VERSION,
  groupState: "",
  assignorName: "",
  members: [],
  authorizedOperations: -1,
};

const memberViewOf = (member: DescribedMember): MemberView => ({
  id: member.memberId,
  instanceId: member.instanceId ?? null,
  clientId: member.clientId,
  host: member.clientHost.replace(/^\//, ""),
  partitions: member.assignment.topicPartitions.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  ),
});

function refused(group: string, errorCode: number): TidemarkError {
  const cause = new KafkaError(errorCode);
  return new TidemarkError("REFUSED", `group ${group}: ${denialText(cause.errorName) ?? cause.description}`, { cause });
}

/** @throws TidemarkError REFUSED for any other error. */
function isGone(group: string, errorCode: number): boolean {
  if (errorCode === 0 || errorCode === kafkaErrors.GROUP_ID_NOT_FOUND) return errorCode !== 0;
  throw refused(group, errorCode);
}

const explained =
  (group: string) =>
  (error: string): TidemarkError | null => {
    if (error === "GROUP_ID_NOT_FOUND") return noSuchGroup(group);
    const isActive = ["NON_EMPTY_GROUP", "UNKNOWN_MEMBER_ID", "GROUP_SUBSCRIBED_TO_TOPIC"].includes(error);
    return isActive ? hasMembers(group) : null;
  };

export const hasMembers = (group: string): TidemarkError =>
  new TidemarkError("REFUSED", `group ${group} has members; stop its consumers first`);

export const noSuchGroup = (group: string): TidemarkError =>
  new TidemarkError("BAD_INPUT", `group ${group} does not exist; see \`tidemark groups list\``);
