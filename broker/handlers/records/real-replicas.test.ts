import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { describeProducers } from "#protocol/apis/61-describe-producers.ts";
import type { BatchOptions } from "#protocol/records/record-batch-writer.ts";

let alone: Alone;

beforeEach(async () => {
  alone = new Alone(new MemoryDisk());
  await alone.start(1);
});

afterEach(() => alone.stop());

const session = (baseSequence: number, epoch = 0): BatchOptions => ({ producer: { id: 7, epoch, baseSequence } });

describe("over real logs", () => {
  test("what acks=all acknowledged is committed and read back, the whole batch from any offset in it", async () => {
    expect(await alone.produce(["one", "two"])).toEqual([0, 0]);
    expect(await alone.produce(["three"], { acks: 1 })).toEqual([0, 2]);
    const fromMiddle = await alone.fetch(1);
    expect(fromMiddle).toMatchObject({ errorCode: 0, highWatermark: 3 });
    for (const word of ["one", "two", "three"]) expect(fromMiddle.text).toContain(word);
    expect((await alone.fetch(2)).text).not.toContain("two");
    expect(await alone.fetch(3)).toMatchObject({ errorCode: 0, text: "" });
    expect((await alone.fetch(4)).errorCode).toBe(1);
  });

  test("a repeated batch is answered with its first offset, a gap and an old epoch are refused", async () => {
    expect(await alone.produce(["a", "b"], session(0))).toEqual([0, 0]);
    expect(await alone.produce(["c"], session(2))).toEqual([0, 2]);
    expect(await alone.produce(["a", "b"], session(0))).toEqual([0, 0]);
    expect(await alone.produce(["x"], session(5))).toEqual([45, -1]);
    expect(await alone.produce(["d"], session(0, 1))).toEqual([0, 3]);
    expect(await alone.produce(["y"], session(3, 0))).toEqual([47, -1]);
    expect((await alone.fetch(0)).highWatermark).toBe(4);
  });

  test("who wrote of late is told, with the last batch", async () => {
    await alone.produce(["a", "b"], session(0));
    await alone.produce(["c"], { ...session(2), timestamp: 77 });
    const partitionIndexes = [0, 1] as PartitionIndex[];
    const { topics } = await alone.client.request(describeProducers, 0, { topics: [{ name: "t", partitionIndexes }] });
    const producer = { producerId: 7, producerEpoch: 0, lastSequence: 2, lastTimestamp: 77 };
    expect(topics[0]?.partitions).toMatchObject([
      { errorCode: 0, activeProducers: [{ ...producer, coordinatorEpoch: -1, currentTxnStartOffset: -1 }] },
      { errorCode: 3, activeProducers: [] },
    ]);
  });

  test("DescribeProducers rejects an invalid topic name, and describes an internal topic", async () => {
    await alone.stop();
    alone = new Alone(new MemoryDisk(), { hasGroups: true });
    await alone.start(1);
    const names = ["", "a/b", "unknown", "__consumer_offsets"];
    const asked = names.map((name) => ({ name, partitionIndexes: [0 as PartitionIndex] }));
    const { topics } = await alone.client.request(describeProducers, 0, { topics: asked });
    expect(topics.map(({ partitions }) => partitions[0]?.errorCode)).toEqual([17, 17, 3, 0]);
  });

  test("after a stop and a start all is still there, duplicates are known, and reads come from disk", async () => {
    await alone.produce(["kept"], session(0));
    await alone.stop();
    await alone.start(2);
    expect((await alone.fetch(0)).text).toContain("kept");
    expect(await alone.produce(["kept"], session(0))).toEqual([0, 0]);
    expect(await alone.produce(["next"], session(1))).toEqual([0, 1]);
  });

  test("a timestamp finds the exact record within a batch", async () => {
    const timestamp = alone.broker.clock.now();
    await alone.produce(["a", "b", "c"], { timestamp });
    const { topics } = await alone.client.request(listOffsets, 7, {
      replicaId: -1 as BrokerId,
      isolationLevel: 0,
      topics: [{ name: "t", partitions: [timestamp + 1, timestamp + 9, -1, -2, -3].map((one) => at(one)) }],
    });
    // The same partition five times is refused; each is asked for by itself below.
    expect(new Set(topics[0]?.partitions.map(({ errorCode }) => errorCode))).toEqual(new Set([42]));
    const offsets: number[] = [];
    for (const one of [timestamp + 1, timestamp + 9, -1, -2, -3]) {
      const answer = await alone.client.request(listOffsets, 7, {
        replicaId: -1 as BrokerId,
        isolationLevel: 0,
        topics: [{ name: "t", partitions: [at(one)] }],
      });
      offsets.push(answer.topics[0]!.partitions[0]!.offset);
    }
    expect(offsets).toEqual([1, -1, 3, 0, 2]);
  });
});

const at = (timestamp: number) => ({ partitionIndex: 0 as PartitionIndex, timestamp });
