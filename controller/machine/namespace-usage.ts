import type { TopicRow } from "#contract/rows.ts";
import { countingNamespaceOf } from "#contract/tenancy.ts";

export interface NamespaceUsage {
  readonly partitionCount: number;
  /** The numbers of topics with these verdicts of the storage budget. */
  readonly throttledCount: number;
  readonly exceededCount: number;
}

/** By namespace. It is updated with each topic, so that checking a limit reads no other topic. */
export type NamespaceUsages = ReadonlyMap<string, NamespaceUsage>;

type ChangingUsages = Pick<NamespaceUsages, "get"> & {
  set(namespace: string, usage: NamespaceUsage): void;
  delete(namespace: string): void;
};

export function countUsage(usages: ChangingUsages, topic: TopicRow | undefined, sign: 1 | -1): void {
  const namespace = topic && countingNamespaceOf(topic);
  if (topic === undefined || namespace === undefined) return;
  const before = usages.get(namespace);
  const partitionCount = (before?.partitionCount ?? 0) + sign * topic.partitionCount;
  const throttledCount = (before?.throttledCount ?? 0) + (topic.budget?.verdict === "throttled" ? sign : 0);
  const exceededCount = (before?.exceededCount ?? 0) + (topic.budget?.verdict === "exceeded" ? sign : 0);
  if (partitionCount === 0) usages.delete(namespace);
  else usages.set(namespace, { partitionCount, throttledCount, exceededCount });
}

export function usagesOf(topics: readonly TopicRow[]): NamespaceUsages {
  const usages = new Map<string, NamespaceUsage>();
  for (const topic of topics) countUsage(usages, topic, 1);
  return usages;
}
