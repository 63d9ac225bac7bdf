import type { PartialSum } from "#base/partial-sum.ts";
import type { ClusterState, Sample, SampleFigure } from "../../api/cluster-state.ts";
import { greatestOf, partOf, rounded, totalOf } from "./figures.ts";

export const HISTORY_MS = 3_600_000;
export const SAMPLE_INTERVAL_MS = 5000;
/** Refreshes measure more often, and must not lengthen the history. */
const SAMPLE_DISTANCE_MS_MIN = 1500;
const SAMPLES_MAX = 800;

export function sampleFrom(totals: Readonly<Record<SampleFigure, PartialSum>>, atMs: number): Sample {
  const figures = Object.keys(totals) as SampleFigure[];
  const partial = figures.filter((figure) => totals[figure].isPartial && totals[figure].value !== null);
  return {
    atMs,
    recordsPerSecond: rounded(totals.recordsPerSecond.value),
    sizeBytes: totals.sizeBytes.value,
    greatestLagRecords: totals.greatestLagRecords.value,
    ...(partial.length > 0 && { partial }),
  };
}

export function sampleOf({ topics, groups }: Pick<ClusterState, "topics" | "groups">, atMs: number): Sample {
  const external = topics.filter(({ isInternal }) => !isInternal);
  // A group without offsets has no lag, and one that the viewer may not describe is not part of the figures.
  const lags = groups.filter(({ lagRecords, isLagPartial }) => lagRecords !== null || isLagPartial === true);
  const totals = {
    recordsPerSecond: totalOf(external.map((topic) => partOf(topic.recordsPerSecond, topic.isRatePartial))),
    sizeBytes: totalOf(topics.map(({ sizeBytes }) => partOf(sizeBytes))),
    greatestLagRecords:
      lags.length === 0 && groups.length > 0
        ? partOf(null)
        : greatestOf(lags.map(({ lagRecords, isLagPartial }) => partOf(lagRecords, isLagPartial))),
  };
  return sampleFrom(totals, atMs);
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
