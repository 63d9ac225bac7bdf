import { below } from "#base/random.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { runAtOnce } from "#base/time-slices.ts";
import { planBalance } from "#planner/balance.ts";
import type { ClusterModel } from "#planner/model.ts";
import { planDrain } from "#planner/replacement.ts";
import { applied, brokersOf, SIZE, TRAFFIC, totalsOf } from "#planner/testing/clusters.ts";
import { zipfPartitions } from "./zipf-cluster.ts";

const CLUSTERS = 50;
const TOPICS = 20;
const PARTITION_COUNTS = [1, 3, 6, 12, 24];

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** The highest total, relative to what no placement at all can beat: the mean, or the largest leader. */
function overAnyPlacement(model: ClusterModel, value: typeof TRAFFIC): number {
  const totals = totalsOf(model, value);
  return Math.max(...totals) / Math.max(sum(totals) / totals.length, ...model.partitions.map((one) => value(one, 0)));
}

/**
 * The highest total, relative to what no placement with evenly spread topics can beat: the mean, or a topic's largest
 * leader together with the smallest replicas and leaders that every broker must have of each topic.
 */
function overEvenTopics(model: ClusterModel, value: typeof TRAFFIC): number {
  const totals = totalsOf(model, value);
  const smallest = (values: number[], count: number): number =>
    sum(values.sort((a, b) => a - b).slice(0, Math.max(0, count)));
  const topics = [...Map.groupBy(model.partitions, ({ topic }) => topic).values()].map((partitions) => {
    const share = (less: number): number =>
      smallest(
        partitions.map((one) => value(one, 1)),
        Math.floor((3 * partitions.length) / totals.length) - less,
      ) +
      smallest(
        partitions.map((one) => value(one, 0) - value(one, 1)),
        Math.floor(partitions.length / totals.length) - less,
      );
    return { least: share(0), extra: Math.max(...partitions.map((one) => value(one, 0))) + share(1) - share(0) };
  });
  const unavoidable = sum(topics.map(({ least }) => least)) + Math.max(...topics.map(({ extra }) => extra));
  return Math.max(...totals) / Math.max(sum(totals) / totals.length, unavoidable);
}

/** What any plan must copy to bring every broker's bytes into the range that this plan reaches. */
function copyBytesMin(before: ClusterModel, after: ClusterModel): number {
  const [was, is] = [totalsOf(before, SIZE), totalsOf(after, SIZE)];
  const outgoing = sum(is) - sum(was) + sum(was.map((bytes) => Math.max(0, bytes - Math.max(...is))));
  return Math.max(outgoing, sum(was.map((bytes) => Math.max(0, Math.min(...is) - bytes))));
}

export function* scalingFigures(): Generator<[string, string]> {
  const samples = new Map<string, number[]>();
  for (let seed = 1; seed <= CLUSTERS; seed++) {
    const random = seededRandom(seed);
    const counts = Array.from({ length: TOPICS }, () => PARTITION_COUNTS[below(random, PARTITION_COUNTS.length)]!);
    let model: ClusterModel = { brokers: brokersOf(3), partitions: zipfPartitions(random, brokersOf(3), counts) };
    for (const count of [4, 6, 3]) {
      const previous = model.brokers.length;
      const before = { ...model, brokers: brokersOf(count) };
      const plan = runAtOnce(count < previous ? planDrain(before) : planBalance(before));
      model = applied(before, plan);
      const figures = {
        "bytes on the fullest broker, relative to a lower bound for any placement": overAnyPlacement(model, SIZE),
        "bytes on the fullest broker, relative to a lower bound for even topics": overEvenTopics(model, SIZE),
        "traffic of the busiest broker, relative to a lower bound for any placement": overAnyPlacement(model, TRAFFIC),
        "traffic of the busiest broker, relative to a lower bound for even topics": overEvenTopics(model, TRAFFIC),
        "bytes moved, relative to a lower bound":
          sum(plan.moves.map(({ copyBytes }) => copyBytes!)) / copyBytesMin(before, model),
      };
      for (const [figure, value] of Object.entries(figures)) {
        const name = `${previous} → ${count} brokers: ${figure}`;
        samples.set(name, [...(samples.get(name) ?? []), value]);
      }
    }
  }
  for (const [name, values] of samples) {
    const sorted = values.sort((a, b) => a - b).map((value) => value.toFixed(2));
    yield [name, `${sorted[CLUSTERS / 2]} × (p90 ${sorted[0.9 * CLUSTERS - 1]}, worst ${sorted.at(-1)})`];
  }
}
