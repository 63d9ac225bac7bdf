import { expect, test } from "@jest/globals";
import { BENCHMARKS_PAGE, README } from "../report/document.ts";
import { regionsOf, reportOf } from "./render.ts";
import { noMeasurements, type Result } from "./result.ts";

const result: Result = {
  isSmokeTest: false,
  command: "make bench-headlines",
  date: "2026-01-01",
  commit: "0000000",
  setup: "2 × CPU, 8 GiB, Tidemark 1.0.0, Apache Kafka 4.4.0 on Java 17",
  memory: "pinned",
  seconds: 600,
  figures: {
    produceLibrdkafka: { Tidemark: [190, 200, 210], "Apache Kafka": [100] },
    compaction: { Tidemark: [8], "Apache Kafka": [2] },
    latency: { Tidemark: [9, 10, 13], "Apache Kafka": [12] },
    backlog: { Tidemark: [1000] },
  },
  workloads: { latency: "latency" },
  warmUps: [{ workload: "latency", system: "Apache Kafka", rounds: [1, 2, 3], seconds: 95, isSettled: false }],
  failures: [{ stage: "backlog", error: "a fetch failed" }],
};
function textOf(page: string, changes: Partial<Result>): string {
  const run = { ...result, ...changes };
  return Object.values(regionsOf({ headlines: run, further: run })[page]!).join("\n");
}
const pageOf = (changes: Partial<Result> = {}): string => textOf(BENCHMARKS_PAGE, changes);

test("the table names the better system, for losses too", () => {
  expect(pageOf()).toContain("| 200 MB (190 … 210) | 100 MB | Tidemark, 2.0 × |");
  expect(pageOf()).toContain("| 8.00 s | 2.00 s | Kafka, 4.0 × |");
});

test("a narrow lead does not read as a tie", () => {
  const figures = { compaction: { Tidemark: [1.04], "Apache Kafka": [1] } };
  expect(pageOf({ figures })).toContain("| Kafka, 1.04 × |");
});

test("only a report with an unsettled warm-up has a column of caveats", () => {
  expect(reportOf(result)).toContain("| neither | Apache Kafka not settled |");
  expect(reportOf({ ...result, warmUps: [] })).not.toContain("caveats");
});

test("of several pairs of clusters, the one with the lowest ratio is published, and the caption counts them", () => {
  const pair = (tidemark: number, kafka: number) => ({
    ...noMeasurements(),
    figures: { produceLibrdkafka: { Tidemark: [tidemark], "Apache Kafka": [kafka] } },
  });
  const table = pageOf({ otherPairs: [pair(300, 200), pair(150, 50)] });
  expect(table).toContain("| 300 MB | 200 MB | Tidemark, 1.5 × |");
  expect(table).toContain("| 8.00 s | 2.00 s | Kafka, 4.0 × |");
  expect(table).toContain("worst of 3 pairs of clusters");
  expect(pageOf()).toContain("one pair of clusters");
});

test("the report names failed stages, and the page omitted ones", () => {
  expect(reportOf(result)).toContain("The stage `backlog` failed");
  expect(pageOf({ omittedStages: ["java"] })).toContain("Stages without figures: `java`.");
});

test("the README names the versions, and marks the wins of both systems", () => {
  const figures = {
    ...result.figures,
    failoverKill: { Tidemark: [200], "Apache Kafka": [900] },
    startup: { Tidemark: [800], "Apache Kafka": [400] },
  };
  expect(textOf(README, { figures }).match(/^\| .*/gm)).toEqual([
    "| on 2 × CPU | Tidemark 1.0.0 | Apache Kafka 4.4.0 |",
    "| failover after `kill -9` of a leader | **200 ms** | 900 ms |",
    "| startup, until the first acknowledgement | 800 ms | **400 ms** |",
  ]);
});

test("a smoke test is labelled in the report", () => {
  const smoke = { ...result, isSmokeTest: true };
  expect(reportOf(smoke)).toContain("SMOKE TEST, NOT A RESULT");
});
