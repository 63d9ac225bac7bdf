import { writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { UNSYNCED } from "#contract/sync-default.ts";
import { makeTopic } from "../harness/systems/system.ts";
import type { Command } from "../harness/program.ts";
import { clientFaults, type Faults, strike } from "../harness/histories/faults.ts";
import type { Worker } from "../harness/histories/worker.ts";
import { CONFIG, judge, PARTITIONS, print, record, TOPIC, tally } from "../harness/histories/workload.ts";
import type { SeededRandom } from "../harness/random.ts";
import { CleanupLoad } from "./cleanup-load.ts";
import type { ChaosCluster } from "./cluster.ts";
import { Damage } from "./damage.ts";
import { networkFaults, processFaults } from "./faults.ts";
import type { Member } from "./member.ts";
import { PowerLoss } from "./power/power-loss.ts";
import { ResourceWatch } from "./resources.ts";
import { storedReplicaFailures } from "./stored-replicas.ts";
import { storeFaults, tieredTopicConfig, untilStartIsRemote, untilUploadsCatchUp } from "./tiering.ts";

/** A run of this length has processes that live long enough to show a leak. */
const LONG_MINUTES = 10;
/** The first part of a long run, in which one broker and the controller are never restarted. */
const SURVIVORS_SHARE = 0.7;
/** The last part of a run, which has only power losses. */
const POWER_LOSS_SHARE = 0.15;
const CLEANUP_TOPICS = ["compacted", "retained"] as const;
/** Added after each fault of a long run, because restarts cost more CPU time than the clients do. */
const LONG_REST_MS = 8000;

export interface Plan {
  readonly minutes: number;
  readonly isLong: boolean;
  /** The brokers turn syncing off. Otherwise only the topic `retained` does. */
  readonly isUnsynced: boolean;
  /** Grows with the length of the run, so that no history has more than about 60,000 transactions. */
  readonly pauseMs: number;
  readonly scrubIntervalMs: number;
  readonly segmentBytes: number;
}

export function planOf(minutes: number, { isUnsynced }: { isUnsynced: boolean }): Plan {
  const isLong = minutes >= LONG_MINUTES;
  const pauseMs = minutes <= 2 ? 0 : Math.round(5 * minutes);
  const scrubIntervalMs = isLong ? 6000 : 2000;
  return { minutes, isLong, isUnsynced, pauseMs, scrubIntervalMs, segmentBytes: isLong ? 131_072 : 32_768 };
}

export const configOf = ({ scrubIntervalMs, isUnsynced }: Plan): Record<string, string> => ({
  ...CONFIG,
  ...(isUnsynced ? UNSYNCED : {}),
  "default.replication.factor": "3",
  "min.insync.replicas": "2",
  "replica.lag.time.max.ms": "4000",
  "log.cleaner.backoff.ms": "1000",
  "log.retention.check.interval.ms": "1000",
  "log.segment.delete.delay.ms": "1000",
  "log.index.interval.bytes": "1024",
  // Otherwise the state of replaced clients grows for a day, and looks like a leak.
  "producer.id.expiration.ms": "300000",
  "log.scrub.interval.ms": String(scrubIntervalMs),
});

export interface RunOptions {
  readonly plan: Plan;
  readonly random: SeededRandom;
  readonly client: Command;
}

/** Starts the cluster, injects faults under load, stops the cluster, and returns the failures. */
export async function run(cluster: ChaosCluster, { plan, random, client }: RunOptions): Promise<string[]> {
  const { directory, islands, store } = cluster.options;
  const isTiered = store !== null;
  for (const member of cluster.members) member.start();
  await cluster.untilHealthy();
  const tiering = isTiered ? tieredTopicConfig(plan.segmentBytes) : {};
  const config = { "internal.segment.bytes": String(plan.segmentBytes), ...tiering };
  await makeTopic(cluster.addresses[0]!, { name: TOPIC, partitions: PARTITIONS, config });
  const loads = CLEANUP_TOPICS.map((topic) => new CleanupLoad(cluster, topic));
  for (const load of loads) await load.start(random, 10 + plan.pauseMs / 3);
  if (isTiered) {
    const untiered = new CleanupLoad(cluster, "untiered");
    // At a low rate, or most damage would hit this topic's segments.
    await untiered.start(random, 100 + 3 * plan.pauseMs);
    loads.push(untiered);
  }

  const damage = new Damage(cluster, plan.scrubIntervalMs);
  const topics = [TOPIC, ...CLEANUP_TOPICS, ...(isTiered ? ["untiered"] : [])];
  const power = new PowerLoss(cluster, plan.isUnsynced ? topics : ["retained"]);
  const watch = new ResourceWatch(cluster.members, path.join(directory, "resources.csv"));
  const longLived = plan.isLong ? [random.pick(cluster.brokers), cluster.controller] : [];
  const network = islands === null ? {} : networkFaults(cluster, islands);
  const strikeAll = async (workers: readonly Worker[]): Promise<string[]> => {
    const startMs = Date.now();
    const setsOf = (survivors: readonly Member[]): Faults[] => [
      { ...processFaults(cluster, survivors), ...network },
      damage.faults(survivors),
      clientFaults(workers),
      ...(isTiered ? [storeFaults(cluster, store)] : []),
    ];
    const phase = (sets: readonly Faults[], share: number): Promise<string[]> =>
      strike(sets, {
        random: random.split(`until ${share}`),
        endMs: startMs + share * plan.minutes * 60_000,
        settle: () => cluster.untilHealthy().then(() => sleep(plan.isLong ? LONG_REST_MS : 0)),
      });
    const first = plan.isLong ? await phase(setsOf(longLived), SURVIVORS_SHARE) : [];
    const second = await phase(setsOf([]), 1 - POWER_LOSS_SHARE);
    const last = await phase([power.faults(workers)], 1);
    if (isTiered) await untilStartIsRemote(cluster, plan.segmentBytes);
    return [...first, ...second, ...last];
  };
  const history = await record(cluster, { command: client, pauseMs: plan.pauseMs, rereads: true, strike: strikeAll });
  const resources = watch.finish(longLived);
  const cleanups = await Promise.all(loads.map((load) => load.finish()));

  if (isTiered) await untilUploadsCatchUp(cluster, plan.segmentBytes);
  await cluster.untilHealthy();
  await Promise.all(cluster.brokers.map((broker) => broker.stop("SIGTERM")));
  await cluster.controller.stop("SIGTERM");
  const failures = [
    ...resources.failures,
    ...cleanups.flatMap(({ anomalies }) => anomalies),
    ...(await storedReplicaFailures(cluster.brokers, { isTiered })),
  ];
  print(`${damage.inflicted.length} bytes damaged: ${tally(damage.inflicted).join(", ")}`);
  if (damage.harmless.length > 0) print(`of these, harmless and not rewritten: ${tally(damage.harmless).join(", ")}`);
  print(`${power.droppedSegmentBytes} unsynced bytes of segments dropped by power losses`);
  if (power.droppedSegmentBytes === 0) failures.push("no unsynced record was dropped, so power loss was not tested");
  for (const line of [...resources.lines, ...cleanups.map(({ summary }) => summary)]) print(line);
  if (!judge(history)) failures.push("the history has anomalies, or proves nothing");
  if (failures.length > 0) writeFileSync(path.join(directory, "history.json"), JSON.stringify(history));
  return failures;
}
