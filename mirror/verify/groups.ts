import type { MirrorIssue } from "#contract/mirror-report.ts";
import { unmatchedPatterns } from "#contract/name-patterns.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { readEach } from "../../client/schemas/registry/read-each.ts";
import { byTopic, topicPartitionKey } from "../../client/topic-partition.ts";
import { readGroups } from "../groups/compare.ts";
import type { GroupComparison, OffsetPair } from "../groups/group-comparison.ts";
import { compareGroupConfigs } from "../groups/group-configs.ts";
import { pairsText } from "../groups/group-issues.ts";
import { isCopied } from "../groups/logs.ts";
import type { GroupReading } from "../groups/offset-plan.ts";
import { type Difference, different, ofIssue, orUnverified, pending, unverified } from "./differences.ts";
import { judgeGroup } from "./group-offsets.ts";
import type { TopicPair } from "./topic-match.ts";
import { settled, type Verification } from "./verification.ts";

export const CONFIG_DIFFERS = "GroupConfigDiffers";

const groupNamed = (name: string) => ({ kind: "group", name }) as const;

/** Whether the target has the offset that the source had at first, or one that the source has committed since. */
function hasReached(first: OffsetPair, { source, target }: OffsetPair): boolean {
  if (first.source === null || source === null || target === null) return false;
  return target !== first.target && first.source <= target && target <= source;
}

/** A group that keeps committing never has equal offsets, so it is compared with those that were read first. */
export class AwaitedOffsets {
  /** By group, and then by `topicPartitionKey`. */
  readonly #first = new Map<string, ReadonlyMap<string, OffsetPair>>();
  #ids: ReadonlySet<string> | null = null;

  /** Takes a complete list of groups. Groups that are not in the first such list are newer than the verification. */
  limitTo(ids: readonly string[]): void {
    this.#ids ??= new Set(ids);
  }

  /** Those of the group's first pending offsets that have not been copied since. */
  remaining({ id, pending: offsets }: Pick<GroupComparison, "id" | "pending">): OffsetPair[] {
    if (this.#ids?.has(id) === false) return [];
    const first = this.#first.get(id) ?? new Map(offsets.map((pair) => [topicPartitionKey(pair), pair]));
    const remaining = offsets.filter((pair) => {
      const awaited = first.get(topicPartitionKey(pair));
      return awaited !== undefined && !hasReached(awaited, pair);
    });
    this.#first.set(id, new Map(remaining.map(topicPartitionKey).map((key) => [key, first.get(key)!])));
    return remaining;
  }
}

function unmatched(patterns: readonly string[], ids: readonly string[]): Difference[] {
  const message = "no group with offsets of the copied topics matches this pattern";
  return unmatchedPatterns(patterns, ids).flatMap((pattern) =>
    pattern === "*"
      ? []
      : unverified(groupNamed(pattern), message, "correct --groups, or grant Describe on the groups"),
  );
}

/** `readGroups` omits the topics that the source does not list, as happens briefly after its restart. */
export function omittedTopics(pairs: readonly TopicPair[], compared: readonly { name: string }[]): Difference[] {
  const names = new Set(compared.map(({ name }) => name));
  return pairs.flatMap(({ target }) => {
    // A failed or stalled topic has its own difference.
    if (names.has(target.name) || (target.mirror !== null && !isCopied(target))) return [];
    return { ...unverified(groupNamed("*"), `the offsets of topic ${target.name} were not compared`), isPending: true };
  });
}

/** The topics that the group's members consume in the source, also if they have never committed. */
async function consumedTopics(admin: GroupAdmin, { id, inSource, source }: GroupReading): Promise<string[]> {
  if (inSource === undefined || inSource.hasMembers === false) return [];
  const group = await admin.describe(id, inSource.kind);
  const hasMembers = group === null ? inSource.hasMembers === true : group.members.length > 0;
  if (!hasMembers) return [];
  const assigned = group?.members.flatMap(({ partitions }) => partitions) ?? [];
  // The assignment is unknown during a rebalance, and for a streams group.
  const isKnown = group?.state === "Stable" && assigned.length > 0;
  return [...byTopic(isKnown ? assigned : [...assigned, ...source]).keys()];
}

async function configDifferences(verification: Verification, ids: readonly string[]): Promise<Difference[]> {
  return (await compareGroupConfigs(verification, ids)).flatMap(({ id, verdict, message, remedy }) => {
    if (verdict === "different") return different(groupNamed(id), CONFIG_DIFFERS, { message, remedy });
    if (verdict === "unverified") return unverified(groupNamed(id), message, remedy);
    verification.notCompared.add("share group configs (DescribeConfigs on the groups)");
    return [];
  });
}

export async function groupDifferences(verification: Verification, pairs: readonly TopicPair[]): Promise<Difference[]> {
  const { settings, counts } = verification;
  if (settings.groups.length === 0) return [];
  const awaited = new AwaitedOffsets();
  const compare = async (): Promise<Difference[]> => {
    const query = { includesPromoted: true, createsNoTopic: true };
    const { readings, unreadable, listIssues, transientIssues, topics, logs } = await readGroups(verification, query);
    const omitted = omittedTopics(pairs, topics);
    if (omitted.length > 0) return omitted;
    const admin = new GroupAdmin(verification.source);
    const verdicts = await readEach(readings, async (reading) => {
      const isShare = reading.inSource?.kind === "share";
      return { id: reading.id, isShare, ...judgeGroup(reading, logs, await consumedTopics(admin, reading)) };
    });
    const compared = verdicts.filter(({ isCompared }) => isCompared);
    const ids = [...compared, ...unreadable].map(({ id }) => id);
    if (transientIssues.length === 0) awaited.limitTo(ids);
    counts.groups = compared.length;
    const transient = new Set(transientIssues);
    const differenceOf = (issue: MirrorIssue): Difference => ({
      ...ofIssue("group", issue),
      verdict: "unverified",
      isPending: transient.has(issue),
    });
    const behind = compared.flatMap((group) => {
      const offsets = awaited.remaining(group);
      if (offsets.length === 0) return [];
      const detail = offsets[0]!.source === offsets[0]!.target ? "the commit's metadata differs for " : "";
      return pending(groupNamed(group.id), "OffsetsDiffer", detail + pairsText(offsets));
    });
    const unread = [...listIssues, ...unreadable.flatMap(({ issues }) => issues)].map(differenceOf);
    const shares = compared.flatMap(({ id, isShare }) => (isShare ? id : []));
    const ofConfigs = await orUnverified(groupNamed("*"), configDifferences(verification, shares));
    const ofOffsets = [...compared.flatMap((one) => one.differences), ...behind];
    return [...unread, ...ofOffsets, ...ofConfigs, ...unmatched(settings.groups, ids)];
  };
  return settled(verification, () => orUnverified(groupNamed("*"), compare()));
}
