import type { BrokerState, ClusterState, PartitionState, TopicState } from "./cluster-state.ts";
import { capitalized, counted, exact } from "./format.ts";

export interface ClusterSummary {
  readonly tone: "good" | "warning" | "bad";
  /** Says whether all is well and, if not, whether writes continue. */
  readonly sentence: string;
}

function downBrokers(brokers: readonly BrokerState[]): string | null {
  const ids = brokers.filter(({ isAlive }) => !isAlive).map(({ id }) => id);
  if (ids.length <= 1) return ids.length === 0 ? null : `broker ${ids[0]} is down`;
  return ids.length > 3
    ? `${ids.length} brokers are down`
    : `brokers ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)} are down`;
}

function partitionsThat(topics: readonly TopicState[], test: (partition: PartitionState) => boolean): number {
  let count = 0;
  for (const { partitions } of topics) for (const partition of partitions) if (test(partition)) count++;
  return count;
}

/** "1 partition is …" or "2 partitions are …"; null for none. */
const clause = (count: number, [singular, plural]: readonly [string, string], rest: string): string | null =>
  count === 0 ? null : `${counted(count, "partition")} ${count === 1 ? singular : plural} ${rest}`;

const IS = ["is", "are"] as const;
const HAS = ["has", "have"] as const;

const sentenceOf = (clauses: readonly (string | null)[]): string => capitalized(clauses.filter(Boolean).join("; "));

export function summaryOf(state: Pick<ClusterState, "failure" | "brokers" | "topics">): ClusterSummary {
  const { failure, brokers, topics } = state;
  if (failure !== null) return { tone: "bad", sentence: "No broker responds; it is not known whether writes continue" };
  const withHealth = (health: PartitionState["health"]): number => partitionsThat(topics, (p) => p.health === health);
  const down = downBrokers(brokers);
  const failing = [
    clause(withHealth("offline"), HAS, "no leader, so reads and writes fail there"),
    clause(withHealth("under-min-isr"), IS, "below min ISR, so writes with acks=all fail there"),
  ];
  const unreadable = partitionsThat(topics, ({ isUnreadable }) => isUnreadable === true);
  const loss = clause(unreadable, HAS, "records that are damaged on every replica");
  if (failing.some(Boolean)) return { tone: "bad", sentence: sentenceOf([down, ...failing, loss]) };

  const damaged = partitionsThat(topics, ({ damaged = [], isUnreadable }) => damaged.length > 0 && !isUnreadable);
  const trouble = [
    down,
    clause(withHealth("under-replicated"), IS, "under-replicated"),
    clause(damaged, HAS, "a damaged replica"),
    loss,
  ];
  if (trouble.some(Boolean)) {
    const isUncertain = topics.some(({ health, minIsr }) => health === "under-replicated" && minIsr === null);
    const writes = isUncertain ? "writes continue where min ISR is met" : "writes continue";
    return { tone: loss === null ? "warning" : "bad", sentence: sentenceOf([...trouble, writes]) };
  }

  const total = partitionsThat(topics, () => true);
  const [count, noun, condition] = total === 0 ? [brokers.length, "broker", "up"] : [total, "partition", "in sync"];
  const well = count === 1 ? `the ${noun} is ${condition}` : `all ${exact(count)} ${noun}s are ${condition}`;
  return { tone: "good", sentence: sentenceOf([well, clause(withHealth("reassigning"), IS, "being reassigned")]) };
}
