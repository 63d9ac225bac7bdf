import { partitionIndex, topicId } from "#base/ids.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { planBalance } from "#planner/balance.ts";
import type { ClusterModel, Plan, PlannerPartition, Planning } from "#planner/model.ts";
import { planDrain, planHealing } from "#planner/replacement.ts";
import { brokersOf } from "#planner/testing/clusters.ts";
import { type ModelOptions, modelOf } from "../../controller/machine/planner-model.ts";
import { type State, stateOf, storedOf } from "../../controller/machine/state.ts";
import { Scenario } from "../../controller/machine/testing/scenario.ts";
import { zipfPartitions } from "./zipf-cluster.ts";

const BROKERS = 100;
const PARTITIONS = 100_000;

/** A controller's state in which ten brokers are new. */
function clusterOf(topicCount: number): { state: State; loads: ModelOptions } {
  const scenario = new Scenario();
  const brokers = brokersOf(BROKERS, (id) => ({ rack: `rack-${id % 3}` }));
  for (const { id, rack } of brokers) scenario.run(`register ${id} rack=${rack}`);
  scenario.run("create template rf=3 partitions=1");
  const stored = storedOf(scenario.state);
  const partitionCount = PARTITIONS / topicCount;
  const placed = zipfPartitions(seededRandom(1), brokers.slice(0, -10), new Array(topicCount).fill(partitionCount));
  const byId = Map.groupBy(placed, ({ topic }) => topicId(`1${topic.slice(1).padStart(31, "0")}`));
  const topics = [...byId].map(([id, [first]]) => ({
    ...stored.topics[0]!,
    topicId: id,
    name: first!.topic,
    partitionCount,
  }));
  const partitions = [...byId].flatMap(([id, topic]) =>
    topic.map(({ replicas }, index) => ({
      ...stored.partitions[0]!,
      topicId: id,
      partition: partitionIndex(index),
      replicas,
      isr: replicas,
      leader: replicas[0]!,
    })),
  );
  return {
    state: stateOf({ ...stored, topics, partitions }, scenario.state.version, {}),
    loads: { partitionLoad: (row) => byId.get(row.topicId)![row.partition]!.load },
  };
}

function* heal({ brokers: [failed, ...others], partitions }: ClusterModel): Planning<Plan> {
  const isDue = ({ replicas }: PlannerPartition): boolean => replicas.includes(failed!.id);
  const due = partitions.filter(isDue).map((partition) => ({ partition, replicas: [failed!.id] }));
  return yield* planHealing({ brokers: [{ ...failed!, state: "unavailable" }, ...others], partitions }, due);
}

const drain = (model: ClusterModel): Planning<Plan> => planDrain({ ...model, brokers: model.brokers.slice(10) });

/** The thread's CPU time, which includes garbage collection pauses but not other processes. */
function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

function measure(state: State, options: ModelOptions, plan: (model: ClusterModel) => Planning<Plan>): string {
  const steps = (function* (): Planning<Plan> {
    return yield* plan(yield* modelOf(state, options));
  })();
  const startMs = threadMs();
  for (let longestMs = 0, lastMs = startMs; ;) {
    const step = steps.next();
    const nowMs = threadMs();
    longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
    if (step.done !== true) continue;
    const seconds = ((nowMs - startMs) / 1000).toFixed(2);
    return `${seconds} s, longest step ${longestMs.toFixed(0)} ms, ${step.value.moves.length} moves`;
  }
}

export function* speedFigures(): Generator<[string, string]> {
  for (const topics of [10, 1000, 10_000]) {
    const { state, loads } = clusterOf(topics);
    const name = `100 brokers, 100,000 partitions in ${topics.toLocaleString("en-US")} topics`;
    yield [`${name}: add 10 brokers, by counts`, measure(state, {}, planBalance)];
    yield [`${name}: add 10 brokers, by load`, measure(state, loads, planBalance)];
    yield [`${name}: drain 10 brokers`, measure(state, loads, drain)];
    yield [`${name}: heal 1 broker`, measure(state, loads, heal)];
  }
}
