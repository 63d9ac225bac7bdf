import type { GroupOffset } from "../../../client/admin/group-admin.ts";
import { knownBounds } from "../../../client/admin/known-offsets.ts";
import {
  partitionsToReset,
  type PlannedOffset,
  planReset,
  type ResetTarget,
} from "../../../client/admin/offset-reset.ts";
import { byTopic, type TopicPartition, topicPartitionKey } from "../../../client/topic-partition.ts";
import type { InputOf } from "../../api/api.ts";
import {
  type OffsetChange,
  type OffsetTarget,
  type PreviewedChange,
  RESET_PARTITIONS_MAX,
  type ResetOutcome,
  type ResetPreview,
} from "../../api/groups.ts";
import { ProblemError } from "../../api/problem.ts";
import { denied, needing } from "../authorization.ts";
import type { Viewer } from "../route.ts";
import { inspectorOf } from "./group-inspector.ts";
import { allows, describeTopics } from "./partition-logs.ts";

function resetTargetOf(target: OffsetTarget): ResetTarget {
  if (target.kind === "time") return { kind: "time", timestampMs: BigInt(target.timestampMs) };
  if (target.kind === "offset") return { kind: "offset", offset: BigInt(target.offset), label: "offset" };
  return target.kind === "shift" ? { kind: "shift", by: BigInt(target.by) } : target;
}

/** @param recordsEnd  The offset after the partition's last record. */
export function previewedChange(planned: PlannedOffset, recordsEnd = Number(planned.end)): PreviewedChange {
  const { topic, partition, committed, offset, beginning, end } = planned;
  // Deleted records, and the markers and aborted records that the lag omits, are neither repeated nor skipped.
  const stored = (at: bigint): number => Math.max(Number(beginning), Math.min(Number(at), recordsEnd, Number(end)));
  return {
    topic,
    partition,
    from: committed?.toString() ?? null,
    to: offset.toString(),
    skippedRecords: committed === null ? null : stored(offset) - stored(committed),
    offsetsToEnd: Number(end - offset),
  };
}

async function previewedChanges({ admin }: Viewer, planned: readonly PlannedOffset[]): Promise<PreviewedChange[]> {
  const queries = planned.map(({ topic, partition, beginning }) => ({ topic, partition, from: Number(beginning) }));
  const logs = await knownBounds(admin, queries);
  return planned.map((one) => previewedChange(one, logs.get(topicPartitionKey(one))?.bounds?.recordsEnd));
}

export async function previewReset(viewer: Viewer, input: InputOf<"groups.previewReset">): Promise<ResetPreview> {
  const inspector = inspectorOf(viewer);
  const { id, topics } = input;
  const { kind, authorizedOperations } = await inspector.find(id);
  const [hidden] = (
    await describeTopics(
      viewer.admin,
      topics.map(({ topic }) => topic),
    )
  ).denied;
  if (hidden !== undefined) throw denied(viewer, { operation: "DESCRIBE", resource: "topic", name: hidden });
  const places: TopicPartition[] = [];
  for (const { topic, partitions } of topics) {
    for (const place of await partitionsToReset(inspector.groups, topic, partitions)) places.push(place);
    if (places.length > RESET_PARTITIONS_MAX) {
      const message = `one reset changes at most ${RESET_PARTITIONS_MAX} partitions; select fewer`;
      throw new ProblemError({ kind: "limit", message });
    }
  }
  const planned = await planReset(inspector.groups, { id, kind, places, target: resetTargetOf(input.target) });
  const added = planned.filter(({ committed }) => committed === null);
  let whyNoUndo: string | null = null;
  if (added.length > 0 && !allows(authorizedOperations, "DELETE")) {
    whyNoUndo = "removing a first offset needs an ACL that allows DELETE on the group";
  } else if (kind === "share" && keepsOffsetsBeside(added, await inspector.groups.committed(id, kind, added))) {
    whyNoUndo = "a share group cannot lose the offset of a single partition";
  }
  return { changes: await previewedChanges(viewer, planned), whyNoUndo };
}

/** Whether other partitions of the topics of `places` have offsets. A share group can only lose all of a topic's. */
function keepsOffsetsBeside(places: readonly TopicPartition[], committed: readonly GroupOffset[]): boolean {
  const [topics, keys] = [byTopic(places), new Set(places.map(topicPartitionKey))];
  return committed.some((one) => topics.has(one.topic) && !keys.has(topicPartitionKey(one)));
}

interface Current {
  /** Both by partition key. */
  readonly committed: ReadonlyMap<string, bigint>;
  readonly bounds: ReadonlyMap<string, { readonly beginning: bigint; readonly end: bigint }>;
  readonly isUndo: boolean;
}

const offsetTextOf = (place: TopicPartition, committed: Current["committed"]): string | null =>
  committed.get(topicPartitionKey(place))?.toString() ?? null;

/** Without those that an earlier request has applied before it failed, or before its response was lost. */
export const remainingChanges = (changes: readonly OffsetChange[], committed: Current["committed"]): OffsetChange[] =>
  changes.filter((change) => change.from === change.to || offsetTextOf(change, committed) !== change.to);

/** Why the changes no longer do what was shown; null if they still do. */
export function whyStale(changes: readonly OffsetChange[], { committed, bounds, isUndo }: Current): string | null {
  for (const change of changes) {
    const { from, to } = change;
    const name = `${change.topic}-${change.partition}`;
    const log = bounds.get(topicPartitionKey(change));
    if (log === undefined) return `partition ${name} no longer exists`;
    const now = offsetTextOf(change, committed);
    if (now !== from) return `the committed offset of ${name} has changed from ${from ?? "none"} to ${now ?? "none"}`;
    if (!isUndo && to !== null && (BigInt(to) < log.beginning || BigInt(to) > log.end)) {
      return `offset ${to} is no longer in ${name}, which now has offsets ${log.beginning} to ${log.end}`;
    }
  }
  return null;
}

export async function applyReset(
  viewer: Viewer,
  { id, changes, isUndo }: InputOf<"groups.reset">,
): Promise<ResetOutcome> {
  const inspector = inspectorOf(viewer);
  const { groups } = inspector;
  const { kind, members } = await inspector.find(id);
  if (members.length > 0) return { kind: "active", memberCount: members.length };
  // A coordinator commits the offsets of the allowed topics even if it denies another topic of the request.
  const { topics, denied: hidden } = await describeTopics(viewer.admin, [...byTopic(changes).keys()]);
  const unreadable = hidden[0] ?? [...topics].find(([, { mayRead }]) => !mayRead)?.[0];
  if (unreadable !== undefined) throw denied(viewer, { operation: "READ", resource: "topic", name: unreadable });
  const bounds = await groups.bounds(changes);
  const offsets = await groups.committed(id, kind, changes);
  const committed = new Map(offsets.map((one) => [topicPartitionKey(one), one.offset]));
  const remaining = remainingChanges(changes, committed);
  const reason = whyStale(remaining, { committed, bounds, isUndo });
  if (reason !== null) return { kind: "stale", reason };
  const deleted = remaining.filter(({ to }) => to === null);
  if (kind === "share" && keepsOffsetsBeside(deleted, offsets)) {
    return { kind: "stale", reason: "the share group now has offsets for other partitions of the same topic" };
  }
  const commits = remaining.flatMap(({ topic, partition, to }) =>
    to === null ? [] : [{ topic, partition, offset: BigInt(to) }],
  );
  const withAcl = (operation: string, request: () => Promise<void>): Promise<void> =>
    needing(viewer, [{ operation, resource: "group", name: id }], request);
  if (deleted.length > 0) await withAcl("DELETE", () => groups.deleteOffsets(id, kind, deleted));
  try {
    if (commits.length > 0) await withAcl("READ", () => groups.commit(id, kind, commits));
  } catch (error) {
    if (deleted.length === 0 || !Error.isError(error)) throw error;
    const message = `the added offsets were removed, but restoring the others failed: ${error.message}`;
    throw new ProblemError({ kind: "unknown-outcome", message });
  } finally {
    inspector.forget(id);
  }
  return { kind: "applied" };
}
