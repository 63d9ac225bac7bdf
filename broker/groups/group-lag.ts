import type { CommittedOffsets } from "./offsets/committed-offsets.ts";
import { partitionLag, type TopicBounds } from "./partition-lag.ts";

/** How far a group is behind in a topic. */
export interface GroupLag {
  readonly group: string;
  readonly topic: string;
  /** Records that still exist after the committed offset, for all partitions whose end is known. */
  readonly records: number;
}

/** A group with its committed offsets. */
export interface CommittingGroup {
  readonly id: string;
  readonly offsets: CommittedOffsets;
}

/** The partitions for which a group has committed an offset, by topic. */
export function committedPartitions(groups: Iterable<CommittingGroup>): Map<string, Set<number>> {
  const found = new Map<string, Set<number>>();
  for (const { offsets } of groups) {
    for (const topic of offsets.topics()) {
      const partitions = found.get(topic) ?? new Set();
      found.set(topic, partitions);
      for (const partition of offsets.of(topic).keys()) partitions.add(partition);
    }
  }
  return found;
}

/**
 * The lag of each group in each topic, the greatest first. Topics without a known end are left out: 0 would be wrong.
 */
export function lagsOf(groups: Iterable<CommittingGroup>, bounds: TopicBounds): GroupLag[] {
  const lags: GroupLag[] = [];
  for (const { id: group, offsets } of groups) {
    for (const topic of offsets.topics()) {
      let records = 0;
      let isKnown = false;
      for (const [partition, { offset }] of offsets.of(topic)) {
        const log = bounds.get(topic)?.get(partition);
        if (log === undefined) continue;
        isKnown = true;
        records += partitionLag(offset, log);
      }
      if (isKnown) lags.push({ group, topic, records });
    }
  }
  return lags.sort((a, b) => b.records - a.records);
}
