import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { kafkaErrorIn } from "../../client/errors.ts";
import { type Committed, commitOffsets, fetchOffsets } from "../../client/group-offsets.ts";
import type { Connection } from "../../client/network/connection.ts";
import { readEach } from "../../client/schemas/registry/read-each.ts";
import { topicPartitionKey } from "../../client/topic-partition.ts";
import type { MirrorContext } from "../context.ts";
import { copiedTopics, sourceTopics, warningOnce } from "./clusters.ts";
import {
  type Commits,
  changedOffsets,
  hasFinalEnds,
  hasMoved,
  limitedOffsets,
  withOffsets,
  writtenOffsets,
} from "./offset-plan.ts";

type Group = Awaited<ReturnType<GroupAdmin["list"]>>[number];

/** A source that is itself a mirror's target has these groups. */
export const OWN_GROUPS = "!tidemark-mirror-*";

const atCoordinator = <T>(client: AdminClient, id: string, send: (to: Connection) => Promise<T>): Promise<T> =>
  client.call((kafka) =>
    kafka.withRetries(async () => send(await kafka.connection(await kafka.coordinator("group", id)))),
  );

/** Waits for the transactions that commit offsets of `stableTopics`. */
async function offsetsOf(client: AdminClient, group: Group, stableTopics?: ReadonlySet<string>): Promise<Committed[]> {
  const { id, kind } = group;
  if (kind === "share") return new GroupAdmin(client).committed(id, kind);
  const offsets = await atCoordinator(client, id, async (to) => {
    const all = await fetchOffsets(to, id, null, { includesMetadata: true });
    const { stable = [], other = [] } = Object.groupBy(all, ({ topic }) =>
      stableTopics?.has(topic) ? "stable" : "other",
    );
    if (stable.length === 0) return all;
    return [...other, ...(await fetchOffsets(to, id, stable, { includesMetadata: true, requiresStable: true }))];
  });
  return offsets.filter(({ offset }) => offset >= 0n);
}

/** Copies the committed offsets of consumer groups, and the start offsets of share groups. */
export class GroupCopier {
  readonly #context: MirrorContext;
  readonly #warn: Logger["warn"];
  /** By group. */
  readonly #commits = new Map<string, Commits>();

  constructor(context: MirrorContext) {
    this.#context = context;
    this.#warn = warningOnce(context);
  }

  /**
   * Calls must not overlap. A group that can never be copied is logged; after a transient failure, the other groups are
   * copied and the call rejects.
   * @param closing  The topics for which this copy is the last.
   */
  async copy(closing?: ReadonlySet<string>): Promise<void> {
    const { source, target, settings } = this.#context;
    if (settings.groups.length === 0 || (await copiedTopics(this.#context)).length === 0) return;
    const patterns = [...settings.groups, OWN_GROUPS];
    const listed = await new GroupAdmin(source).list({ streamsAs: "consumer" });
    const groups = listed.filter(({ id }) => id !== "" && matchesAny(patterns, id));
    const failures: TidemarkError[] = [];
    if ((await new GroupAdmin(source).offlineCoordinatorCount()) > 0) {
      failures.push(new TidemarkError("PEER_UNREACHABLE", "some of the source's groups have no coordinator"));
    }
    const attempt = <T>(group: Group, work: Promise<T>): Promise<T | null> =>
      work.catch((error: unknown) => this.#failed(group, error, failures));
    const originals = await readEach(groups, (group) => attempt(group, offsetsOf(source, group, closing)));

    // Read after the offsets, so that none of them belongs to a topic that the source has re-created.
    const ends = await this.#highWatermarks(closing);
    const locals = new Map((await new GroupAdmin(target).list()).map((group) => [group.id, group]));
    // The list omits the groups of an offline coordinator.
    if ((await new GroupAdmin(target).offlineCoordinatorCount()) === 0) {
      for (const id of this.#commits.keys()) if (!locals.has(id)) this.#commits.delete(id);
    }
    await readEach([...groups.entries()], async ([index, group]) => {
      const offsets = (originals[index] ?? []).filter((one) => ends.has(topicPartitionKey(one)));
      if (offsets.length > 0) await attempt(group, this.#commit(group, locals.get(group.id), { offsets, ends }));
    });
    if (failures.length > 0) throw failures[0];
  }

  #failed({ id }: Group, error: unknown, failures: TidemarkError[]): null {
    if (!isTidemarkError(error)) throw error;
    if (error.isRetriable || kafkaErrorIn(error)?.isRetriable) failures.push(error);
    else this.#warn("group offsets are not copied", { group: id, reason: error.message });
    return null;
  }

  async #highWatermarks(closing: ReadonlySet<string> = new Set()): Promise<Map<string, bigint>> {
    const ids = new Map((await sourceTopics(this.#context, null)).map((one) => [one.name, one.sourceTopicId]));
    const topics = (await copiedTopics(this.#context)).filter((one) => ids.get(one.name) === one.mirror?.sourceTopicId);
    const ready = new Set(topics.filter(hasFinalEnds).map(({ name }) => name));
    const unready = [...closing].find((name) => !ready.has(name));
    if (unready !== undefined) {
      throw new TidemarkError("PEER_UNREACHABLE", `the end offsets of topic ${unready} are unknown; check its leaders`);
    }
    return new Map(
      topics.flatMap(({ name: topic, partitions }) =>
        partitions.map((one) => [topicPartitionKey({ topic, ...one }), BigInt(one.highWatermark)] as const),
      ),
    );
  }

  async #commit(
    group: Group,
    local: Group | undefined,
    { offsets, ends }: { offsets: readonly Committed[]; ends: ReadonlyMap<string, bigint> },
  ): Promise<void> {
    const { target } = this.#context;
    const { id, kind } = group;
    const skip = (reason: string): void => this.#warn("group offsets are not copied", { group: id, reason });
    if (local !== undefined && (local.kind === "share") !== (kind === "share")) {
      return skip(`the target has a ${local.kind} group of that name`);
    }
    if (local !== undefined && !["Empty", "Dead"].includes(local.state)) return skip("it has members in the target");
    const currents = await offsetsOf(target, group);
    // Its coordinator was offline, so it is unknown whether the group has had members.
    if (local === undefined && currents.length > 0) {
      throw new TidemarkError("PEER_UNREACHABLE", `the target has offsets of group ${id}, but has not listed it`);
    }
    const written = writtenOffsets(this.#commits.get(id) ?? { written: new Map(), uncertain: [] }, currents);
    const state = {
      source: offsets,
      target: currents.filter((one) => ends.has(topicPartitionKey(one))),
      written,
      hadMembers: kind !== "share" && (local?.protocolType ?? "") !== "",
    };
    if (hasMoved(state)) return skip("it has committed in the target; to copy its offsets again, delete it there");
    const wanted = limitedOffsets(offsets, ends);
    const changed = changedOffsets(wanted, state);
    this.#commits.set(id, { written, uncertain: changed });
    if (changed.length > 0 && kind === "share") await new GroupAdmin(target).commit(id, kind, changed);
    else if (changed.length > 0) {
      const administrator = { groupId: id, generationId: -1, memberId: "" };
      await atCoordinator(target, id, (to) => commitOffsets(to, administrator, changed));
    }
    this.#commits.set(id, { written: withOffsets(written, wanted), uncertain: [] });
  }
}
