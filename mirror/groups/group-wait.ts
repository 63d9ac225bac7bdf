import { TidemarkError } from "#base/errors.ts";
import { byTopic } from "../../client/topic-partition.ts";
import { isSelectedTopic } from "../metadata/topic-plan.ts";
import type { ComparedGroups } from "./compare.ts";
import { Coordinators } from "./coordinators.ts";
import { type ConfigFinding, compareGroupConfigs } from "./group-configs.ts";
import { pairsText, unreadableIssue } from "./group-issues.ts";
import type { GroupClusters } from "./logs.ts";
import { readSource } from "./read-groups.ts";

/**
 * What to wait for before a group can start in the target; null if nothing.
 * @throws TidemarkError if waiting cannot help.
 */
export function awaitedFor(id: string, { groups, transientIssues }: ComparedGroups): string | null {
  const transient = transientIssues.find(({ name }) => name === id || name === "*");
  if (transient !== undefined) return transient.message;
  const group = groups.find((one) => one.id === id);
  if (group === undefined) {
    const remedy = "check its name, and `tidemark mirror status`";
    throw new TidemarkError("BAD_INPUT", `group ${id} has no offsets of topics that are mirrored; ${remedy}`);
  }
  // A redelivery is only a warning: the start offsets are copied.
  const issue = group.issues.find(({ isExpected, reason }) => !isExpected && reason !== "ShareRecordsRedelivered");
  if (issue !== undefined) throw new TidemarkError("REFUSED", `group ${id}: ${issue.message}`);
  if (group.hasSourceMembers) return "it has members in the source; stop its consumers";
  // A group whose topics are all promoted has the state `moved`, even if no client has used it.
  const isUnused = group.state !== "moved" || group.issues.some(({ reason }) => reason === "SourceOffsetsDeleted");
  if (isUnused && group.offsets.every(({ source }) => source === null)) {
    const problem = `group ${id} has no offsets in the source (${pairsText(group.offsets)})`;
    throw new TidemarkError("REFUSED", `${problem}; check those in the target before you start its consumers`);
  }
  if (group.pending.length === 0) return null;
  return `its offsets are not copied yet (${pairsText(group.pending)}); the mirror must run, and select this group`;
}

/**
 * Returns a warning for each share group whose configs are unknown.
 * @throws TidemarkError if a group must not start with the target's configs.
 */
export async function checkGroupConfigs(clusters: GroupClusters, { groups }: ComparedGroups): Promise<string[]> {
  const ids = groups.flatMap(({ id, kind }) => (kind === "share" ? id : []));
  const findings = await compareGroupConfigs(clusters, ids);
  const textOf = ({ id, message, remedy }: ConfigFinding): string => `group ${id}: ${message}; ${remedy}`;
  const failures = findings.filter(({ verdict }) => verdict !== "unknown");
  if (failures.length > 0) throw new TidemarkError("REFUSED", failures.map(textOf).join("; "));
  return findings.map(textOf);
}

/** The compared groups that also have offsets of a selected topic which is not copied, such as a failed one. */
export async function uncopiedTopics(
  { source, settings }: GroupClusters,
  { plans, topics: compared }: ComparedGroups,
): Promise<{ id: string; reason: string }[]> {
  const listed = (await source.call((kafka) => kafka.metadata(null))).topics.flatMap(({ name, isInternal }) =>
    name && isSelectedTopic(settings.topics, { name, isInternal }) ? [name] : [],
  );
  const topics = new Set(listed);
  for (const { name } of compared) topics.delete(name);
  if (topics.size === 0) return [];
  const coordinators = new Coordinators(source);
  const selection = { ids: plans.map(({ id }) => id), topics, listing: await coordinators.list() };
  return [...(await readSource(coordinators, selection, new Set()))].flatMap(([id, offsets]) => {
    if (Error.isError(offsets)) return { id, reason: unreadableIssue(id, "source", offsets).message };
    const remedy = "see `tidemark mirror status`, or exclude the topic with --topics";
    return offsets.length === 0 ? [] : { id, reason: `its topic ${offsets[0]!.topic} is not being copied; ${remedy}` };
  });
}

/** A group moves as a whole, so a later mirror does not copy its offsets of the topics that are not selected now. */
export async function unselectedTopicWarnings(
  { source, settings }: GroupClusters,
  ids: readonly string[],
): Promise<string[]> {
  const unselected = (await source.call((kafka) => kafka.metadata(null))).topics.flatMap(({ name, isInternal }) =>
    name && !isInternal && !isSelectedTopic(settings.topics, { name, isInternal }) ? [name] : [],
  );
  if (unselected.length === 0) return [];
  const coordinators = new Coordinators(source);
  const selection = { ids, topics: new Set(unselected), listing: await coordinators.list() };
  return [...(await readSource(coordinators, selection, new Set()))].flatMap(([id, offsets]) => {
    if (Error.isError(offsets)) return `group ${id}: ${unreadableIssue(id, "source", offsets).message}`;
    if (offsets.length === 0) return [];
    return (
      `group ${id} also has offsets of unselected topics (${[...byTopic(offsets).keys()].sort().join(", ")}), which ` +
      "are not copied once it has moved; mirror these topics first, or set the offsets with " +
      "`tidemark groups reset GROUP --topic TOPIC --to OFFSET`"
    );
  });
}
