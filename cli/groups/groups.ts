import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { withAdmin } from "../client/with-admin.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { byTopicAndNumber, type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";
import { endWithReader, warn } from "../terminal/exit.ts";
import { type Output, print, printLine } from "../terminal/table.ts";
import { GroupAdmin, type GroupView, hasMembers, noSuchGroup } from "../../client/admin/group-admin.ts";
import { knownBounds, partitionNames, unknownOffsetLines } from "../../client/admin/known-offsets.ts";
import { kafkaErrorIn } from "../../client/errors.ts";
import { partitionsToReset, planReset } from "../../client/admin/offset-reset.ts";
import { lagAt, lagQueries } from "../../client/admin/lag.ts";
import { resetTarget } from "./reset-target.ts";
import { resetWarnings } from "./reset-warnings.ts";

interface GroupOptions extends ClientOptions {
  readonly output: Output;
}

interface ResetOptions extends GroupOptions {
  readonly topic: string;
  readonly partition?: number;
  readonly to: string;
  readonly dryRun?: boolean;
}

const withGroupAdmin = <T>(options: ClientOptions, use: (admin: GroupAdmin) => Promise<T>): Promise<T> =>
  withAdmin(options, (client) => use(new GroupAdmin(client)));

/** `tidemark groups list`: every group, with its state. */
export async function listGroups(options: GroupOptions): Promise<void> {
  endWithReader();
  const [groups, offline] = await withGroupAdmin(
    options,
    async (admin) => [await admin.list(), await admin.offlineCoordinatorCount()] as const,
  );
  const rows = groups.map(({ id, state, protocolType, kind }) => [id, state, protocolType || "-", kind]);
  print(options.output, { json: groups, rows: [["GROUP", "STATE", "TYPE", "KIND"], ...rows] });
  if (offline > 0) warn(`warning: groups may be missing: ${offline} partitions of ${OFFSETS_TOPIC} have no leader`);
}

/** One partition that a group reads or has committed for. */
interface PartitionView extends TopicPartition {
  readonly committed: string | null;
  readonly end: string | null;
  readonly lag: string | null;
  readonly member: string | null;
}

/** `tidemark groups show`: members, committed offsets and lag. Prints what is known, and fails if anything is not. */
export async function showGroup(id: string, options: GroupOptions): Promise<void> {
  endWithReader();
  await withAdmin(options, async (client) => {
    const admin = new GroupAdmin(client);
    const group = await admin.describe(id);
    const unknown: string[] = [];
    const positions = await admin.positions(id, group?.kind ?? "classic").catch((error: unknown) => {
      if (group === null || !isTidemarkError(error) || kafkaErrorIn(error)?.isRetriable !== true) throw error;
      unknown.push(`the committed offsets are unknown: ${error.message}`);
      return { offsets: [], unknown: [] };
    });
    const committed = positions.offsets;
    if (group === null && committed.length === 0) throw noSuchGroup(id);
    const places = placesOf(group, [...committed, ...positions.unknown]);
    const logs = await knownBounds(client, lagQueries(places, committed));
    unknown.push(...unknownOffsetLines([...positions.unknown, ...logs.values()]));
    const boundsOf = (place: TopicPartition) => logs.get(topicPartitionKey(place))?.bounds;
    const offsets = new Map(committed.map((one) => [topicPartitionKey(one), one]));
    // Several members of a share group may read a partition.
    const owners = Map.groupBy(
      (group?.members ?? []).flatMap(({ id: owner, partitions: owned }) => owned.map((place) => ({ owner, place }))),
      ({ place }) => topicPartitionKey(place),
    );
    const partitions = places.map((place): PartitionView => {
      const offset = offsets.get(topicPartitionKey(place));
      const bounds = boundsOf(place);
      const member =
        owners
          .get(topicPartitionKey(place))
          ?.map(({ owner }) => owner)
          .join() ?? null;
      const text = (value: bigint | number | null | undefined): string | null => value?.toString() ?? null;
      return {
        ...place,
        committed: text(offset?.offset),
        end: text(bounds?.end),
        lag: text(lagAt(offset, bounds)),
        member,
      };
    });
    const { kind = "classic", state = "Empty", members = [] } = group ?? {};
    const json = { group: id, state, kind, members, partitions };
    const rows = partitions.map(({ topic, partition, committed: at, end, lag, member }) =>
      [topic, String(partition), at, end, lag, member].map((cell) => cell ?? "-"),
    );
    if (options.output === "table") {
      const count = members.length;
      printLine(`group ${id}: ${state}, ${count} ${count === 1 ? "member" : "members"}`);
    }
    print(options.output, {
      json,
      rows: [["TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "MEMBER"], ...rows],
    });
    const held = committed.filter((one) => {
      const bounds = boundsOf(one);
      return bounds && one.offset <= bounds.stable && bounds.stable < bounds.end;
    });
    if (held.length > 0 && options.output === "table") {
      warn(
        `the lag includes an open transaction in ${partitionNames(held)}; see \`tidemark transactions list --open\``,
      );
    }
    if (unknown.length > 0) throw new TidemarkError("PEER_UNREACHABLE", `group ${id}: ${unknown.join("; ")}`);
  });
}

function placesOf(group: GroupView | null, committed: readonly TopicPartition[]): TopicPartition[] {
  const owned = group?.members.flatMap(({ partitions }) => partitions) ?? [];
  const all = [...committed, ...owned].map(({ topic, partition }) => ({ topic, partition }));
  const places = new Map(all.map((place) => [topicPartitionKey(place), place]));
  return [...places.values()].sort(byTopicAndNumber);
}

/** `tidemark groups reset`: commits other offsets for a group that has no members now. */
export async function resetGroup(id: string, options: ResetOptions): Promise<void> {
  endWithReader();
  const target = resetTarget(options.to, Date.now());
  await withGroupAdmin(options, async (admin) => {
    const group = await admin.describe(id);
    if (group !== null && group.members.length > 0) throw hasMembers(id);
    const only = options.partition === undefined ? null : [options.partition];
    const places = await partitionsToReset(admin, options.topic, only);
    const kind = group?.kind ?? "classic";
    const planned = await planReset(admin, { id, kind, places, target });
    if (options.dryRun !== true) await admin.commit(id, kind, planned);
    const changes = planned.map(({ topic, partition, committed, offset }) => ({
      topic,
      partition,
      before: committed?.toString() ?? null,
      after: offset.toString(),
    }));
    const rows = changes.map((one) => [one.topic, String(one.partition), one.before ?? "-", one.after]);
    print(options.output, { json: changes, rows: [["TOPIC", "PARTITION", "BEFORE", "AFTER"], ...rows] });
    const advice = options.dryRun === true ? "" : " (--dry-run previews a reset)";
    const warnings = resetWarnings({ id, topic: options.topic, target, planned }, Date.now());
    for (const warning of warnings) warn(`warning: ${warning}${advice}`);
  });
}

/** `tidemark groups delete`: forgets a group that has no members, with all that it committed. */
export async function deleteGroup(id: string, options: GroupOptions): Promise<void> {
  await withGroupAdmin(options, (admin) => admin.delete(id));
  print(options.output, { json: { deleted: id }, rows: [[`group ${id} is deleted`]] });
}
