import type { GroupDetail, GroupPartition, LagCause, PartitionCondition } from "../../api/groups.ts";

/** The states of classic groups and of KIP-848 groups in which assignments change. */
const REBALANCING = ["PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"];
/** Consumers that commit without joining a group leave its protocol type empty. */
const CONSUMING = ["", "consumer", "share"];

interface GroupFacts extends Pick<GroupDetail, "state" | "protocolType" | "memberCount" | "partitions"> {
  readonly hasStandaloneConsumers: boolean;
}

/** The partition with the oldest next record or, among equals, with the greatest lag. */
function worstOf(partitions: readonly GroupPartition[]): GroupPartition {
  const timeOf = ({ next }: GroupPartition): number => next?.timestampMs ?? Number.MAX_SAFE_INTEGER;
  return partitions.reduce((a, b) =>
    (timeOf(a) - timeOf(b) || (b.lagRecords ?? 0) - (a.lagRecords ?? 0)) > 0 ? b : a,
  );
}

/** The most important reason for a group's lag, and the partition that shows it. */
export function lagCauseOf(group: GroupFacts): Pick<GroupDetail, "cause" | "focus"> {
  const { state, memberCount, partitions } = group;
  const having = (...conditions: PartitionCondition[]): GroupPartition[] =>
    partitions.filter(({ condition }) => conditions.includes(condition));
  const because = (cause: LagCause, affected: readonly GroupPartition[] = []) => ({
    cause,
    focus: affected.length === 0 ? null : { partition: worstOf(affected), count: affected.length },
  });
  const ifAny = (cause: LagCause, affected: readonly GroupPartition[]) =>
    affected.length === 0 ? null : because(cause, affected);
  const waiting = having("lagging", "stuck", "blocked");
  if (!CONSUMING.includes(group.protocolType) && partitions.length === 0) return because("not-consumers");
  return (
    ifAny("out-of-range", having("out-of-range")) ??
    (REBALANCING.includes(state) ? because("rebalancing", waiting) : null) ??
    ifAny("no-members", memberCount === 0 && !group.hasStandaloneConsumers ? waiting : []) ??
    ifAny("blocked", having("blocked")) ??
    ifAny("stuck", having("stuck")) ??
    ifAny("unavailable", having("unavailable")) ??
    ifAny("unassigned", memberCount === 0 ? [] : waiting.filter(({ members }) => members.length === 0)) ??
    ifAny("lagging", waiting) ??
    ifAny("markers-only", having("markers-only")) ??
    because(having("caught-up").length === 0 ? "no-offsets" : "caught-up")
  );
}
