/* Starts and warms up the clusters, and measures the rounds that a result lacks. */
import path from "node:path";
import { UNSYNCED } from "#contract/sync-default.ts";
import { say } from "../figures/context.ts";
import { promptDeletion } from "../figures/topics.ts";
import { alternate, untilUndisturbed } from "../measurement/rounds.ts";
import type { StartOptions, System } from "../../test/harness/systems/system.ts";
import type { BrokerVolumes } from "../slow-disk/broker-volumes.ts";
import type { SlowVolume } from "../slow-disk/slow-volume.ts";
import { Cluster, type Workload } from "./cluster.ts";
import { chooseCpus, pin } from "./cpus.ts";
import { PARTITIONS } from "./driver.ts";
import type { Options } from "./options.ts";
import { hasFullWarmUp, isDisturbed, missingStep, warmUpMsOf } from "./plan.ts";
import {
  describeSize,
  METHOD,
  type Product,
  productOf,
  type Result,
  type Round,
  roundsOf,
  type SystemName,
  variantOf,
} from "./result.ts";
import { describeRound, type Machine, measureRound } from "./round.ts";
import type { Step } from "./search.ts";
import { warmUp } from "./warm-up.ts";

const START: StartOptions = {
  isPackaged: true,
  hasTls: true,
  hasScram: true,
  restartsBrokers: false,
  // The JVM sizes its garbage collector at startup, before it is pinned.
  javaOptions: ["-XX:ActiveProcessorCount=1"],
  // Otherwise the first cluster would compile its code, and the later ones would load it from the cache.
  env: { NODE_DISABLE_COMPILE_CACHE: "1" },
  config: {
    // The systems have different defaults, and share a cluster between their variants. A synced topic has a setting.
    ...UNSYNCED,
    ...promptDeletion,
    "log.retention.check.interval.ms": "10000",
    "group.initial.rebalance.delay.ms": "0",
  },
};
/** Near the highest rate, queues take longer to reach their steady length. */
const LEAD_IN_MS = { overload: 2000, search: 3000, confirmation: 3000, latency: 3000 } as const;
const OVERLOAD_BACKLOG_RECORDS = 40_000;
/** After a change of workload, the brokers still delete the old topic and write the new topic's checkpoints. */
const SETTLING_MS = 10_000;
/** Of one window. Limited volumes are in memory. */
const VOLUME_RECORDS_MAX = 1_500_000;

export interface Run {
  readonly options: Options;
  readonly systems: ReadonlyMap<Product, System>;
  readonly directory: string;
  readonly volumes: BrokerVolumes | undefined;
  readonly result: Result;
  save(): void;
}

type Target = Pick<Cluster, "system" | "brokers">;

/** On the machine's disk, the variants of a product share one cluster and its warm-up. */
const hostOf = (system: SystemName, { limits }: Options): SystemName =>
  limits === undefined ? productOf(system) : system;

/** The workloads whose rounds alternate, in the order of their measurement. Each has another cluster. */
function comparisonsOf({ clients, systems, limits }: Options): Workload[][] {
  const sets = limits === undefined ? [...Map.groupBy(systems, variantOf).values()] : [systems];
  return clients.flatMap((client) => sets.map((set) => set.map((system) => ({ system, client }))));
}

const stepOf = ({ result, options }: Run, { brokers }: Target, workload: Workload): Step | undefined =>
  missingStep(roundsOf(result, { ...workload, brokers }), options);

const isMissing = (run: Run, target: Target, workload: Workload): boolean =>
  hostOf(workload.system, run.options) === target.system && stepOf(run, target, workload) !== undefined;

const missingWorkloads = (run: Run, target: Target): Workload[] =>
  comparisonsOf(run.options)
    .flat()
    .filter((workload) => isMissing(run, target, workload));

function windowMsOf({ purpose, rate }: Step, { seconds, overload, limits }: Options): number {
  const windowMs = seconds * (purpose === "overload" && !overload ? 500 : 1000);
  if (limits === undefined) return purpose === "confirmation" ? METHOD.confirmationFactor * windowMs : windowMs;
  // The rate that an overloaded system delivers is not known beforehand.
  return Math.min(windowMs, 1000 * (purpose === "overload" ? METHOD.seconds : Math.ceil(VOLUME_RECORDS_MAX / rate)));
}

interface Contestant {
  readonly cluster: Cluster;
  readonly workload: Workload;
}

async function measureStep(run: Run, machine: Machine, { cluster, workload }: Contestant): Promise<void> {
  const { options, result } = run;
  const step = stepOf(run, cluster, workload)!;
  const times = { leadInMs: LEAD_IN_MS[step.purpose], windowMs: windowMsOf(step, options) };
  const load = { ...step, ...times, ...(step.purpose === "overload" ? { backlogMax: OVERLOAD_BACKLOG_RECORDS } : {}) };
  const hasOtherLoad = options.limits !== undefined || options.partitions !== PARTITIONS;
  const isTrial = hasOtherLoad || options.seconds !== METHOD.seconds || !hasFullWarmUp(workload.system, options);
  const measure = async (): Promise<Round> => {
    const outcome = await measureRound(machine, cluster, load);
    const isTooSlow = (outcome.latency?.p99Ms ?? 0) >= (options.p99MaxMs ?? Infinity);
    const subject = { ...workload, brokers: cluster.brokers };
    const measured = { ...subject, ...step, isTrial, ...outcome, ...(isTooSlow ? { isTooSlow } : {}) };
    const round = { ...measured, isDisturbed: isDisturbed(measured, options) };
    say(describeRound(round));
    await cluster.freeVolumes();
    return round;
  };
  const round = await untilUndisturbed({
    attempts: options.attempts,
    measure,
    isDisturbed: (attempt) => attempt.isDisturbed,
    discard: (attempt) => void result.discarded.push(attempt),
  });
  result.rounds.push(round);
  run.save();
}

async function compare(run: Run, machine: Machine, contestants: readonly Contestant[]): Promise<void> {
  const connect = async ({ cluster, workload }: Contestant): Promise<void> => {
    pin(cluster.pids, machine.cpus.all);
    const durationMs = Math.min(SETTLING_MS, warmUpMsOf(cluster.system, run.options));
    const awaitsJit = hasFullWarmUp(cluster.system, run.options);
    if (await cluster.connect(workload)) await warmUp(cluster, { workloads: [workload], durationMs, awaitsJit });
  };
  await Promise.all(contestants.map(connect));
  const nextStepOf = ({ cluster, workload }: Contestant): Step | undefined => stepOf(run, cluster, workload);
  const isSearching = (contestant: Contestant): boolean => (nextStepOf(contestant)?.purpose ?? "latency") !== "latency";
  await alternate(contestants, {
    loadOf(contestant) {
      if (isSearching(contestant)) return "search";
      // Searches end first, so that the systems' rounds at one rate are neighbours.
      return contestants.some(isSearching) ? undefined : nextStepOf(contestant)?.rate.toString();
    },
    measure: (contestant) => measureStep(run, machine, contestant),
  });
}

async function startClusters(run: Run, { clusters }: Machine): Promise<void> {
  for (const brokers of run.options.brokers) {
    for (const system of new Set(run.options.systems.map((name) => hostOf(name, run.options)))) {
      const launcher = run.systems.get(productOf(system))!;
      if (missingWorkloads(run, { system, brokers }).length === 0) continue;
      const volumes: SlowVolume[] = [];
      const running = await launcher.start(path.join(run.directory, `${system}-${brokers}`), {
        ...START,
        brokers,
        config: { ...START.config, ...(variantOf(system) === "no-wal" ? { "log.wal.enable": "false" } : {}) },
        prepareDataDirectory(directory) {
          if (run.volumes !== undefined) volumes.push(run.volumes.mount(directory));
        },
      });
      const cluster = new Cluster(system, running, { partitions: run.options.partitions, volumes });
      clusters.add(cluster);
      // The warm-up starts with the last workload. Cold clusters that all create their topics at once can time out.
      await cluster.connect(missingWorkloads(run, cluster).at(-1)!);
      say(`${system}, ${describeSize(brokers)}: started with pids ${running.pids.join()}`);
    }
  }
}

export async function measureMissing(run: Run): Promise<void> {
  const { options } = run;
  const machine: Machine = { cpus: chooseCpus(), clusters: new Set() };
  const stop = (cluster: Cluster): Promise<void> => cluster.stop().finally(() => machine.clusters.delete(cluster));
  const warm = (cluster: Cluster): Promise<void> =>
    warmUp(cluster, {
      workloads: missingWorkloads(run, cluster),
      durationMs: warmUpMsOf(cluster.system, options),
      awaitsJit: hasFullWarmUp(cluster.system, options),
    });
  try {
    await startClusters(run, machine);
    await Promise.all(Array.from(machine.clusters, warm));
    await Promise.all(Array.from(machine.clusters, (cluster) => cluster.freeVolumes()));
    for (const brokers of options.brokers) {
      const clusters = [...machine.clusters].filter((cluster) => cluster.brokers === brokers);
      for (const workloads of comparisonsOf(options)) {
        const contestants = clusters.flatMap((cluster) =>
          workloads.filter((workload) => isMissing(run, cluster, workload)).map((workload) => ({ cluster, workload })),
        );
        await compare(run, machine, contestants);
      }
      await Promise.all(clusters.map(stop));
    }
  } finally {
    await Promise.all(Array.from(machine.clusters, stop));
  }
}
