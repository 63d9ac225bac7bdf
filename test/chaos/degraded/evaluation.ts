/* Turns the observations of a trial into figures and failures. */
import type { Scenario } from "./scenarios.ts";

/** A write that takes longer, including its retries, is not normal service. */
export const SLOW_MS = 1000;
/** Service must be normal from this time after the start of a fault. */
export const RECOVERY_MS_MAX = 15_000;
/** After that time, the longest that a client may be without progress. It allows for the clients' retry backoff. */
export const CLIENT_GAP_MS_MAX = 10_000;

export interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}

export interface ClientProgress {
  readonly client: string;
  readonly workload: string;
  readonly name: string;
  readonly timesMs: readonly number[];
}

/** Times count from the start of the fault. */
export interface Observations {
  readonly durationMs: number;
  readonly victims: readonly number[];
  /** The probe's writes to replicated partitions. */
  readonly writes: readonly Interval[];
  /** Its writes to unreplicated partitions on healthy brokers, which only a busy machine delays. */
  readonly noise: readonly Interval[];
  readonly layouts: readonly { readonly atMs: number; readonly layout: string }[];
  /** When status first showed a broker as fenced, or as demoted for a reason. */
  readonly culprits: readonly { readonly broker: number; readonly reason: string; readonly atMs: number }[];
  readonly clients: readonly ClientProgress[];
  readonly lost: number;
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
const lengthOf = ({ startMs, endMs }: Interval): number => endMs - startMs;

/** The time during the fault in which any slow write was pending, and when the last one ended. */
export function impairmentOf(writes: readonly Interval[], durationMs: number): Record<"totalMs" | "untilMs", number> {
  const slow = writes.filter((write) => lengthOf(write) > SLOW_MS).toSorted((a, b) => a.startMs - b.startMs);
  let [totalMs, untilMs] = [0, 0];
  for (const write of slow) {
    const added = { startMs: Math.max(write.startMs, untilMs), endMs: Math.min(write.endMs, durationMs) };
    if (lengthOf(added) <= 0) continue;
    totalMs += lengthOf(added);
    untilMs = added.endMs;
  }
  return { totalMs, untilMs };
}

function longestGap({ timesMs }: ClientProgress, { startMs, endMs }: Interval): Interval {
  const starts = [startMs, ...timesMs.filter((atMs) => atMs > startMs && atMs < endMs)];
  const gaps = starts.map((atMs, index) => ({ startMs: atMs, endMs: starts[index + 1] ?? endMs }));
  return gaps.reduce((longest, gap) => (lengthOf(gap) > lengthOf(longest) ? gap : longest));
}

/** A control may delay the healthy brokers itself. */
export const isDisturbed = (scenario: Scenario, { noise, durationMs }: Observations): boolean =>
  scenario.isControl !== true && impairmentOf(noise, durationMs).totalMs > 0;

export function failuresOf(scenario: Scenario, observed: Observations): string[] {
  const { durationMs, victims, culprits, lost } = observed;
  const failures = lost === 0 ? [] : [`${lost} acknowledged records are lost`];
  const isOtherEndNamed = culprits.length > 0 && culprits[0]?.broker === scenario.otherEnd;
  const faulty = isOtherEndNamed ? [scenario.otherEnd] : victims;
  for (const { broker, reason } of culprits) {
    if (scenario.isControl || !faulty.includes(broker))
      failures.push(`status wrongly names broker ${broker}: ${reason}`);
  }
  if (scenario.isControl) {
    const hasChanged = observed.layouts.some(({ atMs }) => atMs > 0 && atMs < durationMs);
    return hasChanged ? [...failures, "a leader or an ISR changed"] : failures;
  }
  for (const id of faulty) {
    const isNamed = culprits.some(({ broker, atMs }) => broker === id && atMs <= RECOVERY_MS_MAX);
    if (!isNamed) failures.push(`status does not name broker ${id} within ${seconds(RECOVERY_MS_MAX)}`);
  }
  const { untilMs } = impairmentOf(observed.writes, durationMs);
  if (untilMs > RECOVERY_MS_MAX) failures.push(`writes are still slow after ${seconds(untilMs)}`);
  for (const task of scenario.isSilent ? [] : observed.clients) {
    const gapMs = lengthOf(longestGap(task, { startMs: RECOVERY_MS_MAX, endMs: durationMs }));
    if (gapMs > CLIENT_GAP_MS_MAX) failures.push(`${task.client} ${task.name} waits another ${seconds(gapMs)}`);
  }
  return failures;
}

export function reportOf({ durationMs, writes, noise, layouts, culprits, clients, lost }: Observations): string[] {
  const { totalMs, untilMs } = impairmentOf(writes, durationMs);
  const normal = untilMs > durationMs - SLOW_MS ? "not normal at the end" : `normal after ${seconds(untilMs)}`;
  const noiseMs = impairmentOf(noise, durationMs).totalMs;
  const named = culprits.map(({ broker, reason, atMs }) => `broker ${broker} ${reason} at ${seconds(atMs)}`);
  const gapText = (task: ClientProgress): string => {
    const gap = longestGap(task, { startMs: 0, endMs: durationMs });
    return `${task.name.split(" ").at(-1)} ${gap.endMs === durationMs ? ">" : ""}${seconds(lengthOf(gap))}`;
  };
  const groups = Map.groupBy(clients, ({ client, workload }) => `${client}, ${workload}`);
  return [
    `${normal}; impaired for ${seconds(totalMs)} of ${seconds(durationMs)}; noise ${seconds(noiseMs)}; lost ${lost}`,
    [`leader/ISR ${layouts.findLast(({ atMs }) => atMs < durationMs)?.layout}`, ...named].join("; "),
    ...[...groups].map(([group, tasks]) => `longest gap of ${group}: ${tasks.map(gapText).join(", ")}`),
  ];
}
