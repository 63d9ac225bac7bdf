import { setImmediate } from "node:timers/promises";
import type { Metric, Registry } from "prom-client";
import { type Labels, MetricFamily, type Metrics } from "../base/metrics.ts";

/** Size of a piece. Between two pieces the event loop serves clients. */
const PIECE_CHARACTERS = 64 * 1024;

/** Adds the families that the registry does not have yet. @throws Error if another metric has a family's name */
export function registerMetrics(registry: Registry, metrics: Metrics): void {
  // The registry uses only `name` and `get()`, but its types accept only its own classes.
  for (const family of metrics.read()) registry.registerMetric(family as unknown as Metric);
}

/** The registry in the Prometheus text format, in pieces: `registry.metrics()` would block the event loop (ADR 68). */
export async function* scrape(registry: Registry): AsyncGenerator<string> {
  let piece = "";
  for (const metric of registry.getMetricsAsArray() as { name: string }[]) {
    const texts =
      metric instanceof MetricFamily && metric.isPerPartition
        ? linesOf(metric)
        : [await registry.getSingleMetricAsString(metric.name)];
    for (const text of texts) {
      piece += `${text}\n`;
      if (piece.length < PIECE_CHARACTERS) continue;
      yield piece;
      piece = "";
      await setImmediate();
    }
  }
  if (piece !== "") yield piece;
}

/** prom-client formats a family only as a whole, and needs more CPU time for each series: bench/micro/scrape.ts. */
function* linesOf({ name, help, type, samples }: MetricFamily): Generator<string> {
  yield `# HELP ${name} ${help}\n# TYPE ${name} ${type}`;
  for (const { labels, value } of samples) yield `${name}${labelsText(labels)} ${value}`;
}

/** Kafka allows no character in a topic name that a label would have to escape. */
const labelsText = ({ topic, partition }: Labels): string => `{topic="${topic}",partition="${partition}"}`;
