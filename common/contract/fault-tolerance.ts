import { shortList } from "../base/short-list.ts";
import type { PartitionRow } from "./rows.ts";
import { FULL_FACTOR, MIN_ISR_KEY } from "./size-defaults.ts";

/* Advice on topics that tolerate no broker failure, for `tidemark status`, a Topic's status and the console. */

export interface FragileTopic {
  readonly topic: string;
  /** Of its weakest partition. The min ISR of that partition is the same number. */
  readonly replicationFactor: number;
}

const NAMED_MAX = 10;

/**
 * The lowest replication factor among the partitions that need all of their replicas; null if there is none. It judges
 * the target assignment, not the ISR, so the advice does not change during an incident.
 */
export function fragileFactorOf(
  rows: readonly Pick<PartitionRow, "replicas" | "removing" | "minIsr">[],
): number | null {
  let least: number | null = null;
  for (const { replicas, removing, minIsr } of rows) {
    const factor = replicas.length - removing.length;
    if (factor <= minIsr) least = Math.min(least ?? factor, factor);
  }
  return least;
}

/** What one failed broker does to `subject`, and the change that prevents it. */
export function faultToleranceAdvice(
  subject: string,
  { replicationFactor, brokers }: { replicationFactor: number; brokers: number },
): string {
  const isSingle = replicationFactor === 1;
  const wanted = isSingle && brokers !== 2 ? FULL_FACTOR : replicationFactor + 1;
  const verb = wanted > brokers ? `Scale to ${wanted} brokers and raise` : "Raise";
  const raise = `${verb} the replication factor to ${wanted}`;
  if (isSingle) return `One failed broker would take ${subject} offline (1 replica). ${raise}.`;
  return (
    `One failed broker would block writes with acks=all to ${subject} (${replicationFactor} replicas, min ISR ` +
    `${replicationFactor}). ${raise}, or set ${MIN_ISR_KEY}=${replicationFactor - 1} and accept fewer copies.`
  );
}

/** One piece of advice for each replication factor, the lowest first. */
export function clusterAdvice(fragile: readonly FragileTopic[], brokers: number): string[] {
  return [...Map.groupBy(fragile, ({ replicationFactor }) => replicationFactor)]
    .sort(([a], [b]) => a - b)
    .map(([replicationFactor, topics]) => {
      const names = topics.map(({ topic }) => topic).sort();
      return faultToleranceAdvice(shortList(names, NAMED_MAX), { replicationFactor, brokers });
    });
}
