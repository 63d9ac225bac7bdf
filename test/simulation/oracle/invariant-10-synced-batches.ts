import { CHECKPOINTS_NAME, decodeCheckpoints } from "../../../broker/storage/directory/checkpoint-format.ts";
import { FileNode } from "../world/disk-nodes.ts";
import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import { batchIndexOf, type ReplicaMirror } from "./replica-mirror.ts";

/** In the broker's checkpoint, or 0 if that is damaged. It omits a synced end that equals the recovery point. */
export function storedEnds({ folder }: ReplicaMirror): { syncedEnd: number; highWatermark: number } {
  const file = folder.parent?.entries.get(CHECKPOINTS_NAME);
  if (!(file instanceof FileNode) || file.isDamaged) return { syncedEnd: 0, highWatermark: 0 };
  const { header, entries } = decodeCheckpoints(file.content);
  const syncedEnd = header?.syncedEnds?.find(([name]) => name === folder.name)?.[1] ?? 0;
  return { syncedEnd, highWatermark: entries.get(folder.name)?.highWatermark ?? 0 };
}

/** The intact ones of `batches` below the stored synced end. */
export function syncedAmong(mirror: ReplicaMirror, batches: readonly MirroredBatch[]): MirroredBatch[] {
  const end = storedEnds(mirror).syncedEnd;
  return batches.filter(({ isIntact, baseOffset }) => isIntact && baseOffset < end);
}

/**
 * Recovery never truncates at a batch that two intact, synced batches follow, even if it sets them aside. It takes two
 * because the second confirms the base offset of the first, which no CRC covers. This holds only if faults spare the
 * batch headers and the files of leader epochs.
 */
export function recoveryKeepsSyncedBatches(facts: Facts): Invariant {
  return {
    mirrorChanged(partition, mirror, fromOffset) {
      const { broker, before } = mirror;
      if (facts.registered.has(broker) || partition.isDeleted || partition.mirrors.get(broker) !== mirror) return;
      const next = batchIndexOf(before.batches, fromOffset) + 1;
      if (syncedAmong(mirror, before.batches.slice(next, next + 2)).length < 2) return;
      const what = `truncated intact, synced batches after offset ${fromOffset}`;
      facts.fail(10, `${partition.name}: recovery on broker ${broker} ${what}`);
    },
  };
}
