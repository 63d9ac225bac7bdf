import { expect, test } from "@jest/globals";
import type { Committed } from "../../client/group-offsets.ts";
import { drainedTopic } from "../testing/drained-topic.ts";
import {
  changedOffsets,
  type GroupOffsets,
  hasFinalEnds,
  hasMoved,
  limitedOffsets,
  writtenOffsets,
} from "./offset-plan.ts";

const at = (offset: number, more: Partial<Committed> = {}): Committed => ({
  topic: "orders",
  partition: 0,
  offset: BigInt(offset),
  ...more,
});
const of = (offset: number): Map<string, bigint> => new Map([["orders/0", BigInt(offset)]]);
const group = (source: number, target: number, written?: number): GroupOffsets => ({
  source: [at(source)],
  target: [at(target)],
  written: written === undefined ? new Map() : of(written),
  hadMembers: false,
});

test("an offset is limited to the high watermark, keeps its metadata and loses its leader epoch", () => {
  const source = [at(9, { metadata: "m", leaderEpoch: 3 }), at(1, { partition: 1 })];
  expect(limitedOffsets(source, of(5))).toEqual([at(5, { metadata: "m" })]);
});

test("a group follows the source forward, also after a restart, and backward from the mirror's own commit", () => {
  for (const state of [group(9, 5, 5), group(9, 5), group(2, 5, 5)]) {
    expect([hasMoved(state), changedOffsets(state.source, state)]).toEqual([false, state.source]);
  }
});

test("an equal offset is committed again only for new metadata", () => {
  expect(changedOffsets([at(5, { metadata: "" })], group(5, 5))).toEqual([]);
  expect(changedOffsets([at(5, { metadata: "m" })], group(5, 5))).toHaveLength(1);
});

test("a group that is ahead of the source, or was reset in the target, has moved", () => {
  expect([group(5, 7, 5), group(5, 7), group(5, 0, 5)].map(hasMoved)).toEqual([true, true, true]);
});

test("after a restart, a leader epoch or an earlier member shows that a group has moved", () => {
  expect(hasMoved({ ...group(9, 5), target: [at(5, { leaderEpoch: 0 })] })).toBe(true);
  expect(hasMoved({ ...group(9, 5), hadMembers: true })).toBe(true);
});

test("a low high watermark never rewinds an offset that the mirror did not write", () => {
  expect(changedOffsets(limitedOffsets([at(9)], of(3)), group(9, 5))).toEqual([]);
});

test("a reset in the source is followed after a failed commit, whether or not that commit was applied", () => {
  for (const current of [9, 2]) {
    const written = writtenOffsets({ written: of(9), uncertain: [at(2)] }, [at(current)]);
    const state = { ...group(3, current), written };
    expect([hasMoved(state), changedOffsets(state.source, state)]).toEqual([false, [at(3)]]);
  }
});

test("the last copy waits for a partition without a leader, or with a high watermark below its log end", () => {
  const topics = [drainedTopic(), { ...drainedTopic(), partitions: [] }, drainedTopic({ highWatermark: 9 })];
  expect(topics.map(hasFinalEnds)).toEqual([true, false, false]);
});
