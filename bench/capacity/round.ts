/* Measures one round on pinned CPUs. */
import { cpuSeconds, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { root } from "../../test/harness/root.ts";
import { digits } from "../report/report.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { walFileOf } from "../slow-disk/broker-volumes.ts";
import type { Cluster } from "./cluster.ts";
import { type Cpus, foreignSeconds, jitSeconds, pin, timesOfCpu } from "./cpus.ts";
import { type Delivery, deliveryOf, type Load } from "./delivery.ts";
import { watchEventLoops } from "./event-loop-delay.ts";
import { type CpuUse, describeSubject, type DiskUse, isClientLimited, productOf, type Round } from "./result.ts";

/** The load outlasts the window, so that the window's last records do not meet an idle broker. */
const OVERHANG_MS = 200;

export interface Machine {
  readonly cpus: Cpus;
  /** All clusters that are running. */
  readonly clusters: Set<Cluster>;
}

/** Reads counters. The returned function gives their increase per second since then. */
function meter<K extends string>(read: () => Record<K, number>): () => Record<K, number> {
  const [first, startMs] = [read(), nowMs()];
  return () => {
    const [shares, seconds] = [read(), (nowMs() - startMs) / 1000];
    for (const key of Object.keys(shares) as K[]) shares[key] = Math.max(0, shares[key] - first[key]) / seconds;
    return shares;
  };
}

async function cpuUseOf(cpus: Cpus, cluster: Cluster, load: Load): Promise<Omit<CpuUse, "foreign" | "parked" | "jit">> {
  await sleep(load.leadInMs);
  const read = meter(() => {
    const { idle: brokerIdle, steal: brokerSteal } = timesOfCpu(cpus.broker);
    const { idle: clientIdle, steal: clientSteal } = timesOfCpu(cpus.client);
    const [broker, client] = [cpuSeconds(cluster.running.pids), cpuSeconds(cluster.clientPids)];
    return { broker, client, brokerIdle, clientIdle, brokerSteal, clientSteal };
  });
  await sleep(load.windowMs);
  const { brokerSteal, clientSteal, ...shares } = read();
  return { ...shares, steal: Math.max(brokerSteal, clientSteal) };
}

async function diskUseOf({ volumes }: Cluster, load: Load): Promise<{ disk?: DiskUse }> {
  if (volumes.length === 0) return {};
  await sleep(load.leadInMs);
  const read = meter(() => {
    const totals = volumes.map((volume) => volume.written());
    const meanOf = (key: "writes" | "bytes"): number => totals.reduce((sum, one) => sum + one[key], 0) / totals.length;
    return { writes: meanOf("writes"), bytes: meanOf("bytes") };
  });
  await sleep(load.windowMs);
  return { disk: { ...read(), wals: volumes.filter(walFileOf).length } };
}

export async function measureRound(
  { cpus, clusters }: Machine,
  cluster: Cluster,
  load: Load & { readonly backlogMax?: number },
): Promise<Delivery & Pick<Round, "cpu" | "disk" | "eventLoopDelayMs">> {
  // Stopping the other clusters with SIGSTOP would expire their sessions, and move their leaders.
  const parked = [...clusters].filter((other) => other !== cluster).flatMap(({ pids }) => pids);
  pin([...parked, process.pid], [cpus.parking]);
  pin(cluster.running.pids, [cpus.broker]);
  pin(cluster.clientPids, [cpus.client]);
  // Otherwise the kernel would write one system's records during the next system's round.
  const mountPoints = [...clusters].flatMap(({ volumes }) => volumes.map(({ mountPoint }) => mountPoint));
  await run("sync", ["--file-system", root, ...mountPoints]);
  // These scans take milliseconds, so they stay outside the load.
  const readEventLoops = await watchEventLoops(cluster.running.brokers);
  const readBackground = meter(() => ({
    foreign: foreignSeconds([...parked, ...cluster.pids]),
    parked: cpuSeconds(parked),
    jit: jitSeconds(cluster.running.pids),
  }));
  const offer = { ...load, durationMs: load.leadInMs + load.windowMs + OVERHANG_MS };
  const [groups, use, disk] = await Promise.all([
    cluster.round(offer),
    cpuUseOf(cpus, cluster, load),
    diskUseOf(cluster, load),
  ]);
  const cpu = { ...use, ...readBackground() };
  const eventLoopDelayMs = await readEventLoops();
  return { cpu, ...disk, ...(eventLoopDelayMs === undefined ? {} : { eventLoopDelayMs }), ...deliveryOf(groups, load) };
}

export const percent = (share: number): string => `${Math.round(100 * share)} %`;

function describeDisk({ writes, bytes, wals }: DiskUse, recordRate: number): string {
  const rates = `${digits(writes)}/s, ${digits(bytes / 1e6)} MB/s`;
  return `disk: ${digits(writes / recordRate)} writes per record, ${rates}, ${wals} WALs`;
}

export function describeRound(round: Round): string {
  const { purpose, latency, cpu, disk, eventLoopDelayMs } = round;
  const shares = ["broker", "client", "steal", "foreign", "parked", "jit"] as const;
  const shown = shares.filter((name) => name !== "jit" || productOf(round.system) === "kafka");
  const offered = purpose === "overload" ? purpose : `${purpose} at ${digits(round.rate)}/s`;
  return [
    `${describeSubject(round)}, ${offered}: delivered ${digits(round.deliveredRate)}/s`,
    ...(latency === null ? [] : [`p50 ${digits(latency.p50Ms)} ms, p99 ${digits(latency.p99Ms)} ms`]),
    `CPU: ${shown.map((name) => `${name} ${percent(cpu[name])}`).join(", ")}`,
    ...(eventLoopDelayMs === undefined ? [] : [`event loop delay ${digits(eventLoopDelayMs)} ms`]),
    ...(disk === undefined ? [] : [describeDisk(disk, round.deliveredRate)]),
    ...(round.isTooSlow === true ? ["p99 too high"] : []),
    ...(round.isSustained || purpose === "overload" ? [] : ["backlog grows"]),
    ...(isClientLimited(round) ? ["client-limited"] : []),
    ...(round.isDisturbed ? ["DISTURBED"] : []),
  ].join("; ");
}
