import { expect, test } from "@jest/globals";
import type { GroupState, Sample, TopicState } from "../../api/cluster-state.ts";
import { partOf } from "./figures.ts";
import { HISTORY_MS, sampleOf, withGapsFilled, withSample } from "./history.ts";
import { SampledHistory } from "./sampled-history.ts";
import { trackedTopic } from "./testing/topics.ts";

const BLANK = trackedTopic("blank").state();

const topic = (name: string, recordsPerSecond: number | null, sizeBytes: number | null = 100): TopicState => {
  return { ...BLANK, name, recordsPerSecond, sizeBytes };
};
const group = (id: string, topics: readonly string[] | null = []): GroupState => {
  return { id, type: "classic", state: "Empty", topics, lagRecords: null, lagTrend: null };
};
const sample = (atMs: number): Sample => sampleOf({ topics: [], groups: [] }, atMs);
const timesOf = (samples: readonly Sample[]): number[] => samples.map(({ atMs }) => atMs);

test("totals mark unknown parts, skip the rate of internal topics, and are unknown if all parts are", () => {
  const topics = [topic("a", 2), topic("b", null, null), { ...topic("__consumer_offsets", 50), isInternal: true }];
  expect(sampleOf({ topics, groups: [group("g")] }, 1)).toEqual({
    atMs: 1,
    recordsPerSecond: 2,
    sizeBytes: 200,
    greatestLagRecords: null,
    partial: ["recordsPerSecond", "sizeBytes"],
  });
});

test("the history has one hour, and refreshes do not lengthen it", () => {
  let history: readonly Sample[] = [];
  for (let atMs = 0; atMs <= 2 * HISTORY_MS; atMs += 5000) {
    history = withSample(withSample(history, sample(atMs)), sample(atMs + 100));
  }
  expect([history.length, history[0]?.atMs]).toEqual([720, HISTORY_MS + 5000]);
});

test("the sampler's samples fill only the gaps of a viewer's history", () => {
  const filled = withGapsFilled([10_000, 30_000].map(sample), [1000, 11_000, 21_000, 26_000].map(sample));
  expect(timesOf(filled)).toEqual([1000, 10_000, 21_000, 30_000]);
});

test("sampled totals cover only the topics, groups and figures that a viewer may read", () => {
  const history = new SampledHistory();
  const lags = [
    { group: "both", topic: "a", lag: partOf(3) },
    { group: "both", topic: "b", lag: partOf(40) },
    { group: "hidden", topic: "a", lag: partOf(500) },
    { group: "partial", topic: "a", lag: partOf(7, true) },
  ];
  history.add({ topics: [topic("a", 1, 10), topic("b", 20, 200)], lags }, 0);
  const totals = (topics: TopicState[], groups: GroupState[]) => {
    const [{ recordsPerSecond, sizeBytes, greatestLagRecords }] = history.totalsFor({ topics, groups }) as [Sample];
    return [recordsPerSecond, sizeBytes, greatestLagRecords];
  };
  expect(totals([topic("a", 0), topic("b", 0)], [group("both", ["a", "b"])])).toEqual([21, 210, 43]);
  expect(totals([topic("a", 0)], [group("both", ["a"]), group("hidden", null)])).toEqual([1, 10, 3]);
  expect(totals([topic("b", 0, null)], [])).toEqual([20, null, 0]);
  expect(history.totalsFor({ topics: [], groups: [group("partial", ["a"])] })).toMatchObject([
    { greatestLagRecords: 7, partial: ["greatestLagRecords"] },
  ]);
});

test("sampled totals come every five seconds, and an outage stays a gap", () => {
  const history = new SampledHistory();
  for (const atMs of [0, 15_000, 100_000]) history.add({ topics: [], lags: [] }, atMs);
  expect(timesOf(history.totalsFor({ topics: [], groups: [] }))).toEqual([0, 5000, 10_000, 15_000, 100_000]);
});

test("a new topic does not inherit the figures of an expired one", () => {
  const history = new SampledHistory();
  history.add({ topics: [topic("old", 7, 7)], lags: [] }, 0);
  history.add({ topics: [], lags: [] }, HISTORY_MS / 2);
  history.add({ topics: [topic("new", 1, 1)], lags: [] }, HISTORY_MS + 1);
  const totals = history.totalsFor({ topics: [topic("new", 0), topic("old", 0)], groups: [] });
  expect(totals.map(({ sizeBytes }) => sizeBytes)).toEqual([0, 1]);
});

test("a total is unknown if some of its series exceed the limit", () => {
  const history = new SampledHistory();
  const topics = Array.from({ length: 25_001 }, (_, index) => topic(`t${index}`, 1));
  history.add({ topics, lags: [] }, 0);
  const sizeOf = (some: TopicState[]) => history.totalsFor({ topics: some, groups: [] })[0]?.sizeBytes;
  expect([sizeOf(topics.slice(0, 2)), sizeOf(topics.slice(-2))]).toEqual([200, null]);
});

test("a large cluster is sampled less often, so that an hour fits into memory", () => {
  const history = new SampledHistory();
  expect(history.intervalMs).toBe(15_000);
  history.add({ topics: Array.from({ length: 12_500 }, (_, index) => topic(`t${index}`, 1)), lags: [] }, 0);
  expect(history.intervalMs).toBe(45_000);
});
