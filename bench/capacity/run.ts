/* Starts and warms up the clusters, and measures the rounds that a result lacks. */
import path from "node:path";
import { say } from "../figures/context.ts";
import { promptDeletion } from "../figures/topics.ts";
import type { StartOptions, System } from "../../test/harness/systems/system.ts";
import type { BrokerVolumes } from "../slow-disk/broker-volumes.ts";
import type { SlowVolume } from "../slow-disk/slow-volume.ts";
import { Cluster } from "./cluster.ts";
import { chooseCpus, pin } from "./cpus.ts";
import { PARTITIONS } from "./driver.ts";
import type { ClientName } from "./driver-build.ts";
import type { Options } from "./options.ts";
import { hasFullWarmUp, isDisturbed, missingStep, warmUpMsOf } from "./plan.ts";
import { describeSize, METHOD, type Result, roundsOf, type Subject, type SystemName, variantOf } from "./result.ts";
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
  config: { ...promptDeletion, "log.retention.check.interval.ms": "10000", "group.initial.rebalance.delay.ms": "0" },
};
/** Near the highest rate, queues take longer to reach their steady length. */
const LEAD_IN_MS = { overload: 2000, search: 3000, latency: 1000 } as const;
const OVERLOAD_BACKLOG_RECORDS = 40_000;
/** After a change of client, the brokers still delete the old topic and write the new topic's checkpoints. */
const SETTLING_MS = 10_000;
/** Of one window. Limited volumes are in memory. */
const VOLUME_RECORDS_MAX = 1_500_000;

export interface Run {
  readonly options: Options;
  readonly systems: ReadonlyMap<SystemName, System>;
  readonly directory: string;
  readonly volumes: BrokerVolumes | undefined;
  readonly result: Result;
  save(): void;
}

type Target = Omit<Subject, "client">;

const stepOf = ({ result, options }: Run, { system, brokers }: Target, client: ClientName): Step | undefined =>
  missingStep(roundsOf(result, { system, brokers, client }), options);

const missingClients = (run: Run, target: Target): ClientName[] =>
  run.options.clients.filter((client) => stepOf(run, target, client) !== undefined);

function windowMsOf({ purpose, rate }: Step, { seconds, overload, limits }: Options): number {
  const windowMs = seconds * (purpose === "overload" && !overload ? 500 : 1000);
  if (limits === undefined) return windowMs;
  // The rate that an overloaded system delivers is not known beforehand.
  return Math.min(windowMs, 1000 * (purpose === "overload" ? METHOD.seconds : Math.ceil(VOLUME_RECORDS_MAX / rate)));
}

async function measureStep(run: Run, machine: Machine, cluster: Cluster, client: ClientName): Promise<void> {
  const [{ options, result }, { system, brokers }] = [run, cluster];
  const step = stepOf(run, cluster, client)!;
  const times = { leadInMs: LEAD_IN_MS[step.purpose], windowMs: windowMsOf(step, options) };
  const load = { ...step, ...times, ...(step.purpose === "overload" ? { backlogMax: OVERLOAD_BACKLOG_RECORDS } : {}) };
  const hasOtherLoad =
    options.limits !== undefined || options.partitions !== PARTITIONS || options.p99Max !== undefined;
  const isTrial = hasOtherLoad || options.seconds !== METHOD.seconds || !hasFullWarmUp(system, options);
  for (let attempt = 1; ; attempt++) {
    const outcome = await measureRound(machine, cluster, load);
    const isTooSlow = step.purpose === "search" && (outcome.latency?.p99Ms ?? 0) > (options.p99Max ?? Infinity);
    const measured = { system, brokers, client, ...step, isTrial, ...outcome, ...(isTooSlow ? { isTooSlow } : {}) };
    const round = { ...measured, isDisturbed: isDisturbed(measured, options) };
    const isRepeated = round.isDisturbed && attempt < options.attempts;
    say(describeRound(round));
    (isRepeated ? result.discarded : result.rounds).push(round);
    run.save();
    await cluster.freeVolumes();
    if (!isRepeated) return;
  }
}

async function measureClient(
  run: Run,
  machine: Machine,
  clusters: readonly Cluster[],
  client: ClientName,
): Promise<void> {
  const unfinished = (): Cluster[] => clusters.filter((cluster) => stepOf(run, cluster, client) !== undefined);
  const connect = async (cluster: Cluster): Promise<void> => {
    pin(cluster.pids, machine.cpus.all);
    const durationMs = Math.min(SETTLING_MS, warmUpMsOf(cluster.system, run.options));
    const awaitsJit = hasFullWarmUp(cluster.system, run.options);
    if (await cluster.connect(client)) await warmUp(cluster, { clients: [client], durationMs, awaitsJit });
  };
  await Promise.all(unfinished().map(connect));
  while (unfinished().length > 0) {
    // All searches end first, so that the systems' rounds at one rate are neighbours.
    const searching = unfinished().filter((cluster) => stepOf(run, cluster, client)!.purpose !== "latency");
    for (const cluster of searching.length > 0 ? searching : unfinished())
      await measureStep(run, machine, cluster, client);
  }
}

async function startClusters(run: Run, { clusters }: Machine): Promise<void> {
  for (const brokers of run.options.brokers) {
    for (const [system, launcher] of run.systems) {
      if (missingClients(run, { system, brokers }).length === 0) continue;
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
      // The warm-up starts with the last client. Cold clusters that all create their topics at once can time out.
      await cluster.connect(missingClients(run, cluster).at(-1)!);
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
      clients: missingClients(run, cluster),
      durationMs: warmUpMsOf(cluster.system, options),
      awaitsJit: hasFullWarmUp(cluster.system, options),
    });
  try {
    await startClusters(run, machine);
    await Promise.all(Array.from(machine.clusters, warm));
    await Promise.all(Array.from(machine.clusters, (cluster) => cluster.freeVolumes()));
    for (const brokers of options.brokers) {
      const clusters = [...machine.clusters].filter((cluster) => cluster.brokers === brokers);
      for (const client of options.clients) await measureClient(run, machine, clusters, client);
      await Promise.all(clusters.map(stop));
    }
  } finally {
    await Promise.all(Array.from(machine.clusters, stop));
  }
}
