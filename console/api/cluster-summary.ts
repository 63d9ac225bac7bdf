import type { BrokerState, ClusterState, PartitionState, TopicState } from "./cluster-state.ts";
import { capitalized, counted, exact } from "./format.ts";

export interface ClusterSummary {
  readonly tone: "good" | "warning" | "bad";
  /** Says whether all is well and, if not, whether writes continue. */
  readonly sentence: string;
}

/** "broker 2 is down", "brokers 1 and 2 are down"; null for none. */
function brokersThat(brokers: readonly BrokerState[], [singular, plural]: readonly [string, string]): string | null {
  const ids = brokers.map(({ id }) => id);
  if (ids.length <= 1) return ids.length === 0 ? null : `broker ${ids[0]} ${singular}`;
  if (ids.length > 3) return `${ids.length} brokers ${plural}`;
  return `brokers ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)} ${plural}`;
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

/** For topics of which every partition has a leader, and is not known to be below min ISR. */
function outlookOf(topics: readonly TopicState[]): string | null {
  if (topics.length === 0) return null;
  const degraded = topics.filter(({ health }) => health === "under-replicated");
  if (degraded.some(({ minIsr }) => minIsr === null)) return "writes continue where min ISR is met";
  const isAtMinIsr = degraded.some(({ partitions, minIsr }) =>
    partitions.some(({ health, isr }) => health === "under-replicated" && isr.length === minIsr),
  );
  return isAtMinIsr ? "writes continue at min ISR" : "writes continue";
}

type Summarized = Pick<ClusterState, "failure" | "brokers" | "topics"> & Partial<Pick<ClusterState, "mirrorReport">>;

function mirrorTrouble({ topics, mirrorReport }: Summarized): string | null {
  const count = topics.filter(
    ({ mirror }) => mirror && (mirror.failure !== null || mirror.silentSeconds !== null),
  ).length;
  if (count > 0) return `${counted(count, "mirrored topic")} ${IS[count === 1 ? 0 : 1]} not being copied`;
  if (!mirrorReport) return null;
  const issueCount = mirrorReport.issues.length + mirrorReport.omittedCount;
  if (issueCount > 0) return `the mirror has ${counted(issueCount, "issue")}`;
  return mirrorReport.state === "current" ? null : "the mirror may have unreported issues";
}

function writesClause({ brokers, topics }: Summarized): string | null {
  // The controller has already reacted to a demoted broker.
  if (brokers.some(({ isUnreachable, degradation }) => isUnreachable && degradation?.state !== "demoted")) {
    return "writes may fail until the controller reacts";
  }
  const degraded = brokers.filter(({ degradation }) => degradation !== undefined);
  const affected = partitionsThat(topics, ({ isr }) => degraded.some(({ id }) => isr.includes(id)));
  return affected === 0 ? outlookOf(topics) : `writes to ${counted(affected, "partition")} may be delayed`;
}

export function summaryOf(state: Summarized): ClusterSummary {
  const { failure, brokers, topics } = state;
  if (failure !== null)
    return { tone: "bad", sentence: "The console cannot read the cluster; writes may or may not continue" };
  const withHealth = (health: PartitionState["health"]): number => partitionsThat(topics, (p) => p.health === health);
  const down = brokersThat(
    brokers.filter(({ isAlive }) => !isAlive),
    ["is down", "are down"],
  );
  // Without a controller, metadata goes on listing a dead broker as a leader and as in sync.
  const silent = brokersThat(
    brokers.filter(({ isUnreachable }) => isUnreachable),
    ["does not respond", "do not respond"],
  );
  const inState = (wanted: "demoted" | "suspect"): BrokerState[] =>
    brokers.filter(({ isAlive, degradation }) => isAlive && degradation?.state === wanted);
  const degraded = [
    brokersThat(inState("demoted"), ["is demoted", "are demoted"]),
    brokersThat(inState("suspect"), ["delays commits", "delay commits"]),
  ];
  const total = partitionsThat(topics, () => true);
  const failing = [
    clause(withHealth("offline"), HAS, "no leader, so reads and writes fail there"),
    clause(withHealth("under-min-isr"), IS, "below min ISR, so writes with acks=all fail there"),
  ];
  const unreadable = partitionsThat(topics, ({ isUnreadable }) => isUnreadable === true);
  const loss = clause(unreadable, HAS, "records that are damaged on every replica");
  if (failing.some(Boolean))
    return { tone: "bad", sentence: sentenceOf([down, silent, ...degraded, ...failing, loss]) };

  const damaged = partitionsThat(topics, ({ damaged = [], isUnreadable }) => damaged.length > 0 && !isUnreadable);
  const trouble = [
    down,
    silent,
    ...degraded,
    clause(withHealth("under-replicated"), IS, "under-replicated"),
    clause(damaged, HAS, "a damaged replica"),
    loss,
  ];
  if (trouble.some(Boolean)) {
    return {
      tone: loss === null ? "warning" : "bad",
      sentence: sentenceOf([...trouble, writesClause(state), mirrorTrouble(state)]),
    };
  }

  const [count, noun, condition] = total === 0 ? [brokers.length, "broker", "up"] : [total, "partition", "in sync"];
  const well = count === 1 ? `the ${noun} is ${condition}` : `all ${exact(count)} ${noun}s are ${condition}`;
  const [moving, mirrors] = [clause(withHealth("reassigning"), IS, "being reassigned"), mirrorTrouble(state)];
  return { tone: mirrors === null ? "good" : "warning", sentence: sentenceOf([well, moving, mirrors]) };
}
