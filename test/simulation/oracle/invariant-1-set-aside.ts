import { FileNode, FolderNode } from "../world/disk-nodes.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { batchCandidates, validBatchAt } from "./file-mirror.ts";
import type { LedgerRecord } from "./ledger.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import { isLog, type ReplicaMirror } from "./replica-mirror.ts";

/** A replica that deletes committed records which a lossy election has discarded must have set them aside. */
export function checkSetAside(
  facts: Facts,
  partition: PartitionFacts,
  { mirror, deleted }: { mirror: ReplicaMirror; deleted: readonly LedgerRecord[] },
): void {
  if (partition.isDeleted || facts.isVolatile(partition.topicId)) return;
  // A later election may have restored the records before any client has read them again.
  const leader =
    partition.row?.leader === mirror.broker ? undefined : partition.mirrors.get(partition.row?.leader ?? -1);
  const lost = deleted.filter(
    (record) => record.loss !== null && !partition.wasDeleted(record) && leader?.idAt(record.offset) !== record.id,
  );
  if (lost.length === 0) return;
  const batches = [...batchesSetAside(mirror)];
  for (const { offset, leaderEpoch } of lost) {
    const isCopy = (batch: MirroredBatch): boolean =>
      batch.leaderEpoch === leaderEpoch && batch.baseOffset <= offset && offset < batch.baseOffset + batch.count;
    if (!batches.some(isCopy)) {
      const what = `the committed offset ${offset} of leader epoch ${leaderEpoch}`;
      return facts.fail(1, `${partition.name}: broker ${mirror.broker} deleted ${what} without setting it aside`);
    }
    facts.counters.setAsideRecords++;
  }
}

/** A copy counts only once it is synced. The replica's own directory is renamed, which loses nothing. */
function* batchesSetAside({ folder: own, topicId, partition }: ReplicaMirror): Generator<MirroredBatch> {
  for (const [name, folder] of own.parent?.entries ?? []) {
    if (!name.startsWith(`set-aside.${topicId}.${partition}.`) || !(folder instanceof FolderNode)) continue;
    if (folder !== own && own.parent?.platter.get(name) !== folder) continue;
    for (const file of (folder === own ? folder.entries : folder.platter).values()) {
      if (!(file instanceof FileNode) || !isLog(file.name) || (folder !== own && file.dirty.length > 0)) continue;
      yield* [...batchCandidates(file.content, 0)].flatMap((at) => validBatchAt(file.content, at) ?? []);
    }
  }
}
