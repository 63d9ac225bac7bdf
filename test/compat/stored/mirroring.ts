import { nodeClock } from "#adapters/node-clock.ts";
import { leaderEpoch, offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import type { TopicRow } from "#contract/rows.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { offerOf } from "../../../controller/testing/backup-cluster.ts";
import { SHARD_LIMITS } from "../../../operator/adapters/kubernetes/shard-limits.ts";
import {
  after,
  commitOf,
  emptyState,
  takeoverOf,
  topicCreated,
  topicIdOf,
} from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { tookOver } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";

/* The stored metadata of a mirrored topic, before and after its promotion. */

const source = { sourceClusterId: "old", sourceTopicId: topicIdOf(99) };
const copiedConfig = { "retention.ms": "-1" };
const topic = { topicId: topicIdOf(1), name: "topic-1", config: copiedConfig, partitionCount: 1, copiedConfig };

export const MIRRORED_ROW: TopicRow = {
  ...topic,
  mirror: { ...source, state: "closing", failure: { reason: "SourceTruncated", message: "promote it" } },
};
export const PROMOTED_ROW: TopicRow = { ...topic, closedLogs: [{ leaderEpoch: leaderEpoch(2), logEnd: offset(7) }] };
export const PROMOTION = { ...source, name: topic.name, topicId: topic.topicId, timeMs: 1000, isForced: true };

export const MIRRORING: readonly Change[] = [...topicCreated(1, 1).slice(0, -1), { kind: "topic", row: MIRRORED_ROW }];
export const PROMOTING: readonly Change[] = [
  { kind: "promotions", rows: [PROMOTION] },
  { kind: "topic", row: PROMOTED_ROW },
];

export const backupMetadataWith = (row: TopicRow): BackupMetadata =>
  offerOf({ topics: [{ ...row, replicationFactor: 3, isTiered: false }], promotions: [PROMOTION] }).metadata;

/** A controller's directory after these commits. */
export async function filesAfter(commits: readonly (readonly Change[])[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const store = new FileStore({ disk, clock: nodeClock, logger: silent });
  await store.load();
  let state = emptyState();
  for (const changes of [null, ...commits]) {
    const write = changes === null ? takeoverOf(state, "w") : commitOf(state, "w", changes);
    await store.commit(write);
    state = after(state, write);
  }
  await store.close();
  return disk;
}

/** The MetadataShards after these commits. With `hasJournal`, all but the first commit are in the journal. */
export async function shardsAfter(
  commits: readonly (readonly Change[])[],
  { hasJournal }: { hasJournal: boolean },
): Promise<FakeApi> {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  const [first = [], ...later] = commits;
  await writer.commit(first);
  const next = hasJournal ? await tookOver(api, "w", { limits: { ...SHARD_LIMITS, smallBytesMax: 0 } }) : writer;
  for (const changes of later) await next.commit(changes);
  return api;
}
