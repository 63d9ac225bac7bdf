import { describe, expect, test } from "@jest/globals";
import { sampleCount } from "../testing/sample.ts";
import type { BrokerId } from "../base/ids.ts";
import { below, type Random } from "../base/random.ts";
import { seededRandom } from "../base/testing/seeded-random.ts";
import { runAtOnce } from "../base/time-slices.ts";
import { planBalance } from "./balance.ts";
import type { ClusterModel, Plan, PlannerBroker } from "./model.ts";
import { placePartitions } from "./placement.ts";
import { planDrain, planHealing } from "./replacement.ts";
import { planReplicationFactor } from "./replication-factor.ts";
import {
  applied,
  brokersOf,
  LEADERS,
  loadOf,
  REPLICAS,
  rangeOf,
  SIZE,
  sumsOf,
  topicModelOf,
  topicOf,
  totalsOf,
} from "./testing/clusters.ts";

const SEEDS = Number(process.env["PLANNER_SEEDS"] ?? sampleCount(25));
const FIRST_SEED = Number(process.env["SEED"] ?? 1);

type Feature = "domains" | "loads" | "limits" | "outages";

function randomCluster(random: Random, features: readonly Feature[]): ClusterModel {
  const has = (feature: Feature, chance: number): boolean => features.includes(feature) && random.next() < chance;
  const count = 4 + below(random, 7);
  const [racks, nodes] = [below(random, 4), 1 + below(random, 2 * count)];
  const hasLoads = has("loads", 0.7);
  const partitions = Array.from({ length: 1 + below(random, 6) }, (_, topic) => {
    const [length, used] = [1 + below(random, 3), count - below(random, 2)];
    const assignments = Array.from({ length: 1 + below(random, 16) }, () => {
      const free = Array.from({ length: used }, (_, id) => id);
      return Array.from({ length }, () => free.splice(below(random, free.length), 1)[0]!);
    });
    const scale = 1e5 * 3 ** below(random, 4);
    return topicOf(`t${topic}`, assignments, () =>
      hasLoads ? loadOf(below(random, 1000 * scale), below(random, scale)) : undefined,
    );
  })
    .flat()
    .map((one) => ({ ...one, isImmovable: has("outages", 0.1) }));
  const sizes = sumsOf(partitions, SIZE);
  const brokers = brokersOf(count, (id): Partial<PlannerBroker> => {
    const node = below(random, nodes);
    const usedBytes = 1e8 + (sizes.get(id as BrokerId) ?? 0);
    return {
      ...(has("domains", 1) ? { node: `n${node}`, rack: racks === 0 ? null : `r${node % racks}` } : {}),
      state: has("outages", 0.1) ? "unavailable" : has("outages", 0.1) ? "draining" : "available",
      replicasMax: has("limits", 0.3) ? below(random, 30) : undefined,
      disk: has("limits", 0.5) ? { usedBytes, totalBytes: usedBytes * (1 + random.next()) } : null,
    };
  });
  return { brokers, partitions };
}

function property(
  name: string,
  features: readonly Feature[],
  check: (model: ClusterModel, random: Random) => void,
): void {
  test(name, () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      const random = seededRandom(seed);
      try {
        check(randomCluster(random, features), random);
      } catch (cause) {
        throw new Error(`seed ${seed}: ${String(cause)}`, { cause });
      }
    }
  });
}

const EVERYTHING: readonly Feature[] = ["domains", "loads", "limits", "outages"];
const DOMAINS = ["rack", "node"] as const;

const balanced = (model: ClusterModel): ClusterModel => applied(model, runAtOnce(planBalance(model)));
const spreadOf = ({ brokers }: ClusterModel, ids: readonly BrokerId[], domain: "rack" | "node"): number =>
  new Set(ids.map((id) => brokers[id]![domain] ?? id)).size;
const copiesOf = ({ moves }: Plan): BrokerId[] =>
  moves.flatMap(({ partition, target }) => target.filter((id) => !partition.replicas.includes(id)));

function expectWidestSpread(model: ClusterModel, assignments: readonly (readonly BrokerId[])[]): void {
  for (const domain of DOMAINS) {
    const all = spreadOf(
      model,
      model.brokers.map(({ id }) => id),
      domain,
    );
    expect(assignments.filter((ids) => spreadOf(model, ids, domain) < Math.min(all, ids.length))).toEqual([]);
  }
}

function expectEvenTopics({ brokers, partitions: all }: ClusterModel): void {
  for (const partitions of Map.groupBy(all, ({ topic }) => topic).values()) {
    expect(rangeOf(totalsOf({ brokers, partitions }, REPLICAS))).toBeLessThanOrEqual(1);
    expect(rangeOf(totalsOf({ brokers, partitions }, LEADERS))).toBeLessThanOrEqual(1);
  }
}

/** The disk limit must hold even if every copy completes before any removal. */
function expectWithinLimits(model: ClusterModel, plan: Plan): void {
  expect(plan.moves.filter(({ partition, target }) => new Set(target).size !== partition.replicas.length)).toEqual([]);
  const replicas = sumsOf(applied(model, plan).partitions, REPLICAS);
  for (const id of new Set(copiesOf(plan))) {
    const { state, disk, replicasMax = Infinity } = model.brokers[id]!;
    expect(state).toBe("available");
    expect(replicas.get(id)).toBeLessThanOrEqual(replicasMax);
    const incoming = plan.moves.filter(
      ({ partition, target }) => target.includes(id) && !partition.replicas.includes(id),
    );
    const bytes = incoming.reduce((sum, { partition }) => sum + SIZE(partition), 0);
    if (disk && bytes > 0) expect(disk.usedBytes + bytes).toBeLessThanOrEqual(0.9 * disk.totalBytes);
  }
}

const sumOf = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** What any plan with even topics and totals copies: a broker can keep only its rounded-up share of each topic. */
function copiesMin({ brokers, partitions: all }: ClusterModel): number {
  const topics = [...Map.groupBy(all, ({ topic }) => topic).values()].map((partitions) =>
    totalsOf({ brokers, partitions }, REPLICAS),
  );
  const kept = brokers.map(({ id }) =>
    sumOf(topics.map((counts) => Math.min(counts[id]!, Math.ceil(sumOf(counts) / brokers.length)))),
  );
  const total = sumOf(topics.flat());
  const share = Math.floor(total / brokers.length);
  const aboveShare = Math.min(total % brokers.length, kept.filter((count) => count > share).length);
  return total - sumOf(kept.map((count) => Math.min(count, share))) - aboveShare;
}

/**
 * False only if no placement of the added partitions leaves both leaders and replicas within 1 of even. For example,
 * after [0, 3], [1, 3] and [2, 0], broker 3 must lead the fourth partition, and then has three of eight replicas. It
 * tries every set of brokers that could lead one partition more than the others.
 */
function mayBeEven(older: ClusterModel, partitionCount: number, factor: number): boolean {
  const [leaders, replicas] = [totalsOf(older, LEADERS), totalsOf(older, REPLICAS)];
  const share = Math.floor((partitionCount * factor) / leaders.length);
  for (let set = 0; set < 2 ** leaders.length; set++) {
    const added = leaders.map((count, id) => Math.floor(partitionCount / leaders.length) + ((set >> id) & 1) - count);
    if (Math.min(...added) < 0 || sumOf(added) + sumOf(leaders) !== partitionCount) continue;
    const least = replicas.map((count, id) => Math.max(share, count + added[id]!));
    if (Math.max(...least) <= share + 1 && sumOf(least) <= partitionCount * factor) return true;
  }
  return false;
}

describe("balancing", () => {
  property("spreads every partition over as many racks and nodes as possible", ["domains", "loads"], (model) => {
    expectWidestSpread(
      model,
      balanced(model).partitions.map(({ replicas }) => replicas),
    );
  });

  property("respects limits, spread, immovable partitions and unavailable brokers", EVERYTHING, (model) => {
    const plan = runAtOnce(planBalance(model));
    expectWithinLimits(model, plan);
    const wrong = plan.moves.filter(
      ({ partition: { replicas, isImmovable }, target, cause }) =>
        isImmovable === true ||
        replicas.some((id) => model.brokers[id]!.state === "unavailable" && !target.includes(id)) ||
        (cause !== "drain" && DOMAINS.some((one) => spreadOf(model, target, one) < spreadOf(model, replicas, one))),
    );
    expect(wrong).toEqual([]);
  });

  property("spreads each topic's replicas and leaders within 1 of even", ["loads"], (model) => {
    expectEvenTopics(balanced(model));
  });

  property("evens out the totals, and copies only a new broker's share", [], (model) => {
    const grown = { ...balanced(model), brokers: brokersOf(model.brokers.length + 1) };
    const plan = runAtOnce(planBalance(grown));
    const totals = totalsOf(applied(grown, plan), REPLICAS);
    expect(rangeOf(totals)).toBeLessThanOrEqual(1);
    expect(rangeOf(totalsOf(applied(grown, plan), LEADERS))).toBeLessThanOrEqual(2);
    expect(copiesOf(plan).length).toBeLessThanOrEqual(Math.max(totals.at(-1)! + 1, copiesMin(grown)));
  });

  property("moves nothing when it plans again", EVERYTHING, ({ brokers, partitions }) => {
    const model = { partitions, brokers: brokers.map((broker) => ({ ...broker, disk: null })) };
    expect(runAtOnce(planBalance(balanced(model))).moves).toEqual([]);
  });

  property("plans again only to use disk space that the previous plan has freed", EVERYTHING, (model) => {
    const first = runAtOnce(planBalance(model));
    const second = runAtOnce(planBalance(applied(model, first)));
    const freed = first.moves.flatMap(({ partition, target }) =>
      partition.replicas.filter((id) => !target.includes(id)),
    );
    if (!freed.some((id) => model.brokers[id]!.disk)) expect(second.moves).toEqual([]);
    let settled = applied(model, first);
    for (let plans = 0; plans < 4; plans++) settled = balanced(settled);
    expect(runAtOnce(planBalance(settled)).moves).toEqual([]);
  });

  property("of leaders copies nothing", EVERYTHING, (model) => {
    expect(copiesOf(runAtOnce(planBalance(model, { scope: "leaders" })))).toEqual([]);
  });
});

describe("replacing replicas", () => {
  property("a drain moves only replicas of draining brokers, and reports those that stay", EVERYTHING, (model) => {
    const plan = runAtOnce(planDrain(model));
    expectWithinLimits(model, plan);
    const isDraining = (id: BrokerId): boolean => model.brokers[id]!.state === "draining";
    for (const { partition, target } of plan.moves)
      expect(partition.replicas.filter((id) => !isDraining(id) && !target.includes(id))).toEqual([]);
    expect(applied(model, plan).partitions.filter(({ replicas }) => replicas.some(isDraining))).toHaveLength(
      plan.blocked.length,
    );
  });

  property("healing replaces only due replicas, and never uses fewer nodes", EVERYTHING, (model) => {
    const { id: failed } = model.brokers[0]!;
    const due = model.partitions.filter(({ replicas }) => replicas.includes(failed));
    const plan = runAtOnce(
      planHealing(
        model,
        due.map((partition) => ({ partition, replicas: [failed] })),
      ),
    );
    expectWithinLimits(model, plan);
    expect(plan.moves.length + plan.blocked.length).toBe(due.length);
    for (const { partition, target } of plan.moves) {
      expect(partition.replicas.filter((id) => !target.includes(id))).toEqual([failed]);
      expect(spreadOf(model, target, "node")).toBeGreaterThanOrEqual(spreadOf(model, partition.replicas, "node"));
    }
  });

  property("a new replication factor keeps the leader and the widest spread", ["domains"], (model, random) => {
    const topic = topicModelOf(balanced(model), "t0");
    const factor = 1 + below(random, 4);
    const plan = planReplicationFactor(topic, factor, ({ replicas }) => ({ leader: replicas[0]!, isr: replicas }));
    const after = applied(topic, plan).partitions.map(({ replicas }) => replicas);
    expect(after.map((ids) => [ids[0], new Set(ids).size])).toEqual(
      topic.partitions.map(({ replicas }) => [replicas[0], factor]),
    );
    expect(copiesOf(plan)).toHaveLength(after.length * Math.max(0, factor - topic.partitions[0]!.replicas.length));
    expectWidestSpread(model, after);
  });
});

describe("new partitions", () => {
  const placed = (model: ClusterModel, random: Random, replicationFactor: number): BrokerId[][] =>
    placePartitions(topicModelOf(model, "new"), {
      partitionCount: 1 + below(random, 60),
      replicationFactor,
      start: below(random, 100),
    });

  property("are on as many racks and nodes as possible", ["domains"], (model, random) => {
    expectWidestSpread(model, placed(model, random, 1 + below(random, 4)));
  });

  property("are within 1 of even, also together with the topic's older partitions", [], (model, random) => {
    const factor = 1 + below(random, 4);
    const first = topicOf("new", placed(model, random, factor));
    expectEvenTopics({ ...model, partitions: first });
    const second = topicOf("new", placed({ ...model, partitions: [...model.partitions, ...first] }, random, factor));
    const grown = { ...model, partitions: [...first, ...second] };
    expect(rangeOf(totalsOf(grown, LEADERS))).toBeLessThanOrEqual(1);
    // A broker that lacks a leader gets that replica even if it already has its share, but gets no follower then.
    const replicas = totalsOf(grown, REPLICAS);
    const optimum = mayBeEven({ ...model, partitions: first }, grown.partitions.length, factor) ? 1 : 2;
    expect(rangeOf(replicas)).toBeLessThanOrEqual(optimum);
    const followers = second.flatMap((one) => one.replicas.slice(1));
    expect(followers.filter((id) => replicas[id]! > Math.min(...replicas) + 1)).toEqual([]);
  });
});
