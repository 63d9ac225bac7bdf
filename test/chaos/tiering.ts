import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "#testing/until.ts";
import type { Islands } from "../harness/systems/islands.ts";
import type { Faults } from "../harness/histories/faults.ts";
import type { S3Server } from "../harness/object-store/s3-server.ts";
import { startSeaweedFs } from "../harness/object-store/seaweedfs.ts";
import { LIVENESS } from "../harness/histories/workload.ts";
import type { SeededRandom } from "../harness/random.ts";
import { type ChaosCluster, ISLANDS } from "./cluster.ts";
import { tiedToThisProcess } from "./member.ts";
import { historyReplicas, segmentsIn } from "./stored-replicas.ts";

/** The namespace after those of the cluster's processes. */
export const STORE_ISLAND = ISLANDS;

const OUTAGE_MS = { min: 1000, max: 10_000 };
/** Outlasts the time after which a broker abandons a request and reports the store as failed. */
const LONG_PAUSE_MS = 35_000;
/** Outlasts the brokers' backoff, so that the other faults also hit running uploads and reads. */
const REST_MS = 15_000;
/** In segments. Replicas keep a few, so that damage still hits records that are read from the disk. */
const LOCAL_RETENTION = 2;

export const TIERING_CONFIG = {
  "remote.log.manager.task.interval.ms": "500",
  "remote.log.delete.delay.ms": "5000",
  "remote.log.orphan.check.interval.ms": "20000",
};

export const tieredTopicConfig = (segmentBytes: number): Record<string, string> => ({
  "remote.storage.enable": "true",
  "local.retention.bytes": String(LOCAL_RETENTION * segmentBytes),
});

export function startStore(directory: string, islands: Islands | null): Promise<S3Server> {
  return startSeaweedFs(path.join(directory, "store"), {
    host: islands?.address(STORE_ISLAND),
    launch: (program, ownArgs) => {
      const [file, args] = islands?.command(STORE_ISLAND, program, ownArgs) ?? [program, ownArgs];
      return tiedToThisProcess({ file, args });
    },
  });
}

export function storeFaults(cluster: ChaosCluster, store: S3Server): Faults {
  const { islands } = cluster.options;
  const hold = async (what: string, durationMs: number): Promise<void> => {
    cluster.note(`store ${what} for ${durationMs} ms`);
    await sleep(durationMs);
  };
  const outageMs = (random: SeededRandom): number => random.between(OUTAGE_MS.min, OUTAGE_MS.max);
  const pause = async (durationMs: number): Promise<void> => {
    store.pause();
    await hold("paused", durationMs);
    store.resume();
    await sleep(REST_MS);
  };
  const always: Faults = {
    "store paused": (random) => pause(outageMs(random)),
    "store paused beyond timeouts": () => pause(LONG_PAUSE_MS),
    "store stopped": async (random) => {
      cluster.note("store gets SIGTERM");
      // After SIGKILL, SeaweedFS may lose objects that it has acknowledged.
      await store.stop("SIGTERM");
      await hold("stopped", outageMs(random));
      await store.start();
      cluster.note("store started");
      await sleep(REST_MS);
    },
  };
  if (islands === null) return always;
  return {
    ...always,
    "store isolated": async (random) => {
      islands.cut(STORE_ISLAND);
      await hold("isolated", outageMs(random));
      islands.heal(STORE_ISLAND);
      await sleep(REST_MS);
    },
  };
}

const hasFirstSegment = (directory: string): boolean => (segmentsIn(directory)[0]?.baseOffset ?? 0) === 0;

const bytesAfterOldest = (directory: string): number =>
  segmentsIn(directory)
    .slice(1)
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

/** Afterwards, any read of the history's topic from its start goes through the store. */
export async function untilStartIsRemote(cluster: ChaosCluster, segmentBytes: number): Promise<void> {
  const remaining = (): string[] => historyReplicas(cluster.brokers).filter(hasFirstSegment);
  const shortestBytes = (): number => Math.min(...remaining().map(bytesAfterOldest));
  // On a slow machine, the workload has not yet written enough for local retention to apply.
  for (let bytes = shortestBytes(); bytes < LOCAL_RETENTION * segmentBytes; bytes = shortestBytes()) {
    await until("the shortest partition grows", () => shortestBytes() > bytes, LIVENESS);
  }
  await until("every replica has dropped its first segment", () => remaining().length === 0, LIVENESS);
}

/** Retention removes only whole segments, so a replica may keep up to one segment more than its limit. */
export const untilUploadsCatchUp = (cluster: ChaosCluster, segmentBytes: number): Promise<true> =>
  until(
    "every replica is within its local retention",
    () => historyReplicas(cluster.brokers).every((one) => bytesAfterOldest(one) <= LOCAL_RETENTION * segmentBytes),
    LIVENESS,
  );
