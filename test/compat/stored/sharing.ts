import { connect } from "node:net";
import { socketStream } from "#adapters/socket-stream.ts";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { TestClient } from "../../../broker/testing/test-client.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";

/** What sharing.tar.gz has: five records. The group began at the second, and has finished that and the fourth. */
export const TOPIC = "orders";
const GROUP = "packers";
const MEMBER = "packer-1";
const P0 = 0 as PartitionIndex;
const ACCEPT = 1;
const CLOSES = -1;
const LEAVES = -1;

/** The one broker's Kafka port, as a member of the share group uses it. */
export class Packer {
  readonly #client: TestClient;

  /** @param address  host:port */
  constructor(address: string) {
    const [host, port] = address.split(":");
    this.#client = new TestClient(socketStream(connect(Number(port), host)));
  }

  close(): void {
    this.#client.stream.destroy();
  }

  /** Has the coordinator's topic made, and waits until it is read. */
  async findCoordinator(): Promise<void> {
    const asked = { key: "", keyType: 0, coordinatorKeys: [GROUP] };
    const ask = () => this.#client.request(findCoordinator, 6, asked);
    await until(async () => (await ask()).coordinators[0]?.errorCode === 0);
  }

  async begin(startOffset: number): Promise<void> {
    const topics = [{ topicName: TOPIC, partitions: [{ partitionIndex: P0, startOffset: startOffset as Offset }] }];
    const ask = () => this.#client.request(alterShareGroupOffsets, 0, { groupId: GROUP, topics });
    await until(async () => (await ask()).responses[0]?.partitions[0]?.errorCode === 0);
  }

  async progress(): Promise<{ startOffset: number; lag: number } | undefined> {
    const groups = [{ groupId: GROUP, topics: null }];
    const answer = await this.#client.request(describeShareGroupOffsets, 1, { groups });
    const partition = answer.groups[0]?.topics[0]?.partitions[0];
    return partition && { startOffset: partition.startOffset, lag: partition.lag };
  }

  /** Joins, gets what nobody has finished, and finishes those that `isWanted` names. The offsets that it got. */
  async pack(isWanted: (offset: number) => boolean): Promise<number[]> {
    const { topics } = await this.#client.request(metadata, 12, {
      topics: [{ name: TOPIC }],
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    });
    const { topicId } = topics[0]!;
    await this.#join();
    const session = { groupId: GROUP, memberId: MEMBER, maxWaitMs: 500, minBytes: 1, maxRecords: 100, batchSize: 100 };
    const fetch = (shareSessionEpoch: number, done: readonly number[]) => {
      const acknowledgementBatches = done.map((offset) => ({
        firstOffset: offset as Offset,
        lastOffset: offset as Offset,
        acknowledgeTypes: [ACCEPT],
      }));
      const asked = [{ topicId, partitions: [{ partitionIndex: P0, acknowledgementBatches }] }];
      return this.#client.request(shareFetch, 1, {
        ...session,
        shareSessionEpoch,
        topics: asked,
        forgottenTopicsData: [],
      });
    };
    let epoch = 0;
    const offsets: number[] = [];
    await until(async () => {
      const { responses } = await fetch(epoch++, []);
      for (const { firstOffset, lastOffset } of responses[0]?.partitions[0]?.acquiredRecords ?? []) {
        for (let at: number = firstOffset; at <= lastOffset; at++) offsets.push(at);
      }
      return offsets.length > 0;
    });
    await fetch(CLOSES, offsets.filter(isWanted));
    await this.#beat(LEAVES);
    return offsets;
  }

  #beat(memberEpoch: number) {
    const subscribedTopicNames = memberEpoch === 0 ? [TOPIC] : null;
    const request = { groupId: GROUP, memberId: MEMBER, memberEpoch, subscribedTopicNames };
    return this.#client.request(shareGroupHeartbeat, 1, request);
  }

  /** Until there is something to read. */
  async #join(): Promise<void> {
    let epoch = 0;
    await until(async () => {
      const { errorCode, memberEpoch, assignment } = await this.#beat(epoch);
      if (errorCode === 0) epoch = memberEpoch;
      return (assignment?.topicPartitions.length ?? 0) > 0;
    });
  }
}
