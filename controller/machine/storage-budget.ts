import type { TopicRow } from "#contract/rows.ts";
import { countingNamespaceOf, limitsIn } from "#contract/tenancy.ts";
import { STORAGE_VERDICTS, type StorageVerdict, type TopicBudget } from "#contract/tenant-storage.ts";
import type { State } from "./state.ts";

/* The rules of a tenant's storage budget. Its verdict is stored in the rows of the tenant's topics. */

/** Fractions of the budget. A verdict ends well below its start, because each change rewrites the tenant's rows. */
const THROTTLED = { above: 0.95, until: 0.9 };
const EXCEEDED = { above: 1, until: 0.95 };
/** With three replicas, the active segments then take less than a tenth of the budget. */
const SEGMENTS_PER_PARTITION = 32;
/** Kafka's lowest `segment.bytes`, and its default. */
const SEGMENT_BYTES = { min: 1024 ** 2, max: 1024 ** 3 };

export interface StorageSample {
  /** Of the partitions that have been reported. */
  readonly knownBytes: number;
  /** False if the tenant may use more than `knownBytes`. Such a sample can only make the verdict stricter. */
  readonly isConclusive: boolean;
}

const NO_SAMPLE: StorageSample = { knownBytes: 0, isConclusive: false };

export const budgetBytesOf = ({ tenancy }: State, namespace: string | undefined): number | undefined =>
  namespace === undefined ? undefined : limitsIn(tenancy, namespace).maxStorageBytes;

/** The strictest verdict of the tenant's topics. They differ only after an interrupted commit, or a restore. */
export function storedVerdictOf({ usages }: State, namespace: string): StorageVerdict {
  const { throttledCount = 0, exceededCount = 0 } = usages.get(namespace) ?? {};
  return exceededCount > 0 ? "exceeded" : throttledCount > 0 ? "throttled" : "ok";
}

function nextVerdict(stored: StorageVerdict, sample: StorageSample, budgetBytes: number): StorageVerdict {
  const isAbove = (fraction: number): boolean => sample.knownBytes > fraction * budgetBytes;
  const isExceeded = isAbove(stored === "exceeded" ? EXCEEDED.until : EXCEEDED.above);
  const isThrottled = isAbove(stored === "ok" ? THROTTLED.above : THROTTLED.until);
  const measured = isExceeded ? "exceeded" : isThrottled ? "throttled" : "ok";
  const isMilder = STORAGE_VERDICTS.indexOf(measured) < STORAGE_VERDICTS.indexOf(stored);
  return isMilder && !sample.isConclusive ? stored : measured;
}

/** A power of two, so that few new partitions change the rows of the tenant's other topics. */
function segmentBytesOf({ budgetBytes, partitionCount }: { budgetBytes: number; partitionCount: number }): number {
  const bytes = 2 ** Math.floor(Math.log2(budgetBytes / (partitionCount * SEGMENTS_PER_PARTITION)));
  return Math.min(SEGMENT_BYTES.max, Math.max(SEGMENT_BYTES.min, bytes));
}

/** @returns the same row if nothing changes. */
function withBudget(topic: TopicRow, budget: TopicBudget | undefined): TopicRow {
  if (topic.budget?.verdict === budget?.verdict && topic.budget?.segmentBytes === budget?.segmentBytes) return topic;
  const { budget: _, ...row } = topic;
  return budget === undefined ? row : { ...row, budget };
}

/** A new topic, or one that moves to another namespace, gets that namespace's verdict. `state` is that before. */
export function withTenantBudget(state: State, topic: TopicRow): TopicRow {
  const namespace = countingNamespaceOf(topic);
  const before = state.topics.get(topic.topicId);
  if (before !== undefined && countingNamespaceOf(before) === namespace) return topic;
  const budgetBytes = budgetBytesOf(state, namespace);
  if (namespace === undefined || budgetBytes === undefined) return withBudget(topic, undefined);
  const partitionCount = (state.usages.get(namespace)?.partitionCount ?? 0) + topic.partitionCount;
  const segmentBytes = segmentBytesOf({ budgetBytes, partitionCount });
  return withBudget(topic, { verdict: storedVerdictOf(state, namespace), segmentBytes });
}

/** The rows that the samples, by namespace, and the current budgets change. */
export function revisedBudgets(state: State, samples: ReadonlyMap<string, StorageSample>): TopicRow[] {
  const budgetOf = (namespace: string, topics: readonly TopicRow[]): TopicBudget | undefined => {
    const budgetBytes = budgetBytesOf(state, namespace);
    if (budgetBytes === undefined) return undefined;
    const verdict = nextVerdict(storedVerdictOf(state, namespace), samples.get(namespace) ?? NO_SAMPLE, budgetBytes);
    // The tenant cannot free the space of a topic whose retention a restore has paused.
    const isSpared = verdict === "exceeded" && topics.some(({ isRetentionPaused }) => isRetentionPaused);
    const partitionCount = topics.reduce((sum, topic) => sum + topic.partitionCount, 0);
    return { verdict: isSpared ? "throttled" : verdict, segmentBytes: segmentBytesOf({ budgetBytes, partitionCount }) };
  };
  const revised: TopicRow[] = [];
  for (const [namespace, topics] of Map.groupBy(state.topics.values(), countingNamespaceOf)) {
    const budget = namespace === undefined ? undefined : budgetOf(namespace, topics);
    for (const topic of topics) {
      const row = withBudget(topic, budget);
      if (row !== topic) revised.push(row);
    }
  }
  return revised;
}
