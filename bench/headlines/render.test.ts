import { expect, test } from "@jest/globals";
import { aimsOf, headlineChartOf, headlinesOf, withFigures } from "./render.ts";
import { noMeasurements, type Result } from "./result.ts";

const result: Result = {
  isSmokeTest: false,
  isFinished: true,
  command: "make bench-headlines",
  date: "2026-01-01",
  commit: "0000000",
  setup: "a machine",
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
const runs = { headlines: result, further: result };
const page = ["headlines", "further"].map((name) => `text\n<!-- ${name} -->\nold\n\n<!-- /${name} -->\n`).join("");

test("the table names the better system, for losses too", () => {
  expect(headlinesOf(result)).toContain("Java client | 200 MB (190 … 210) | 100 MB | Tidemark, 2.0 × |");
  expect(headlinesOf(result)).toContain("| 8.00 s | 2.00 s | Kafka, 4.0 × |");
});

test("table and chart disclose an unsettled warm-up and overlapping ranges", () => {
  expect(headlinesOf(result)).toContain("1.2 × (ranges overlap) | Apache Kafka not settled |");
  expect(headlineChartOf(result)).toContain("2,000 records/s (Apache Kafka not settled)");
  expect(headlineChartOf(result)).toContain("1.2 × (ranges overlap)");
});

test("the caveat says so if both systems are not settled", () => {
  const warmUps = [...result.warmUps, { ...result.warmUps[0]!, system: "Tidemark" as const }];
  expect(headlinesOf({ ...result, warmUps })).toContain("| both systems not settled |");
});

test("of several pairs of clusters, the one with the lowest ratio is published", () => {
  const pair = (tidemark: number, kafka: number) => ({
    ...noMeasurements(),
    figures: { produceJava: { Tidemark: [tidemark], "Apache Kafka": [kafka] } },
  });
  const table = headlinesOf({ ...result, otherPairs: [pair(300, 200), pair(150, 50)] });
  expect(table).toContain("Java client | 300 MB | 200 MB | Tidemark, 1.5 × |");
  expect(table).toContain("| 8.00 s | 2.00 s | Kafka, 4.0 × |");
});

test("a figure is marked as disturbed only if its repetition was disturbed too", () => {
  const repeatedWith = (figure: number) => {
    const attempts = [{ Tidemark: [50] }, { Tidemark: [figure] }] as const;
    return headlinesOf({ ...result, disturbances: [{ workload: "latency", warmUp: { Tidemark: [100] }, attempts }] });
  };
  expect(repeatedWith(60)).toContain("| Apache Kafka not settled; disturbed |");
  expect(repeatedWith(90)).not.toContain("disturbed");
});

test("a failed stage leaves its row in the table, without a ratio", () => {
  expect(headlinesOf(result)).toContain("| backlog read per leader CPU-second | 1,000 MB | – | – |");
  expect(headlinesOf(result)).toContain("The stage `backlog` failed");
});

test("publishing replaces only the generated regions, and can be repeated", () => {
  const published = withFigures(page, runs);
  expect(published).not.toMatch(/^old$/m);
  expect(published.match(/^text$/gm)).toHaveLength(2);
  expect(withFigures(published, runs)).toBe(published);
});

test("an aim is a minimum or a maximum, for the ratio to Kafka or for Tidemark's own median", () => {
  const figures = { ...result.figures, produceFloor: { Tidemark: [0.6] }, partitionsStop: { Tidemark: [3, 4, 9] } };
  const table = aimsOf({ ...result, figures });
  expect(table).toContain("| 2.00 × | ≥ 2.3 × Kafka: **missed** |");
  expect(table).toContain("| 4.00 × | ≤ 2 × Kafka: **missed** |");
  expect(table).toContain("| ≥ 0.55 ×: met |");
  expect(table).toContain("| ≤ 10 s: met |");
  expect(table).toContain("| 1,000 MB | – | – | ≥ 1.3 × Kafka: **not measured** |");
});

test("the page gets each figure once, without aims, verdicts or commits", () => {
  const published = withFigures(page, runs);
  expect(published.match(/^\| time to compact/gm)).toHaveLength(1);
  expect(published.match(/^\| resident memory.*idle/gm)).toHaveLength(1);
  expect(published).not.toMatch(/\baim\b|missed|0000000/);
});

test("the further figures come from their own run, except those of compaction", () => {
  const runOf = (value: number) => ({
    ...result,
    figures: { catchUp: { Tidemark: [value] }, compactionCpu: { Tidemark: [value] } },
  });
  const published = withFigures(page, { headlines: runOf(1), further: { ...runOf(2), isFinished: false } });
  expect(published).toContain("catches up, per broker CPU-second | 2.00 MB |");
  expect(published).toContain("including the produce load | 1.00 s |");
  expect(published).toContain("The run did not finish");
});

test("a smoke test is labelled in table and chart, and cannot be published", () => {
  const smoke = { ...result, isSmokeTest: true };
  expect(headlinesOf(smoke)).toContain("| SMOKE TEST, NOT A RESULT |");
  expect(headlineChartOf(smoke)).toContain("SMOKE TEST, NOT A RESULT");
  expect(() => withFigures(page, { ...runs, headlines: smoke })).toThrow("cannot be published");
  expect(() => withFigures(page, { ...runs, further: smoke })).toThrow("cannot be published");
});
