import { say } from "../figures/context.ts";
import { cpuSeconds, sleep } from "../../test/harness/measurement/machine.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { digits } from "../report/report.ts";
import { makeTopic, type Running } from "../../test/harness/systems/system.ts";
import type { Client } from "../workloads/client.ts";
import { clusterMetricOf, report, type Sizes, withBothClusters, withStore } from "./bench.ts";
import { COLD, PROMPT_RETENTION, RECORD_BYTES, untilDropped } from "./history.ts";

export const LARGE_BATCHES = { recordBytes: RECORD_BYTES, batchBytes: 131_072, lingerMs: 5, producers: 1 };
/** The cluster without a store deletes its records too, so both pay for that. */
const EXPIRING = { "retention.ms": COLD["local.retention.ms"] };
/** Followers drop their records after the leader. */
const FOLLOWERS_MS = 1000;

interface Round {
  readonly client: Client;
  readonly topic: string;
  readonly config: Record<string, string>;
  readonly windowMs: number;
}

/** Megabytes per broker CPU-second on a new topic, from the first record until the last one has left the disks. */
async function produceRound(running: Running, { client, topic, config, windowMs }: Round): Promise<number> {
  await makeTopic(running.brokers[0]!, { name: topic, partitions: 6, config });
  await writeToEach(running, topic);
  const cpu = cpuSeconds(running.pids);
  await client.load(running, { ...LARGE_BATCHES, topic }, { warmUpMs: 0, windowMs });
  await untilDropped(running, topic);
  await sleep(FOLLOWERS_MS);
  const usedSeconds = cpuSeconds(running.pids) - cpu;
  const megabytes = ((await recordsIn(running, topic)) * RECORD_BYTES) / 1e6;
  say(`${topic}: ${digits(megabytes)} MB, ${digits(megabytes / usedSeconds)} MB per broker CPU-second`);
  return megabytes / usedSeconds;
}

export const measureProduce = ({ rounds, windowMs }: Sizes, client: Client): Promise<void> =>
  withStore(0, ({ url }) =>
    withBothClusters({ store: url, config: PROMPT_RETENTION }, async (plain, tiered) => {
      const pairs: { without: number; within: number }[] = [];
      for (let round = 0; round <= rounds; round++) {
        const without = await produceRound(plain, { client, topic: `plain-${round}`, config: EXPIRING, windowMs });
        const within = await produceRound(tiered, { client, topic: `tiered-${round}`, config: COLD, windowMs });
        // The first round is the warm-up.
        if (round > 0) pairs.push({ without, within });
      }
      const of = (figure: (pair: (typeof pairs)[number]) => number): number[] => pairs.map(figure);
      report(
        "produce per broker CPU-second, no store",
        of(({ without }) => without),
        "MB",
      );
      report(
        "produce per broker CPU-second, tiered",
        of(({ within }) => within),
        "MB",
      );
      report(
        "tiered, relative to no store",
        of(({ within, without }) => (100 * within) / without),
        "%",
      );
      const requests = await clusterMetricOf(tiered, "tidemark_object_store_requests_total");
      const gibibytes = (await clusterMetricOf(tiered, "tidemark_object_store_uploaded_bytes_total")) / 2 ** 30;
      report("requests per uploaded GiB", [requests / gibibytes], "requests");
    }),
  );
