import type { ClusterState, Sample } from "../../api/cluster-state.ts";
import { greatestKnown, rounded, sumOfKnown } from "./figures.ts";

export const HISTORY_MS = 3_600_000;
export const SAMPLE_INTERVAL_MS = 5000;
/** Refreshes measure more often, and must not lengthen the history. */
const SAMPLE_DISTANCE_MS_MIN = 1500;
const SAMPLES_MAX = 800;

export function sampleOf({ topics, groups }: Pick<ClusterState, "topics" | "groups">, atMs: number): Sample {
  const rates = topics.filter(({ isInternal }) => !isInternal).map(({ recordsPerSecond }) => recordsPerSecond);
  return {
    atMs,
    recordsPerSecond: rounded(sumOfKnown(rates)),
    sizeBytes: sumOfKnown(topics.map(({ sizeBytes }) => sizeBytes)),
    greatestLagRecords: greatestKnown(groups.map(({ lagRecords }) => lagRecords)),
  };
}

export function withSample(history: readonly Sample[], sample: Sample): readonly Sample[] {
  const last = history.at(-1);
  if (last !== undefined && Math.abs(sample.atMs - last.atMs) < SAMPLE_DISTANCE_MS_MIN) return history;
  // The second condition keeps the order after the system's clock was set back.
  const recent = history.filter(({ atMs }) => atMs > sample.atMs - HISTORY_MS && atMs < sample.atMs);
  return [...recent, sample].slice(-SAMPLES_MAX);
}

/** Adds those of the sampler's samples that fall into gaps of the viewer's own history. Both are oldest first. */
export function withGapsFilled(history: readonly Sample[], sampled: readonly Sample[]): readonly Sample[] {
  const isInGap = ({ atMs }: Sample): boolean =>
    history.every((own) => Math.abs(own.atMs - atMs) >= SAMPLE_INTERVAL_MS);
  const added = sampled.filter(isInGap);
  return added.length === 0 ? history : [...history, ...added].sort((a, b) => a.atMs - b.atMs);
}
