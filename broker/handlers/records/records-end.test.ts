import { beforeEach, expect, jest, test } from "@jest/globals";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { findRecordsEnd } from "./records-end.ts";

let replica: FakeReplica;

beforeEach(() => {
  replica = new TestBroker().addTopic({ name: "t", id: 1 })[0]!;
});

function append({ records = 0, markers = 0 }): void {
  if (records > 0) replica.append(buildBatch(Array.from({ length: records }, () => ({ value: "x", timestamp: 1 }))));
  const end = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  for (let count = 0; count < markers; count++) replica.appendEnd(end, { nowMs: 0 });
  if (markers > 0) jest.spyOn(replica.log.producers, "hasMarkers", "get").mockReturnValue(true);
  replica.commit();
}

async function search({ from = 0, steps = Number.POSITIVE_INFINITY } = {}): Promise<{ end: number; reads: number }> {
  const read = jest.spyOn(replica, "read");
  let stepsLeft = steps;
  const end = await findRecordsEnd(replica, { readsCommitted: true, from, hasTime: () => stepsLeft-- > 0 });
  const reads = read.mock.calls.length;
  read.mockRestore();
  return { end, reads };
}

test("the records end before the markers, and only new batches are read again within a leader epoch", async () => {
  append({ records: 3, markers: 30 });
  expect(await search()).toMatchObject({ end: 3 });
  expect(await search()).toEqual({ end: 3, reads: 0 });
  append({ markers: 1 });
  expect(await search()).toEqual({ end: 3, reads: 1 });
  append({ records: 2 });
  expect(await search()).toEqual({ end: 36, reads: 1 });
  replica.leaderEpoch = (replica.leaderEpoch + 1) as LeaderEpoch;
  expect(await search()).toEqual({ end: 36, reads: 1 });
});

test("a log without transactions is read once in a leader epoch", async () => {
  append({ records: 3 });
  expect(await search()).toEqual({ end: 3, reads: 1 });
  append({ records: 2 });
  expect(await search()).toEqual({ end: 5, reads: 0 });
  append({ markers: 1 });
  expect(await search()).toMatchObject({ end: 5 });
});

test("a log without transactions is not read from the object store", async () => {
  append({ records: 3 });
  jest.spyOn(replica.log, "localStart", "get").mockReturnValue(3 as Offset);
  expect(await search()).toEqual({ end: 3, reads: 0 });
});

test("a step over large batches stops when the time is up", async () => {
  for (let count = 0; count < 5; count++) replica.append(buildBatch([{ value: "x".repeat(70_000), timestamp: 1 }]));
  append({ markers: 1 });
  expect(await search({ steps: 2 })).toEqual({ end: 5, reads: 2 });
});

test("nothing is read below the lowest position", async () => {
  append({ records: 3, markers: 30 });
  expect(await search({ from: 33 })).toEqual({ end: 33, reads: 0 });
  expect(await search({ from: 30 })).toMatchObject({ end: 30 });
  expect(await search()).toMatchObject({ end: 3 });
});

test("a search without time omits no record, and the next one continues it", async () => {
  append({ records: 3, markers: 2 });
  const ends: number[] = [];
  for (const steps of [0, 1, 1, 1]) ends.push((await search({ steps })).end);
  expect(ends).toEqual([5, 4, 3, 3]);
});
