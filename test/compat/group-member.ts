import { connect } from "node:net";
import { socketStream } from "#adapters/socket-stream.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import { TestClient } from "../../broker/testing/test-client.ts";
import type { Api } from "#protocol/api.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";

const HEARTBEAT = { api: consumerGroupHeartbeat, version: 1 };
const COMMIT = { api: offsetCommit, version: 9 };

export const clientAt = (host: string, port: number): TestClient => new TestClient(socketStream(connect(port, host)));

/** The only member of a consumer group of KIP-848: it has all partitions of its topic. */
export class GroupMember {
  readonly #group: { readonly bootstrap: string; readonly groupId: string };
  readonly #topic: string;
  #epoch = 0;
  #owned: readonly { readonly topicId: TopicId; readonly partitions: readonly PartitionIndex[] }[] = [];

  constructor({ bootstrap, group, topic }: { bootstrap: string; group: string; topic: string }) {
    this.#group = { bootstrap, groupId: group };
    this.#topic = topic;
  }

  /** How many partitions it owns after one more heartbeat. */
  async beat(): Promise<number> {
    const isFull = this.#epoch === 0;
    const answer = await askCoordinator(this.#group, HEARTBEAT, {
      groupId: this.#group.groupId,
      memberId: "member",
      memberEpoch: this.#epoch,
      rebalanceTimeoutMs: isFull ? 60_000 : -1,
      subscribedTopicNames: isFull ? [this.#topic] : null,
      topicPartitions: isFull
        ? []
        : this.#owned.map(({ topicId, partitions }) => ({ topicId, partitions: [...partitions] })),
    });
    if (answer === null) return 0;
    const { errorCode, errorMessage, memberEpoch, assignment } = answer;
    if (errorCode === kafkaErrors.UNKNOWN_MEMBER_ID || errorCode === kafkaErrors.FENCED_MEMBER_EPOCH) {
      this.#epoch = 0;
      this.#owned = [];
      return 0;
    }
    if (isCoordinatorsMove(errorCode)) return 0;
    if (errorCode !== 0) throw new Error(`a heartbeat got ${errorCode}: ${errorMessage}`);
    this.#epoch = memberEpoch;
    if (assignment !== null) this.#owned = assignment.topicPartitions;
    return this.#owned.flatMap(({ partitions }) => partitions).length;
  }

  /** Commits an offset of partition 0. False: to be asked again. */
  async commit(committedOffset: number): Promise<boolean> {
    const partition = {
      partitionIndex: 0 as PartitionIndex,
      committedOffset: committedOffset as Offset,
      committedMetadata: "",
    };
    const answer = await askCoordinator(this.#group, COMMIT, {
      groupId: this.#group.groupId,
      generationIdOrMemberEpoch: this.#epoch,
      memberId: "member",
      topics: [{ name: this.#topic, partitions: [partition] }],
    });
    return answer?.topics[0]?.partitions[0]?.errorCode === 0;
  }
}

/** Asks the coordinator of a group, which must know it. Null while there is none. */
export async function askCoordinator<Q extends Shape, S extends Shape>(
  { bootstrap, groupId }: { bootstrap: string; groupId: string },
  { api, version }: { api: Api<Q, S>; version: number },
  body: Draft<Q>,
): Promise<Infer<S> | null> {
  const [host = "", port] = bootstrap.split(",")[0]!.split(":");
  const first = clientAt(host, Number(port));
  const { coordinators } = await first.request(findCoordinator, 4, { key: "", coordinatorKeys: [groupId] });
  first.stream.destroy();
  const [found] = coordinators;
  if (found === undefined || found.errorCode !== 0) return null;
  const client = clientAt(found.host, found.port);
  try {
    return await client.request(api, version, body);
  } finally {
    client.stream.destroy();
  }
}

const isCoordinatorsMove = (errorCode: number): boolean =>
  [kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS, kafkaErrors.COORDINATOR_NOT_AVAILABLE, kafkaErrors.NOT_COORDINATOR].some(
    (code) => code === errorCode,
  );
