/* Computes figures from the clients' events, and decides whether the checkout passes. */
import type { ClientName, Fault, SystemName } from "./plan.ts";
import type { TaskEvent } from "./tasks.ts";

/** The measured time, which starts with the fault. A task has recovered if it makes progress after `settledMs`. */
export interface Window {
  readonly startMs: number;
  readonly settledMs: number;
  readonly endMs: number;
}

export interface Figures {
  /** The longest time for which one task made no progress. */
  readonly gapMs: number;
  readonly disconnections: number;
  readonly errors: number;
  readonly hasRecovered: boolean;
}

/** One workload of one client in one trial. */
export interface Result extends Figures {
  readonly system: SystemName;
  readonly fault: Fault;
  readonly client: ClientName;
  readonly workload: string;
  /** The number of acknowledged records that could not be read back. */
  readonly lost: number;
}

/** A regression exceeds the release's figure times this factor, plus the measure's margin. */
const FACTOR = 2;
const MEASURES = [
  { key: "gapMs", margin: 5000, unit: "ms without progress" },
  { key: "disconnections", margin: 3, unit: "disconnections" },
  { key: "errors", margin: 1, unit: "errors" },
] as const;

const progressIn = (events: readonly TaskEvent[]): TaskEvent[] => events.filter(({ kind }) => kind === "progress");

const isComplete = (events: readonly TaskEvent[]): boolean => events.some(({ kind }) => kind === "completion");

/** Always true for a task that has no work left. */
export const hasProgressSince = (events: readonly TaskEvent[], sinceMs: number): boolean =>
  isComplete(events) || progressIn(events).some(({ atMs }) => atMs >= sinceMs);

function longestGapMs(events: readonly TaskEvent[], { startMs, endMs }: Window): number {
  let [longestMs, previousMs] = [0, startMs];
  for (const { atMs } of progressIn(events)) {
    longestMs = Math.max(longestMs, atMs - previousMs);
    previousMs = atMs;
  }
  return isComplete(events) ? longestMs : Math.max(longestMs, endMs - previousMs);
}

/** `histories` has the events of each task of a workload, in the order of time. */
export function figuresOf(histories: readonly (readonly TaskEvent[])[], window: Window): Figures {
  const measured = histories.map((all) => all.filter(({ atMs }) => atMs >= window.startMs && atMs <= window.endMs));
  const count = (kind: TaskEvent["kind"]): number => measured.flat().filter((event) => event.kind === kind).length;
  return {
    gapMs: Math.max(...measured.map((events) => longestGapMs(events, window))),
    disconnections: count("disconnection"),
    errors: count("error"),
    hasRecovered: measured.every((events) => hasProgressSince(events, window.settledMs)),
  };
}

export function lostCount({ written, read }: Record<"written" | "read", readonly TaskEvent[]>): number {
  const readKeys = new Set(progressIn(read).map(({ detail }) => detail));
  return progressIn(written).filter(({ detail }) => !readKeys.has(detail)).length;
}

export const rowNameOf = ({ fault, client, workload }: Result): string => `${fault}, ${client}, ${workload}`;

/** Compares the checkout's best trial with the release's worst, so that a repetition can clear an outlier. */
export function regressionsIn(results: readonly Result[]): string[] {
  return [...Map.groupBy(results, rowNameOf)].flatMap(([row, trials]) => {
    const { checkout, release } = Object.groupBy(trials, ({ system }) => system);
    if (checkout === undefined || release === undefined) return [];
    // Any recovery is better than a hang, even one with disconnections and errors.
    if (release.every(({ hasRecovered }) => !hasRecovered)) return [];
    return MEASURES.flatMap(({ key, margin, unit }) => {
      const best = Math.min(...checkout.map((trial) => trial[key]));
      const baseline = Math.max(...release.map((trial) => trial[key]));
      return best > FACTOR * baseline + margin ? [`${row}: ${best} ${unit}, but ${baseline} with the release`] : [];
    });
  });
}

/** One line for each reason why the checkout fails. */
export function failuresIn(results: readonly Result[]): string[] {
  const own = results.filter(({ system }) => system === "checkout");
  return [
    ...own.filter(({ lost }) => lost > 0).map((one) => `${rowNameOf(one)}: acknowledged records lost: ${one.lost}`),
    ...own.filter(({ hasRecovered }) => !hasRecovered).map((one) => `${rowNameOf(one)}: the client did not recover`),
    ...regressionsIn(results),
  ];
}
