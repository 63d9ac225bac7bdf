import { expect, test } from "@jest/globals";
import { Registry } from "prom-client";
import { Metrics } from "../base/metrics.ts";
import { registerMetrics, scrape } from "./metrics-registry.ts";

function registryOf(metrics: Metrics): Registry {
  const registry = new Registry();
  registerMetrics(registry, metrics);
  return registry;
}

function registryOfPartitions(): Registry {
  const metrics = new Metrics();
  metrics.partitionGauge("many", "Many.", function* () {
    for (let value = 0; value < 10_000; value++) yield { labels: { topic: "a.B_c-1", partition: `${value}` }, value };
  });
  return registryOf(metrics);
}

test("counters, histograms and gauges are told in the Prometheus text format", async () => {
  const metrics = new Metrics();
  metrics.counter("bytes_total", "Bytes.", { direction: "in" }).add(5);
  metrics.counter("bytes_total", "Bytes.", { direction: 'o"ut' }).add(7);
  const latency = metrics.histogram("latency_seconds", { help: "Latency.", bounds: [0.1, 1] });
  for (const value of [0.05, 0.1, 0.5, 3]) latency.observe(value);
  metrics.gauge("leaders", "Led.", () => [{ labels: {}, value: 3 }]);
  expect(
    (await Array.fromAsync(scrape(registryOf(metrics))))
      .join("")
      .split("\n")
      .filter((line) => line !== ""),
  ).toEqual([
    "# HELP bytes_total Bytes.",
    "# TYPE bytes_total counter",
    'bytes_total{direction="in"} 5',
    'bytes_total{direction="o\\"ut"} 7',
    "# HELP latency_seconds Latency.",
    "# TYPE latency_seconds histogram",
    'latency_seconds_bucket{le="0.1"} 2',
    'latency_seconds_bucket{le="1"} 3',
    'latency_seconds_bucket{le="+Inf"} 4',
    "latency_seconds_sum 3.65",
    "latency_seconds_count 4",
    "# HELP leaders Led.",
    "# TYPE leaders gauge",
    "leaders 3",
  ]);
});

test("per-partition series come in pieces of whole lines, with the text that prom-client would write", async () => {
  const registry = registryOfPartitions();
  const pieces = await Array.fromAsync(scrape(registry));
  expect(pieces.length).toBeGreaterThan(3);
  for (const piece of pieces) expect(piece.endsWith("\n")).toBe(true);
  expect(pieces.join("").split("\n").length).toBe(2 + 10_000 + 1);
  expect(pieces.join("")).toBe(await registry.metrics());
});

test("the event loop runs between two pieces", async () => {
  const pieces = scrape(registryOfPartitions());
  await pieces.next();
  let hasRun = false;
  setImmediate(() => (hasRun = true));
  await pieces.next();
  expect(hasRun).toBe(true);
});

test("registering again adds the new families, and every scrape reads the current values", async () => {
  const metrics = new Metrics();
  const early = metrics.counter("early_total", "Early.");
  const registry = registryOf(metrics);
  expect(await registry.metrics()).toContain("early_total 0");
  early.add(2);
  metrics.counter("late_total", "Late.");
  registerMetrics(registry, metrics);
  expect((await registry.metrics()).match(/^\w.*/gm)).toEqual(["early_total 2", "late_total 0"]);
});
