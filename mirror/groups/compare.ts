import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { MirrorIssue } from "#contract/mirror-report.ts";
import { isExclusion, matchesAny } from "#contract/name-patterns.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { topicPartitionKey } from "../../client/topic-partition.ts";
import { Coordinators, isTransient, type ListedGroup, type Listing } from "./coordinators.ts";
import type { GroupComparison } from "./group-comparison.ts";
import { incompleteListIssue, unreadableIssue } from "./group-issues.ts";
import { endsOf, type GroupClusters, isCopied, type SourcedTopic, sourcedTopics, stillInSource } from "./logs.ts";
import { type GroupPlan, type GroupReading, type Logs, planGroup, type TargetGroup } from "./offset-plan.ts";
import { readSource, readTarget } from "./read-groups.ts";

/** A cluster that is a mirror's target has these groups. */
export const OWN_GROUPS = "!tidemark-mirror-*";

export interface GroupQuery {
  /** Compares these groups instead of the selected ones. */
  readonly ids?: readonly string[];
  /** Also compares the offsets of promoted topics. */
  readonly includesPromoted?: boolean;
  /** Takes a cluster without an offsets topic for one without groups, because FindCoordinator would create it. */
  readonly createsNoTopic?: boolean;
  /** A group is unreadable while a transaction in the source commits one of its offsets of these topics. */
  readonly stableTopics?: ReadonlySet<string>;
}

export interface ComparedGroups {
  /** The groups with offsets of mirrored topics, and those that could not be read, by id. */
  readonly groups: readonly GroupComparison[];
  /** The issues of all groups, and `group:*` if a cluster's list of groups is incomplete. */
  readonly issues: readonly MirrorIssue[];
  /** Those of `issues` that a retry may resolve. */
  readonly transientIssues: readonly MirrorIssue[];
  /** Those of `groups` that were read. */
  readonly plans: readonly GroupPlan[];
  /** The compared topics. */
  readonly topics: readonly SourcedTopic[];
}

export interface ReadGroups extends Pick<ComparedGroups, "transientIssues" | "topics"> {
  readonly readings: readonly GroupReading[];
  readonly unreadable: readonly GroupComparison[];
  /** One for each cluster whose list of groups is incomplete. */
  readonly listIssues: readonly MirrorIssue[];
  readonly logs: Logs;
}

interface Failure {
  readonly group: GroupComparison;
  readonly error: Error;
}

type Listings = Readonly<Record<"source" | "target", Listing>>;

const NO_GROUP: TargetGroup = { hasMoved: false, offsets: [] };
const NOTHING: ReadGroups = {
  readings: [],
  unreadable: [],
  listIssues: [],
  transientIssues: [],
  topics: [],
  logs: { topics: new Map(), target: new Map(), sourceEndsBefore: new Map(), sourceEndsAfter: new Map() },
};

/** Compares the groups' offsets in both clusters, and changes nothing. */
export async function compareGroups(clusters: GroupClusters, query: GroupQuery = {}): Promise<ComparedGroups> {
  const { readings, unreadable, listIssues, transientIssues, topics, logs } = await readGroups(clusters, query);
  const plans = readings.map((reading) => planGroup(reading, logs)).filter(({ offsets }) => offsets.length > 0);
  const groups = [...plans, ...unreadable].sort((a, b) => (a.id < b.id ? -1 : 1));
  return { groups, plans, topics, transientIssues, issues: [...listIssues, ...groups.flatMap(({ issues }) => issues)] };
}

/**
 * Reads the target before the source, so a planned write whose expected offset still holds does not replace another
 * process's newer copy.
 */
export async function readGroups(clusters: GroupClusters, query: GroupQuery): Promise<ReadGroups> {
  if ((query.ids ?? clusters.settings.groups).length === 0) return NOTHING;
  const isCompared = (topic: SourcedTopic): boolean => isCopied(topic) || (!!query.includesPromoted && !topic.mirror);
  const before = (await sourcedTopics(clusters)).filter(isCompared);
  if (before.length === 0) return NOTHING;
  const { readings, failures, listings, sourceEndsBefore } = await readBoth(clusters, query, before);
  // Read after the offsets, so that none of them belongs to a re-created topic, or is limited by an old log end.
  const readIds = new Set(before.map(({ topicId }) => topicId));
  const after = (await sourcedTopics(clusters)).filter((topic) => isCompared(topic) && readIds.has(topic.topicId));
  const topics = await stillInSource(clusters, after);
  const logs = { ...(await logsOf(clusters, topics, readings)), sourceEndsBefore };
  const isIncomplete = ({ isComplete, groups: listed }: Listing): boolean =>
    !isComplete && !query.ids?.every((id) => listed.has(id));
  const ofLists = (["source", "target"] as const).filter((one) => isIncomplete(listings[one])).map(incompleteListIssue);
  const transientIssues = [...ofLists, ...failures.flatMap((one) => (isTransient(one.error) ? one.group.issues : []))];
  const unreadable = failures.map(({ group }) => group);
  return { readings, unreadable, listIssues: ofLists, transientIssues, topics, logs };
}

async function readBoth(
  clusters: GroupClusters,
  query: GroupQuery,
  compared: readonly SourcedTopic[],
): Promise<{ readings: GroupReading[]; failures: Failure[]; listings: Listings } & Pick<Logs, "sourceEndsBefore">> {
  const topics = new Set(compared.map(({ name }) => name));
  const [source, target] = [new Coordinators(clusters.source), new Coordinators(clusters.target)];
  const lists = { source: await source.list(), target: await target.list() };
  const selected = query.ids ?? selectedIds(clusters.settings.groups, lists);
  const described = await source.withMembers(lists.source, selected);
  const listings = { ...lists, source: await withNamedMembers(clusters, described, query) };
  const isSkipped = async (side: keyof Listings): Promise<boolean> =>
    query.createsNoTopic === true && listings[side].groups.size === 0 && (await lacksOffsetsTopic(clusters[side]));
  const currents = (await isSkipped("target"))
    ? new Map(selected.map((id) => [id, NO_GROUP]))
    : await readTarget(target, { ids: selected, topics, listing: listings.target });
  const named = new Set(query.ids ?? clusters.settings.groups);
  const promoted = promotedNames(compared);
  const ids = selected.filter(
    (id) => listings.source.groups.has(id) || named.has(id) || !isLocal(currents.get(id)!, promoted),
  );
  const hasShares = ids.some((id) => listings.source.groups.get(id)?.kind === "share");
  const sourceEndsBefore = await endsOf(clusters.source, hasShares ? topics : new Set());
  const originals = (await isSkipped("source"))
    ? new Map(ids.map((id) => [id, []]))
    : await readSource(source, { ids, topics, listing: listings.source }, query.stableTopics ?? new Set());
  const [readings, failures]: [GroupReading[], Failure[]] = [[], []];
  for (const id of ids) {
    const listed = { id, inSource: listings.source.groups.get(id), inTarget: listings.target.groups.get(id) };
    const current = unlistedShare(listings.target, listed.inTarget, listed) ?? currents.get(id)!;
    const original = unlistedShare(listings.source, listed.inSource, listed) ?? originals.get(id)!;
    if (Error.isError(original)) failures.push(failureOf(listed, "source", original));
    else if (!Error.isError(current)) readings.push({ ...listed, source: original, target: current });
    else if (original.length > 0 || isTransient(current)) failures.push(failureOf(listed, "target", current));
  }
  return { readings, failures, listings, sourceEndsBefore };
}

const promotedNames = (topics: readonly SourcedTopic[]): Set<string> =>
  new Set(topics.flatMap(({ name, mirror }) => (mirror === null ? name : [])));

async function lacksOffsetsTopic(client: GroupClusters["source"]): Promise<boolean> {
  const { topics } = await client.call((kafka) => kafka.metadata([OFFSETS_TOPIC]));
  return topics[0]?.errorCode === kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
}

/** A source omits the groups that the mirror may not describe, so a pattern without `*` counts as a group. */
function selectedIds(patterns: readonly string[], { source, target }: Listings): string[] {
  const literals = patterns.filter((pattern) => !pattern.includes("*") && !isExclusion(pattern));
  const ids = new Set([...source.groups.keys(), ...target.groups.keys(), ...literals]);
  return [...ids].filter((id) => id !== "" && matchesAny([...patterns, OWN_GROUPS], id));
}

/** Whether the target's group has nothing that the mirror would have to follow. */
const isLocal = (group: TargetGroup | Error, promoted: ReadonlySet<string>): boolean =>
  Error.isError(group)
    ? !isTransient(group)
    : group.hasMoved || group.offsets.every(({ topic, mark }) => mark?.hasMoved ?? promoted.has(topic));

/** A command must know whether its named groups have members, so a failure to describe one is thrown. */
async function withNamedMembers(
  { source }: GroupClusters,
  listing: Listing,
  { ids = [] }: GroupQuery,
): Promise<Listing> {
  const groups = new Map(listing.groups);
  for (const id of ids) {
    const listed = groups.get(id);
    if (listed?.hasMembers !== null) continue;
    groups.set(id, { ...listed, hasMembers: ((await new GroupAdmin(source).describe(id))?.members.length ?? 0) > 0 });
  }
  return { ...listing, groups };
}

type Listed = Pick<GroupReading, "id" | "inSource" | "inTarget">;

/** Start offsets are read only for listed share groups, so an incomplete list leaves them unknown. */
const unlistedShare = (listing: Listing, own: ListedGroup | undefined, { inSource, inTarget }: Listed): Error | null =>
  own === undefined && !listing.isComplete && (inSource ?? inTarget)?.kind === "share"
    ? new TidemarkError("PEER_UNREACHABLE", "the list of groups is incomplete")
    : null;

const failureOf = ({ id, inSource, inTarget }: Listed, cluster: keyof Listings, error: Error): Failure => ({
  error,
  group: {
    id,
    kind: (inSource ?? inTarget)?.kind ?? "classic",
    state: "blocked",
    hasSourceMembers: inSource?.hasMembers === true,
    hasTargetMembers: inTarget?.hasMembers === true,
    offsets: [],
    pending: [],
    issues: [unreadableIssue(id, cluster, error)],
  },
});

async function logsOf(
  clusters: GroupClusters,
  topics: readonly SourcedTopic[],
  readings: readonly GroupReading[],
): Promise<Omit<Logs, "sourceEndsBefore">> {
  const target = new Map(
    topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((log) => [topicPartitionKey({ topic, partition: log.partition }), log] as const),
    ),
  );
  // The end of a promoted topic in the target says nothing about its end in the source.
  const promoted = promotedNames(topics);
  const needingEnds = readings.flatMap(({ inSource, source }) =>
    source.filter(
      (one) =>
        inSource?.kind === "share" ||
        promoted.has(one.topic) ||
        one.offset > (target.get(topicPartitionKey(one))?.highWatermark ?? 0),
    ),
  );
  return {
    topics: new Map(topics.map(({ name, topicId, mirror }) => [name, { topicId, isPromoted: mirror === null }])),
    target,
    sourceEndsAfter: await endsOf(clusters.source, new Set(needingEnds.map(({ topic }) => topic))),
  };
}
