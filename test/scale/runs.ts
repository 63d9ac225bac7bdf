import { setTimeout as sleep } from "node:timers/promises";
import { BROKEN, breakages } from "../harness/played-cluster/breakages.ts";
import type { ControlPlane } from "../harness/played-cluster/control-plane.ts";
import { CROWD_MEBIBYTES, Crowd } from "../harness/played-cluster/crowd.ts";
import { PlayedCluster } from "../harness/played-cluster/played-cluster.ts";
import { applyTopics, timeTopic } from "../harness/played-cluster/topic-resources.ts";
import {
  changeIsrs,
  loseBroker,
  loseMetadata,
  loseOperator,
  restartBrokers,
} from "../harness/played-cluster/trials.ts";
import { writtenBytes } from "./written-bytes.ts";

export interface Figure {
  readonly figure: string;
  readonly unit: string;
  readonly values: readonly number[];
  /** The most that it should be. */
  readonly limit?: number;
}

export interface Run {
  readonly brokers: number;
  readonly topics: number;
  readonly partitionsEach: number;
  readonly config?: Readonly<Record<string, string>>;
  /** The topics are made from Topic resources, and not by a Kafka client. */
  readonly hasResources?: boolean;
  /** The operators' memory limit; 500 when absent. */
  readonly mebibytes?: number;
  measure(plane: ControlPlane, cluster: PlayedCluster): AsyncIterable<Figure>;
}

const MIB = 2 ** 20;
/** By then V8 has given back what the start has left. */
const IDLE_MS = 60_000;

const sizeOf = (cluster: PlayedCluster): string =>
  `${cluster.brokers.length} brokers, ${cluster.partitions().length.toLocaleString("en-US")} partitions`;

async function* idle(plane: ControlPlane): AsyncIterable<Figure> {
  await sleep(IDLE_MS);
  const values = [(await plane.active()).residentBytes / MIB];
  yield { figure: "operator memory, idle with one small Cluster", unit: "MiB", values, limit: 80 };
}

async function* writes(
  plane: ControlPlane,
  cluster: PlayedCluster,
  { changes, restarts }: { changes: number; restarts: number },
): AsyncIterable<Figure> {
  const { namespace } = cluster.shape;
  const written = `${sizeOf(cluster)}: metadata written for`;
  const changeBytes = (await writtenBytes(plane, namespace, () => changeIsrs(cluster, changes))) / changes;
  yield { figure: `${written} one ISR change`, unit: "kB", values: [changeBytes / 1e3], limit: 20 };
  const restartBytes = await writtenBytes(plane, namespace, () => restartBrokers(cluster, restarts));
  yield {
    figure: `${written} ${restarts} broker restarts`,
    unit: "MB",
    values: [restartBytes / 1e6],
    limit: 10 * restarts,
  };
}

async function* losses(cluster: PlayedCluster, limit: number): AsyncIterable<Figure> {
  const values: number[] = [];
  for (const id of [1, 2, 3]) values.push(await loseBroker(cluster, id));
  yield { figure: `${sizeOf(cluster)}: failover time after a broker dies`, unit: "ms", values, limit };
}

async function* recovery(plane: ControlPlane, cluster: PlayedCluster): AsyncIterable<Figure> {
  const what = `${sizeOf(cluster)}: recovery of lost metadata`;
  yield {
    figure: `${what}, until all partitions have leaders`,
    unit: "ms",
    values: [await loseMetadata(plane, cluster)],
  };
  const values = [(await plane.active()).peakBytes / MIB];
  yield { figure: `${what}, peak operator memory`, unit: "MiB", values, limit: 500 };
}

async function* takeover(plane: ControlPlane, cluster: PlayedCluster): AsyncIterable<Figure> {
  const size = sizeOf(cluster);
  const { peakBytes } = await plane.active();
  const { leaseMs, electionMs, sentBytes, usedMs } = await loseOperator(plane, cluster, 4);
  yield { figure: `${size}: operator crash until the standby holds the Lease`, unit: "ms", values: [leaseMs] };
  yield { figure: `${size}: Lease takeover until the first election`, unit: "ms", values: [electionMs], limit: 5000 };
  yield { figure: `${size}: operator CPU time during a takeover`, unit: "ms", values: [usedMs] };
  yield { figure: `${size}: data sent to all brokers during a takeover`, unit: "MB", values: [sentBytes / 1e6] };
  const values = [Math.max(peakBytes, (await plane.active()).peakBytes) / MIB];
  yield { figure: `${size}: peak operator memory`, unit: "MiB", values, limit: 500 };
  yield { figure: `${size}: live brokers wrongly fenced`, unit: "", values: [cluster.wronglyLost.size], limit: 0 };
}

async function* withTopics(plane: ControlPlane, cluster: PlayedCluster): AsyncIterable<Figure> {
  const size = `${cluster.image.topics().length.toLocaleString("en-US")} Topic resources`;
  for (const trial of [losses(cluster, 3000), takeover(plane, cluster)]) {
    for await (const one of trial) yield { ...one, figure: `${size}, ${one.figure}` };
  }
  // The first one waits until the new operator has listed all the others.
  await timeTopic(plane, cluster.shape, "first");
  const values = [await timeTopic(plane, cluster.shape, "second")];
  yield { figure: `${size}: time until a new Topic is Ready`, unit: "ms", values };
  const memory = plane.operators.map(({ residentBytes }) => residentBytes / MIB);
  yield { figure: `${size}: memory of the active and the standby operator`, unit: "MiB", values: memory, limit: 500 };
}

/** `first` is one of the hundred, and so is the Cluster that is broken. */
async function* hundredClusters(plane: ControlPlane, first: PlayedCluster): AsyncIterable<Figure> {
  const { namespace } = first.shape;
  const broken = await PlayedCluster.start(plane, { namespace, ...BROKEN });
  const crowd = new Crowd(plane);
  try {
    yield* losses(first, 1000);
    await crowd.start(98, { namespace });
    yield {
      figure: "100 Clusters: operator memory",
      unit: "MiB",
      values: [(await plane.active()).residentBytes / MIB],
    };
    for (const [state, breakage] of Object.entries(breakages)) {
      const figures: Figure[] = [];
      const note = (what: string, values: number[]) =>
        figures.push({ figure: `100 Clusters, ${state}: ${what}`, unit: "ms", values });
      await breakage(plane, broken, async () => {
        note("failover time after a broker dies", await crowd.failOver(15));
        note("time until a new Topic is Ready", await crowd.addTopics(5));
      });
      yield* figures;
    }
    await crowd.check({ controllers: 1 });
    const values = [await crowd.loseOperator(plane)];
    yield { figure: "100 Clusters: Lease takeover until all brokers have registered", unit: "ms", values };
  } finally {
    await Promise.all([crowd.stop(), broken.stop()]);
  }
}

export const runs: Readonly<Record<string, Run>> = {
  idle: { brokers: 3, topics: 1, partitionsEach: 24, measure: idle },
  medium: {
    brokers: 10,
    topics: 1000,
    partitionsEach: 10,
    async *measure(plane, cluster) {
      yield* writes(plane, cluster, { changes: 200, restarts: 30 });
      yield* losses(cluster, 1000);
    },
  },
  large: {
    brokers: 100,
    topics: 10_000,
    partitionsEach: 10,
    async *measure(plane, cluster) {
      yield* losses(cluster, 3000);
      yield* writes(plane, cluster, { changes: 100, restarts: 10 });
      yield* takeover(plane, cluster);
    },
  },
  topics: { brokers: 100, topics: 10_000, partitionsEach: 10, hasResources: true, measure: withTopics },
  clusters: { brokers: 5, topics: 1, partitionsEach: 10, mebibytes: CROWD_MEBIBYTES, measure: hundredClusters },
  recovery: { brokers: 100, topics: 10_000, partitionsEach: 10, measure: recovery },
};

/**
 * Every trial in a few seconds, with partitions enough for a thread of its own. Its sessions outlast the pauses of a
 * loaded machine.
 */
export const smallRun: Run = {
  brokers: 10,
  topics: 60,
  partitionsEach: 40,
  hasResources: true,
  config: { "broker.session.timeout.ms": "30000" },
  async *measure(plane, cluster) {
    yield* writes(plane, cluster, { changes: 10, restarts: 2 });
    yield* losses(cluster, 1000);
    yield* takeover(plane, cluster);
  },
};

/** Makes the run's cluster, measures, and checks that the cluster is whole afterwards. */
export async function perform(plane: ControlPlane, run: Run, onFigure: (figure: Figure) => void): Promise<void> {
  const cluster = await PlayedCluster.start(plane, { ...run, namespace: "default", name: "played" });
  try {
    await (run.hasResources === true ? applyTopics(plane, cluster, run) : cluster.createTopics(run));
    for await (const figure of run.measure(plane, cluster)) onFigure(figure);
    await cluster.check();
  } finally {
    await cluster.stop();
  }
}
