import { expect, test } from "@jest/globals";
import { headlineChartOf } from "./chart.ts";
import type { Published } from "./lines.ts";
import { reportOf, withFigures, withReadmeFigures } from "./render.ts";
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
    produceJava: { Tidemark: [190, 200, 210], "Apache Kafka": [100] },
    compaction: { Tidemark: [8], "Apache Kafka": [2] },
    latency: { Tidemark: [9, 10, 13], "Apache Kafka": [12] },
    backlog: { Tidemark: [1000] },
  },
  workloads: { latency: "latency" },
  warmUps: [{ workload: "latency", system: "Apache Kafka", rounds: [1, 2, 3], seconds: 95, isSettled: false }],
  failures: [{ stage: "backlog", error: "a fetch failed" }],
};
const threefold = { Tidemark: [400], "Apache Kafka": [1200] };
const produce: Result = {
  ...result,
  ...noMeasurements(),
  setup: result.setup.replace("1.0.0", "2.0.0"),
  figures: { mixLibrdkafkaCpu: threefold, mixJavaP99: threefold, mixRate: threefold, compactionCpu: threefold },
  workloads: { mixLibrdkafkaCpu: "mix" },
  omittedStages: ["java"],
};
const runsOf = (run: Result): Published => ({ produce: run, headlines: run, further: run });
const regions = ["produce", "headlines", "further", "figures"];
const page = regions.map((name) => `text\n<!-- ${name} -->\nold\n\n<!-- /${name} -->\n`).join("");
const pageOf = (changes: Partial<Result> = {}): string => withFigures(page, runsOf({ ...result, ...changes }));

test("the table names the better system, for losses too", () => {
  expect(pageOf()).toContain("| 200 MB (190 … 210) | 100 MB | Tidemark, 2.0 × |");
  expect(pageOf()).toContain("| 8.00 s | 2.00 s | Kafka, 4.0 × |");
});

test("table and chart disclose an unsettled warm-up and overlapping ranges, in a column of their own", () => {
  expect(pageOf()).toContain("| Tidemark, 1.2 × | ranges overlap; Apache Kafka not settled |");
  expect(headlineChartOf(runsOf(result))).toContain(">ranges overlap; Apache Kafka not settled<");
});

test("the caveat says so if both systems are not settled", () => {
  const warmUps = [...result.warmUps, { ...result.warmUps[0]!, system: "Tidemark" as const }];
  expect(pageOf({ warmUps })).toContain("; both systems not settled |");
});

test("the caveat names a system that did not keep up", () => {
  const overloads = [{ workload: "mix", system: "Tidemark" }];
  expect(pageOf({ ...produce, overloads })).toContain("| 400 µs | 1,200 µs | Tidemark, 3.0 × | Tidemark fell behind |");
});

test("of several pairs of clusters, the one with the lowest ratio is published, and the caption counts them", () => {
  const pair = (tidemark: number, kafka: number) => ({
    ...noMeasurements(),
    figures: { produceJava: { Tidemark: [tidemark], "Apache Kafka": [kafka] } },
  });
  const table = pageOf({ otherPairs: [pair(300, 200), pair(150, 50)] });
  expect(table).toContain("| 300 MB | 200 MB | Tidemark, 1.5 × |");
  expect(table).toContain("| 8.00 s | 2.00 s | Kafka, 4.0 × |");
  expect(table).toContain("worst of 3 pairs of clusters");
  expect(pageOf()).toContain("one pair of clusters");
});

test("a figure is marked as disturbed only if its repetition was disturbed too", () => {
  const repeatedWith = (figure: number) => {
    const attempts = [{ Tidemark: [50] }, { Tidemark: [figure] }] as const;
    return pageOf({ disturbances: [{ workload: "latency", warmUp: { Tidemark: [100] }, attempts }] });
  };
  expect(repeatedWith(60)).toContain("not settled; disturbed |");
  expect(repeatedWith(90)).not.toContain("disturbed");
});

test("the caption names failed and omitted stages", () => {
  expect(pageOf()).toContain("The stage `backlog` failed");
  expect(pageOf(produce)).toContain("Stages without figures: `java`.");
});

test("publishing replaces only the generated regions, and can be repeated", () => {
  const published = withReadmeFigures(pageOf(), runsOf(result));
  expect(published).not.toMatch(/^old$/m);
  expect(published.match(/^text$/gm)).toHaveLength(regions.length);
  expect(withFigures(published, runsOf(result))).toBe(published);
});

test("an aim is a minimum or a maximum, for the ratio to Kafka or for Tidemark's own median", () => {
  const figures = { ...result.figures, produceFloor: { Tidemark: [0.6] }, partitionsStop: { Tidemark: [3, 4, 9] } };
  const table = reportOf({ ...result, figures });
  expect(table).toContain("| 2.00 × | ≥ 2.3 × Kafka: **missed** |");
  expect(table).toContain("| 4.00 × | ≤ 1.2 × Kafka: **missed** |");
  expect(table).toContain("| ≥ 0.55 ×: met |");
  expect(table).toContain("| ≤ 10 s: met |");
  expect(table).toContain("| 1,000 MB | – | – | ≥ 1.3 × Kafka: **not measured** |");
});

test("the page gets each figure once, without aims, verdicts or commits", () => {
  expect(pageOf().match(/^\| batched produce/gm)).toHaveLength(1);
  expect(pageOf()).not.toMatch(/\baim\b|missed|0000000/);
});

test("a figure that the produce run lacks stays in the table of the headline run", () => {
  const runs = { ...runsOf(result), produce };
  const order = ["Tidemark 2.0.0", "CPU time to compact", "Tidemark 1.0.0", "batched produce"];
  for (const text of [withFigures(page, runs), headlineChartOf(runs)]) {
    expect(text.match(new RegExp(order.join("|"), "g"))?.slice(0, order.length)).toEqual(order);
  }
});

test("of the mix, the page shows only the CPU time, and the chart nothing", () => {
  expect(pageOf(produce).match(/^\| mix.*?\|/gm)).toEqual([expect.stringContaining("per record at 400 records/s")]);
  expect(headlineChartOf(runsOf(produce))).not.toContain("mix");
});

test("the README starts with batched produce, and names the version of each figure", () => {
  const later = { ...produce, figures: { ...produce.figures, compaction: result.figures.compaction! } };
  const rows = withReadmeFigures(page, { ...runsOf(result), produce: later }).match(/^\| .*/gm);
  expect(rows?.[0]).toContain("| on 2 × CPU | Tidemark | Apache Kafka 4.4.0 |");
  expect(rows?.[1]).toBe("| batched produce per broker CPU-second | **200 MB** | 100 MB | 1.0.0 |");
  expect(rows?.at(-1)).toBe("| time to compact 1 GB | 8.00 s | **2.00 s** | 2.0.0 |");
});

test("a smoke test is labelled in report and chart", () => {
  const smoke = { ...result, isSmokeTest: true };
  expect(reportOf(smoke)).toContain("SMOKE TEST, NOT A RESULT");
  expect(headlineChartOf(runsOf(smoke))).toContain("SMOKE TEST, NOT A RESULT");
});
