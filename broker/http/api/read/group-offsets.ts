import type { AttemptSeries } from "#base/attempt-series.ts";
import { isDeepStrictEqual } from "node:util";
import { sleep } from "#base/clock.ts";
import { isRetriableCode, kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { partitionFor } from "../../../groups/coordinator.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { leaderOf } from "../../../peers/partition-leader.ts";
import type { Asked } from "#protocol/question.ts";
import type { Peers } from "../../../peers/peers.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { badRequest, conflict, isApiError, KAFKA_ERROR, ApiError, serviceUnavailable } from "../api-error.ts";
import type { FetchPosition } from "./fetches.ts";

const RETRY_MS_MAX = 10_000;
const PAUSE_MS = 100;
const NOTHING_COMMITTED = -1;
/** Commits wait for in-sync replicas. On a lane of their own they hold up no other request. */
const COMMIT_LANE = "commit";

type Coordinator = Pick<PartitionRow, "leader" | "leaderEpoch">;

/**
 * Reads and commits the offsets of one group for one topic, without joining the group. The coordinator accepts that for
 * as long as the group has no members (the "simple consumer" of KIP-211).
 */
export class GroupOffsets {
  readonly #broker: BrokerContext;
  readonly #peers: Peers;
  readonly #logger: Logger;
  readonly #group: string;
  readonly #topic: TopicRow;
  readonly #partitions: readonly number[];
  readonly #commits: AttemptSeries;
  /** The offsets that this reader committed last. */
  #committed: readonly FetchPosition[] = [];
  #running: Promise<void> | null = null;

  constructor(
    { broker, peers, logger }: { broker: BrokerContext; peers: Peers; logger: Logger },
    { group, topic, partitions }: { group: string; topic: TopicRow; partitions: readonly number[] },
  ) {
    this.#broker = broker;
    this.#peers = peers;
    this.#logger = logger;
    this.#group = group;
    this.#topic = topic;
    this.#partitions = partitions;
    this.#commits = broker.newAttemptSeries();
  }

  /** The committed offset of each partition; null where there is none. */
  async read(): Promise<readonly (FetchPosition | null)[] | ApiError> {
    const offsets = new Map<number, FetchPosition>();
    const refused = await this.#untilDone(async (coordinator) => {
      const asked = await this.#askToFetch(coordinator);
      if (asked.kind !== "answered") return kafkaErrors.COORDINATOR_NOT_AVAILABLE;
      const [group] = asked.body.groups ?? [];
      const partitions = group?.topics[0]?.partitions ?? [];
      for (const { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch = -1 } of partitions) {
        offsets.set(partitionIndex, { offset, leaderEpoch });
      }
      // A transaction may still commit an offset of its own: then this asks again.
      const unstable = partitions.find(({ errorCode }) => errorCode !== 0);
      return group?.errorCode || (unstable?.errorCode ?? 0);
    });
    if (refused !== null) return refused;
    return this.#partitions.map((partition) => {
      const position = offsets.get(partition);
      return position === undefined || position.offset === NOTHING_COMMITTED ? null : position;
    });
  }

  /** Null when every in-sync replica has the offsets. */
  async commit(positions: readonly FetchPosition[]): Promise<ApiError | null> {
    const offsets = [...positions];
    const refused = await this.#untilDone(async (coordinator) => {
      const asked = await this.#askToCommit(coordinator, offsets);
      if (asked.kind === "lost") this.#commits.giveUp();
      if (asked.kind !== "answered") return kafkaErrors.COORDINATOR_NOT_AVAILABLE;
      const answers = asked.body.topics[0]?.partitions ?? [];
      return answers.find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0;
    });
    if (refused === null) this.#committed = offsets;
    return refused;
  }

  /** Commits in the background, one commit at a time. A failure is logged, and the next commit makes up for it. */
  commitLater(positions: readonly FetchPosition[]): void {
    if (isDeepStrictEqual(positions, this.#committed) || this.#running !== null) return;
    this.#runInBackground(this.commit(positions));
  }

  /** Commits the committed offsets again in the background, which restarts their retention time. */
  renewLater(): void {
    if (this.#running === null) this.#runInBackground(this.#renew());
  }

  /** A commit between the two steps is undone, which repeats records but skips none. */
  async #renew(): Promise<ApiError | null> {
    const committed = await this.read();
    if (isApiError(committed)) return committed;
    return committed.every((position) => position !== null) ? this.commit(committed) : null;
  }

  #runInBackground(commit: Promise<ApiError | null>): void {
    this.#running = commit.then((refused) => {
      this.#running = null;
      if (refused === null) return;
      const fields = { group: this.#group, topic: this.#topic.name, why: refused.message };
      this.#logger.warn("offset commit for an HTTP reader failed", fields);
    });
  }

  /** Commits when the reader ends, after the commit that is under way. */
  async commitLast(positions: readonly FetchPosition[]): Promise<ApiError | null> {
    await this.#running;
    return this.commit(positions);
  }

  /** Asks the group's coordinator again and again, until its answer is a success or an error that will not pass. */
  async #untilDone(ask: (coordinator: Coordinator) => Promise<number>): Promise<ApiError | null> {
    const endMs = this.#broker.clock.monotonic() + RETRY_MS_MAX;
    for (;;) {
      const coordinator = await this.#coordinator();
      const errorCode = "errorCode" in coordinator ? coordinator.errorCode : await ask(coordinator);
      if (errorCode === 0) return null;
      if (!isRetriableCode(errorCode)) return refusalOf(errorCode, this.#group);
      if (this.#broker.clock.monotonic() >= endMs) {
        return serviceUnavailable(`the group coordinator is unavailable: ${kafkaErrorName(errorCode)}`);
      }
      await sleep(this.#broker.clock, PAUSE_MS);
    }
  }

  async #coordinator(): Promise<Coordinator | { readonly errorCode: number }> {
    const { image, autoCreator } = this.#broker;
    if (image.topicByName(OFFSETS_TOPIC) === undefined) {
      const errors = await autoCreator.create([OFFSETS_TOPIC]);
      if (errors.size > 0) return { errorCode: kafkaErrors.COORDINATOR_NOT_AVAILABLE };
    }
    const topic = image.topicByName(OFFSETS_TOPIC);
    if (topic === undefined) return { errorCode: kafkaErrors.COORDINATOR_NOT_AVAILABLE };
    const rows = image.partitions(topic.topicId);
    const partition = partitionFor(this.#group, rows.length);
    const leader = leaderOf(this.#broker, topic.topicId, partition);
    return typeof leader === "number" ? rows[partition]! : { errorCode: kafkaErrors.COORDINATOR_NOT_AVAILABLE };
  }

  #askToFetch(coordinator: Coordinator): Promise<Asked<Parameters<(typeof offsetFetch)["writeResponse"]>[2]>> {
    const topics = [{ name: this.#topic.name, topicId: this.#topic.topicId, partitionIndexes: [...this.#partitions] }];
    const groups = [{ groupId: this.#group, memberId: null, memberEpoch: -1, topics }];
    return this.#peers.ask(coordinator.leader, {
      api: offsetFetch,
      version: 8,
      timeoutMs: RETRY_MS_MAX,
      body: { groupId: "", topics: [], groups, requireStable: true },
    });
  }

  #askToCommit(
    coordinator: Coordinator,
    positions: readonly FetchPosition[],
  ): Promise<Asked<Parameters<(typeof offsetCommit)["writeResponse"]>[2]>> {
    const partitions = this.#partitions.map((partition, index) => ({
      partitionIndex: partition as PartitionIndex,
      committedOffset: positions[index]!.offset as Offset,
      committedLeaderEpoch: positions[index]!.leaderEpoch as LeaderEpoch,
      committedMetadata: "",
    }));
    return this.#peers.ask(coordinator.leader, {
      api: offsetCommit,
      version: 8,
      timeoutMs: RETRY_MS_MAX,
      lane: COMMIT_LANE,
      body: {
        groupId: this.#group,
        generationIdOrMemberEpoch: -1,
        memberId: "",
        groupInstanceId: null,
        retentionTimeMs: -1,
        topics: [{ name: this.#topic.name, topicId: this.#topic.topicId as TopicId, partitions }],
        stamp: this.#commits.stampFor(coordinator.leaderEpoch),
      },
    });
  }
}

function refusalOf(errorCode: number, group: string): ApiError {
  const name = kafkaErrorName(errorCode);
  switch (errorCode) {
    case kafkaErrors.INVALID_GROUP_ID:
      return badRequest(`${JSON.stringify(group)} is not a valid group id`);
    case kafkaErrors.UNKNOWN_MEMBER_ID:
    case kafkaErrors.ILLEGAL_GENERATION:
    case kafkaErrors.REBALANCE_IN_PROGRESS:
      return conflict("the group has active members, which commit its offsets; use another group");
    default:
      return new ApiError(
        { status: 500, errorCode: KAFKA_ERROR },
        `the request for the group's offsets failed: ${name}`,
      );
  }
}
