import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import type { TakePart } from "../../transactions/participation.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";

const PRODUCER = 7;
const UNSTABLE = [-1, kafkaErrors.UNSTABLE_OFFSET_COMMIT];

let alone: Alone;
let leaderEpoch: number;
/** How often the coordinator of transactions was asked. */
let questions: number;

beforeEach(async () => {
  alone = new Alone(new MemoryDisk(), { hasGroups: true });
  [leaderEpoch, questions] = [0, 0];
  await start();
});

afterEach(() => alone.stop());

async function start(): Promise<void> {
  await alone.start(++leaderEpoch);
  const takePart: TakePart = async ({ partitions }) => {
    questions++;
    return partitions.map(() => 0);
  };
  Object.assign(alone.broker.context.transactions, { takePart });
}

async function restart(): Promise<void> {
  await alone.stop();
  await start();
}

async function settled<T>(answer: Promise<T>): Promise<T> {
  let isDone = false;
  const watched = answer.finally(() => {
    isDone = true;
  });
  while (!isDone) await alone.broker.clock.advance(1);
  return watched;
}

const topicsOf = (offset: number) => {
  const partition = { partitionIndex: 0 as PartitionIndex, committedOffset: offset as Offset, committedMetadata: "" };
  return [{ name: "t", partitions: [partition] }];
};

async function commit(offset: number): Promise<number> {
  const body = { groupId: "g", memberId: "", topics: topicsOf(offset) };
  const { topics } = await settled(alone.client.request(offsetCommit, 9, body));
  return topics[0]!.partitions[0]!.errorCode;
}

async function stage(offset: number, producerEpoch: number, producerId = PRODUCER): Promise<number> {
  const producer = { transactionalId: "x", producerId, producerEpoch };
  const body = { ...producer, groupId: "g", memberId: "", topics: topicsOf(offset) };
  const { topics } = await settled(alone.client.request(txnOffsetCommit, 5, body));
  return topics[0]!.partitions[0]!.errorCode;
}

/** As version 2 of transactions has it: the end has the epoch after the transaction's. */
async function end(isCommit: boolean, producerEpoch: number): Promise<number> {
  const marker = {
    producerId: PRODUCER,
    producerEpoch,
    transactionResult: isCommit,
    topics: [{ name: OFFSETS_TOPIC, partitionIndexes: [0 as PartitionIndex] }],
    coordinatorEpoch: 0,
    transactionVersion: 2,
  };
  const { markers } = await settled(alone.client.request(writeTxnMarkers, 2, { markers: [marker] }));
  return markers[0]!.topics[0]!.partitions[0]!.errorCode;
}

/** The committed offset, and the error code of the partition. */
async function fetched(requireStable = true): Promise<readonly number[]> {
  const groups = [{ groupId: "g", topics: [{ name: "t", partitionIndexes: [0] }] }];
  const answer = await settled(
    alone.client.request(offsetFetch, 9, { groupId: "", topics: [], groups, requireStable }),
  );
  const { committedOffset, errorCode } = answer.groups[0]!.topics[0]!.partitions[0]!;
  return [committedOffset, errorCode];
}

test("offsets of transactions outlive restarts between every two steps", async () => {
  expect(await commit(1)).toBe(0);
  expect([await stage(5, 0), await stage(6, 0), questions]).toEqual([0, 0, 1]);
  await restart();
  expect([await fetched(), await fetched(false)]).toEqual([UNSTABLE, [1, 0]]);
  // The transaction is known from the log: its coordinator is not asked again.
  expect([await stage(7, 0), questions]).toEqual([0, 1]);
  expect(await end(true, 1)).toBe(0);
  expect(await fetched()).toEqual([7, 0]);
  await restart();
  expect(await fetched()).toEqual([7, 0]);
  expect([await end(true, 1), await fetched()]).toEqual([0, [7, 0]]);
  expect([await stage(9, 1), await end(false, 2), await fetched()]).toEqual([0, 0, [7, 0]]);
  await restart();
  expect(await fetched()).toEqual([7, 0]);
});

test("a producer of an earlier epoch can neither commit offsets nor end what its successor began", async () => {
  expect([await stage(5, 3), await end(true, 4), await stage(6, 4)]).toEqual([0, 0, 0]);
  expect(await stage(1, 3)).toBe(kafkaErrors.INVALID_PRODUCER_EPOCH);
  expect(await end(false, 4)).toBe(kafkaErrors.INVALID_PRODUCER_EPOCH);
  expect(await fetched()).toEqual(UNSTABLE);
  expect([await end(true, 5), await fetched()]).toEqual([0, [6, 0]]);
});

test("a producer without an id commits nothing: no marker would ever end its transaction", async () => {
  expect(await commit(1)).toBe(0);
  expect(await stage(5, -1, -1)).toBe(kafkaErrors.INVALID_PRODUCER_ID_MAPPING);
  expect(await fetched()).toEqual([1, 0]);
});
