import { TidemarkError } from "#base/errors.ts";
import { topicPartitionKey } from "../../client/topic-partition.ts";
import { compareGroups } from "./compare.ts";
import { Coordinators } from "./coordinators.ts";
import type { OffsetPair } from "./group-comparison.ts";
import { rejectionText, unreadableIssue } from "./group-issues.ts";
import { endsOf, type GroupClusters, type SourcedTopic, sourcedTopics } from "./logs.ts";
import { expectedOffsetOf, type GroupPlan } from "./offset-plan.ts";
import { type GroupCommit, markedCommits, plainCommits } from "./offset-requests.ts";
import { readTarget } from "./read-groups.ts";
import { targetStatus } from "../metadata/clusters.ts";

/* Carries the offsets of a moved group back to the source. Nothing else in mirror/ writes to the source. */

export interface GroupReturn {
  readonly id: string;
  readonly offsets: readonly OffsetPair[];
  /** Null: the group has not moved, so there is nothing to return. */
  readonly commit: GroupCommit | null;
}

const rejection = (id: string, reason: string): TidemarkError =>
  new TidemarkError("REFUSED", `cannot return group ${id}: ${reason}`);

/** Changes nothing. @throws TidemarkError REFUSED if any of the groups cannot be returned. */
export async function planReturns(clusters: GroupClusters, ids: readonly string[]): Promise<GroupReturn[]> {
  const stableTopics = new Set((await sourcedTopics(clusters)).map(({ name }) => name));
  const { groups, plans, topics, transientIssues } = await compareGroups(clusters, { ids, stableTopics });
  const [transient] = transientIssues;
  if (transient !== undefined) throw rejection(transient.name === "*" ? ids[0]! : transient.name, transient.message);
  await checkTopics(clusters, ids, topics);
  const ends = await endsOf(clusters.source, new Set(plans.flatMap(({ offsets }) => offsets.map((one) => one.topic))));
  return ids.map((id) => {
    const plan = plans.find((one) => one.id === id);
    if (plan !== undefined) return returnOf(plan, topics, ends);
    const unreadable = groups.find((one) => one.id === id)?.issues[0]?.message;
    throw rejection(id, unreadable ?? "it has no offsets of topics that are mirrored from this source; check its name");
  });
}

/** A group returns as a whole, so each of its mirrored or promoted topics must still equal the source's. */
async function checkTopics(
  { target }: GroupClusters,
  ids: readonly string[],
  compared: readonly SourcedTopic[],
): Promise<void> {
  const obstacles = new Map<string, string>();
  const comparedIds = new Set(compared.map(({ topicId }) => topicId));
  for (const { name, topicId, mirror } of (await targetStatus(target)).topics) {
    const differs = "so its offsets may differ from the source's; reset the group in the source by timestamp instead";
    if (mirror?.failure) obstacles.set(name, `has failed, ${differs}`);
    else if (mirror?.state !== "copying") obstacles.set(name, `is ${mirror ? "being " : ""}promoted, ${differs}`);
    else if (mirror.stall) obstacles.set(name, "has stalled; see `tidemark mirror status`");
    else if (!comparedIds.has(topicId))
      obstacles.set(name, "is not selected in this source; check --from and --topics");
  }
  const coordinators = new Coordinators(target);
  const selection = { ids, topics: new Set(obstacles.keys()), listing: await coordinators.list() };
  for (const [id, group] of await readTarget(coordinators, selection)) {
    if (Error.isError(group)) throw rejection(id, unreadableIssue(id, "target", group).message);
    const topic = group.offsets[0]?.topic;
    if (topic !== undefined) throw rejection(id, `its topic ${topic} ${obstacles.get(topic)}`);
  }
}

function returnOf(plan: GroupPlan, topics: readonly SourcedTopic[], ends: ReadonlyMap<string, bigint>): GroupReturn {
  const { id, kind, state, offsets, reading, hasSourceMembers, hasTargetMembers } = plan;
  if (hasSourceMembers || hasTargetMembers) {
    throw rejection(id, `it has members in the ${hasTargetMembers ? "target" : "source"}; stop its consumers first`);
  }
  if (state === "followed") return { id, offsets, commit: null };
  const isShareGroup = kind === "share";
  if ((reading.inTarget?.kind === "share") !== isShareGroup) {
    throw rejection(
      id,
      "only one cluster has a share group of this name; save the source's offsets, and delete its group",
    );
  }
  const topicIds = new Map(topics.map(({ name, topicId }) => [name, topicId]));
  const writes = reading.target.offsets.flatMap((stored) => {
    const { topic, partition, offset } = stored;
    if (offset < 0n) return [];
    const end = ends.get(topicPartitionKey(stored));
    if (end === undefined) throw rejection(id, `${topic}-${partition} is unavailable in the source; check its leader`);
    if (offset > end) {
      throw rejection(id, `its offset ${offset} of ${topic}-${partition} is beyond the source's end ${end}; reset it`);
    }
    // The leader epoch is dropped, because the clusters count their epochs separately.
    const expectedOffset = expectedOffsetOf(stored, isShareGroup);
    return { topic, partition, offset, expectedOffset, topicId: topicIds.get(topic)!, metadata: stored.metadata ?? "" };
  });
  return { id, offsets, commit: { isShareGroup, offsets: writes } };
}

/** Writes the source first: until the target's marks change, the mirror cannot copy the source's old offsets. */
export async function returnGroup({ source, target }: GroupClusters, { id, commit }: GroupReturn): Promise<void> {
  if (commit === null) return;
  const commits = new Map([[id, commit]]);
  const written = await new Coordinators(source).ask(commit.offsets.length > 0 ? [id] : [], plainCommits(commits));
  const inSource = written.get(id);
  if (Error.isError(inSource)) throw rejection(id, `the commit in the source failed: ${rejectionText(inSource)}`);
  const inTarget = (await new Coordinators(target).ask([id], markedCommits(commits, { isReturn: true }))).get(id);
  if (!Error.isError(inTarget)) return;
  const reason = `the source has its offsets, but the commit in the target failed: ${rejectionText(inTarget)}`;
  throw rejection(id, `${reason}, and repeat the command`);
}
