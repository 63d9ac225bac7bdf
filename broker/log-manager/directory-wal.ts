import type { Clock } from "#base/clock.ts";
import { higherOffset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Disk } from "#ports/disk.ts";
import type { SetAsideRecords } from "../set-aside/set-aside-records.ts";
import type { DataFolder, PartitionFolder } from "../storage/directory/data-folder.ts";
import type { SharedStorage } from "../storage/shared-storage.ts";
import type { WalLimits } from "../storage/wal/wal-limits.ts";
import { WalListing } from "../storage/wal/wal-listing.ts";
import { WriteAheadLog } from "../storage/wal/write-ahead-log.ts";

/* Connects the write-ahead log to its data directory. */

interface WalPorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly setAside?: Pick<SetAsideRecords, "unreplayed">;
}

export function newWriteAheadLog(
  { disk, clock, logger, setAside }: WalPorts,
  { folder, shared, limits }: { folder: DataFolder; shared: SharedStorage; limits: WalLimits },
): WriteAheadLog {
  const { checkpoint, stored } = folder.wal;
  return new WriteAheadLog({
    disk,
    clock,
    logger,
    limits,
    files: shared.files,
    diskWaits: shared.diskWaits,
    syncDelays: shared.syncDelays,
    listing: new WalListing(checkpoint, stored?.files ?? []),
    newFileId: () => folder.wal.newFileId(),
    keepUnreplayed: async (fileId) => await setAside?.unreplayed.keep(fileId),
  });
}

export async function replayAtStart(
  wal: WriteAheadLog,
  folder: DataFolder,
  partitions: readonly PartitionFolder[],
): Promise<void> {
  const { stored, fileIds } = folder.wal;
  if (stored === null && fileIds.length === 0) return;
  await wal.recovery.replayAll({
    fileIds,
    isListed: stored !== null,
    hasPageCache: folder.hasPageCache,
    mayBeTorn: folder.mayBeTorn,
    topicIds: new Map(partitions.map((one) => [one.folder, one.refusal === null ? one.topicId : null])),
    noteIncomplete: (logs, reason) => {
      const names = logs.map(({ topicId, partition }) => ({ topicId, partition }));
      folder.noteIncomplete(names, reason);
    },
    // Recovery then need not write these records a second time.
    noteSynced: (member, endOffset) => {
      const known = folder.checkpointOf(member.folder);
      if (known?.isVerified !== true || known.topicId !== member.topicId) return;
      // Not the recovery point: a truncation does not lower it in the checkpoint.
      const syncedEnd = higherOffset(known.syncedEnd ?? endOffset, endOffset);
      folder.noteCheckpoint(member.folder, { ...known, syncedEnd });
    },
  });
}
