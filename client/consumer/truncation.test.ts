import { afterEach, expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { joinGroup } from "#protocol/apis/11-join-group.ts";
import { heartbeat } from "#protocol/apis/12-heartbeat.ts";
import { syncGroup } from "#protocol/apis/14-sync-group.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { assignmentBytes } from "#protocol/subscription.ts";
import { KafkaClient } from "../kafka-client.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { GroupReader } from "./group-reader.ts";
import type { ReadRecord } from "./read-record.ts";
import { TopicReader } from "./topic-reader.ts";

const LOST = "t-0: the log was truncated, and the records at offsets 1 to 2 were lost; continuing at offset 1";

/** The leader of one partition, which is also the coordinator of one group. */
class Scene {
  /** The leader epoch of each record. */
  log = [1, 1, 1];
  committed = { committedOffset: -1, committedLeaderEpoch: -1 };
  readonly warnings: string[] = [];
  readonly offsets: number[] = [];
  readonly broker: ScriptedBroker;
  readonly client: KafkaClient;
  readonly reader: TopicReader;

  constructor(broker: ScriptedBroker) {
    this.broker = broker;
    this.#serveLog();
    this.#serveGroup();
    const access = { brokers: [broker.address], dial: directDial, security: {} };
    this.client = new KafkaClient(access, { clientId: "test", requestTimeoutMs: 30_000 });
    const warn = (line: string): void => void this.warnings.push(line);
    this.reader = new TopicReader(this.client, { topic: "t", from: broker.address, isCommittedOnly: true, warn });
  }

  readInGroup(): Promise<void> {
    const options = { topic: "t", group: "g", start: { kind: "beginning" }, follows: false } as const;
    const onRecords = async (records: readonly ReadRecord[], next: bigint): Promise<bigint> => {
      this.offsets.push(...records.map((record) => Number(record.offset)));
      return next;
    };
    return new GroupReader(this.client, this.reader, options).read({ isOver: () => false, onRecords });
  }

  #endOf(epoch: number): number {
    return this.log.findLastIndex((one) => one <= epoch) + 1;
  }

  #serveLog(): void {
    const partition = { errorCode: 0, partitionIndex: 0 };
    this.broker
      .on(metadata, () => ({
        brokers: [{ nodeId: 0, host: "127.0.0.1", port: this.broker.port }],
        topics: [
          { errorCode: 0, name: "t", partitions: [{ ...partition, leaderId: 0, replicaNodes: [], isrNodes: [] }] },
        ],
      }))
      .on(listOffsets, ({ topics }) => {
        const found = topics[0]!.partitions[0]!.timestamp === -1 ? this.log.length : 0;
        return {
          topics: [{ name: "t", partitions: [{ ...partition, offset: found, leaderEpoch: this.log.at(-1)! }] }],
        };
      })
      .on(offsetForLeaderEpoch, ({ topics }) => {
        const asked = topics[0]!.partitions[0]!;
        const end = { ...asked, errorCode: 0, endOffset: this.#endOf(asked.leaderEpoch) };
        return { topics: [{ topic: "t", partitions: [end] }] };
      })
      .on(fetch, ({ topics }) => {
        const { fetchOffset, lastFetchedEpoch: epoch } = topics[0]!.partitions[0]!;
        const batches = this.log.map((one, at) => {
          const batch = buildBatch([{ value: "v", timestamp: 1 }]);
          stampPosition(batch, 0, { baseOffset: offset(at), leaderEpoch: leaderEpoch(one) });
          return batch;
        });
        const result =
          epoch >= 0 && this.#endOf(epoch) < fetchOffset
            ? { records: null, divergingEpoch: { epoch, endOffset: this.#endOf(epoch) } }
            : { records: Buffer.concat(batches.slice(fetchOffset)) };
        return { responses: [{ partitions: [{ ...partition, highWatermark: this.log.length, ...result }] }] };
      });
  }

  #serveGroup(): void {
    const partition = { errorCode: 0, partitionIndex: 0 };
    const member = {
      errorCode: 0,
      generationId: 1,
      protocolName: "range",
      leader: "other",
      memberId: "m",
      members: [],
    };
    this.broker
      .on(findCoordinator, () => ({ errorCode: 0, nodeId: 0, host: "127.0.0.1", port: this.broker.port }) as never, 3)
      .on(joinGroup, () => member)
      .on(syncGroup, () => ({ errorCode: 0, assignment: assignmentBytes(0, [{ topic: "t", partitions: [0] }]) }))
      .on(heartbeat, () => ({ errorCode: 0 }))
      .on(
        offsetFetch,
        () => ({ topics: [{ name: "t", partitions: [{ ...partition, ...this.committed, metadata: null }] }] }) as never,
        7,
      )
      .on(offsetCommit, ({ topics }) => {
        const { committedOffset, committedLeaderEpoch } = topics[0]!.partitions[0]!;
        this.committed = { committedOffset, committedLeaderEpoch };
        return { topics: [{ name: "t", partitions: [partition] }] };
      });
  }
}

let scene: Scene;

async function start(): Promise<void> {
  scene = new Scene(await ScriptedBroker.started());
}

afterEach(() => {
  scene.client.close();
  scene.broker.close();
});

test("a consumer at the end reports a truncation, and reads the records that have taken the lost offsets", async () => {
  await start();
  const cursors = await scene.reader.cursors({ kind: "end" }, { partition: null, follows: true });
  scene.log = [1, 2, 2, 2];
  await scene.reader.read(cursors, {
    isOver: () => scene.offsets.includes(3),
    onRecords: async (records) => void scene.offsets.push(...records.map((record) => Number(record.offset))),
  });
  expect([scene.offsets, scene.warnings]).toEqual([[1, 2, 3], [LOST]]);
});

test("a consumer does not wait for an end offset that was lost", async () => {
  await start();
  const cursors = await scene.reader.cursors({ kind: "offset", offset: 2n }, { partition: null, follows: false });
  scene.log = [1];
  await scene.reader.read(cursors, { isOver: () => false, onRecords: async () => {} });
  expect(scene.warnings).toContainEqual(expect.stringContaining("now ends at offset 1 instead of 3"));
});

test.each([
  [[1], []],
  [
    [1, 2, 2],
    [1, 2],
  ],
  [
    [1, 2, 2, 3],
    [1, 2, 3],
  ],
])("a group reports a truncation below its committed offset once, if the epochs are then %j", async (log, offsets) => {
  await start();
  await scene.readInGroup();
  scene.log = log;
  await scene.readInGroup();
  await scene.readInGroup();
  expect([scene.offsets, scene.warnings]).toEqual([[0, 1, 2, ...offsets], [LOST]]);
  expect(scene.committed).toEqual({ committedOffset: log.length, committedLeaderEpoch: log.at(-1) });
});

test("a group reports a committed offset without a leader epoch that is out of range", async () => {
  await start();
  scene.committed = { committedOffset: 9, committedLeaderEpoch: -1 };
  await scene.readInGroup();
  expect(scene.warnings).toEqual(["t-0: the committed offset 9 is out of range (0 to 3); continuing at offset 0"]);
});
