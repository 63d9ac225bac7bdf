/* The mix: small batches to many partitions, which two consumer groups read at the tail. See bench/README.md. */
import { cpus } from "node:os";
import { cpuSeconds, idleSeconds, nowMs, sleep } from "../measurement/machine.ts";
import { percentile } from "../measurement/statistics.ts";
import { makeTopic } from "../systems/system.ts";
import type { WindowTimes } from "../workloads/load.ts";
import type { MixClient, StartMixClient } from "../workloads/mix-client.ts";
import type { Pair } from "./context.ts";
import { deletingAfterAll } from "./topics.ts";

export const MIX_PARTITIONS = 200;
/** The offered records per second of the curve. */
export const CURVE_RATES: readonly number[] = [250, 500, 1000, 2000, 4000];
/** The load outlasts the window, in case the timer that ends the window is late. */
const OVERHANG_MS = 100;

interface Delivery {
  /** The records per second that a group has received, as the mean of the groups. */
  readonly deliveredRate: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A window within a steady load. It excludes the load's start, and the time in which a backlog drains. */
export interface MixWindow extends Delivery {
  readonly rate: number;
  readonly partitions: number;
  readonly brokerCores: number;
  readonly clientCores: number;
  /** Of the whole machine's CPU time, from 0 to 1. */
  readonly idleShare: number;
}

type MixLoad = WindowTimes & { readonly rate: number };
export type MeasureMix = (pair: Pair, load: MixLoad) => Promise<MixWindow>;

/** `groups` has the latencies of each group in microseconds, in the order in which the records were due. */
export function deliveryOf(groups: readonly (readonly number[])[], { rate, warmUpMs, windowMs }: MixLoad): Delivery {
  const isInWindow = (seconds: number): boolean => seconds * 1000 >= warmUpMs && seconds * 1000 < warmUpMs + windowMs;
  const received = groups.flatMap((group) => group.filter((took, index) => isInWindow(index / rate + took / 1e6)));
  const due = groups.flatMap((group) => group.filter((_, index) => isInWindow(index / rate))).sort((a, b) => a - b);
  const deliveredRate = (1000 * received.length) / groups.length / windowMs;
  return { deliveredRate, p50Ms: percentile(due, 0.5) / 1000, p99Ms: percentile(due, 0.99) / 1000 };
}

async function measure({ running }: Pair, client: MixClient, load: MixLoad): Promise<Omit<MixWindow, "partitions">> {
  const [{ rate }, startMs, endMs] = [load, nowMs(), load.warmUpMs + load.windowMs];
  const sampleAfter = async (delayMs: number): Promise<Record<"atMs" | "brokers" | "client" | "idle", number>> => {
    await sleep(delayMs);
    return { atMs: nowMs(), brokers: cpuSeconds(running.pids), client: cpuSeconds([client.pid]), idle: idleSeconds() };
  };
  const round = client.round({ rate, windowMs: endMs + OVERHANG_MS });
  const [groups, first, last] = await Promise.all([round, sampleAfter(load.warmUpMs), sampleAfter(endMs)]);
  const windowMs = last.atMs - first.atMs;
  const coresOf = (part: keyof typeof first): number => (1000 * (last[part] - first[part])) / windowMs;
  const delivery = deliveryOf(groups, { rate, warmUpMs: first.atMs - startMs, windowMs });
  const idleShare = coresOf("idle") / cpus().length;
  return { rate, ...delivery, brokerCores: coresOf("brokers"), clientCores: coresOf("client"), idleShare };
}

let topics = 0;

/** Gives each system a new topic and a client, which is idle between the system's rounds. */
export function withMix(
  pairs: readonly Pair[],
  { startClient, partitions }: { startClient: StartMixClient; partitions: number },
  use: (measure: MeasureMix) => Promise<void>,
): Promise<void> {
  const topic = `mix-${++topics}`;
  return deletingAfterAll(pairs, [topic], async () => {
    using started = new DisposableStack();
    const clients = new Map<Pair, MixClient>();
    for (const pair of pairs) {
      await makeTopic(pair.running.brokers[0]!, { name: topic, partitions });
      clients.set(pair, started.use(startClient(pair.running, topic)));
    }
    // This round writes to every partition, and ends only after both groups have joined.
    await Promise.all(Array.from(clients.values(), (client) => client.round({ rate: 2000, windowMs: 1000 })));
    await use(async (pair, load) => ({ partitions, ...(await measure(pair, clients.get(pair)!, load)) }));
  });
}
