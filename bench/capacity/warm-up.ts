/* Warms up all clusters at the same time, on all CPUs. */
import { say } from "../figures/context.ts";
import { cpuSeconds, nowMs } from "../../test/harness/measurement/machine.ts";
import { digits } from "../report/report.ts";
import type { Cluster, Workload } from "./cluster.ts";
import { jitSeconds } from "./cpus.ts";
import { describeSubject, productOf } from "./result.ts";
import { percent } from "./round.ts";

/** Small batches make the most requests, and large batches reach other code. */
const RATES = [2000, 4000, 1000, 16_000];
const ROUND_MS = 5000;
/** Kafka is warm when its JIT compilers use less than this share of its CPU time. */
export const JIT_SHARE_MAX = 0.1;
const EXTENSION_MS_MAX = 300_000;

/** Offers each rate once, or until `endMs`. Resolves to the JIT compilers' share of the brokers' CPU time. */
async function cycle(cluster: Cluster, workload: Workload, endMs: number): Promise<number> {
  const { system, brokers, running } = cluster;
  const [cpuBefore, jitBefore] = [cpuSeconds(running.pids), jitSeconds(running.pids)];
  const durationMs = Math.max(100, Math.min(ROUND_MS, (endMs - nowMs()) / RATES.length));
  let records = 0;
  for (const rate of RATES) records += (await cluster.round({ rate, durationMs, backlogMax: rate }))[0]!.length;
  const seconds = cpuSeconds(running.pids) - cpuBefore;
  const jitShare = (jitSeconds(running.pids) - jitBefore) / seconds;
  const progress = `${digits(records / seconds)} records per CPU-second`;
  const jit = productOf(system) === "kafka" ? `, jit ${percent(jitShare)}` : "";
  say(`${describeSubject({ ...workload, brokers })}, warm-up: ${progress}${jit}`);
  return jitShare;
}

interface WarmUp {
  /** Each workload gets an equal part of the time. The first one stays connected. */
  readonly workloads: readonly Workload[];
  readonly durationMs: number;
  readonly awaitsJit: boolean;
}

export async function warmUp(cluster: Cluster, { workloads, durationMs, awaitsJit }: WarmUp): Promise<void> {
  for (const workload of workloads.toReversed()) {
    await cluster.connect(workload);
    for (const endMs = nowMs() + durationMs / workloads.length; nowMs() < endMs;) await cycle(cluster, workload, endMs);
  }
  if (!awaitsJit || productOf(cluster.system) !== "kafka") return;
  for (const endMs = nowMs() + EXTENSION_MS_MAX; nowMs() < endMs;) {
    if ((await cycle(cluster, workloads[0]!, endMs)) <= JIT_SHARE_MAX) return;
  }
}
