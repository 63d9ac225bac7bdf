import { isTidemarkError } from "#base/errors.ts";
import { readRecord } from "#base/checked-record.ts";
import type { Offset } from "#base/ids.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import {
  CHECKED_SUFFIX,
  EPOCHS_NAME,
  METADATA_NAME,
  REMOTE_STATE_NAME,
  snapshotName,
  SUPERSEDED_NAME,
} from "../files/file-names.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogCore } from "../log-core.ts";
import { decodePartitionMetadata, encodePartitionMetadata } from "../files/partition-metadata.ts";
import { decodeSnapshot } from "../producers/producer-snapshot.ts";
import { areSameTiers, decodeTiers, writeTiersUnlessFull } from "../remote/tiers-file.ts";

interface StateFile {
  readonly name: string;
  /** `content` is null if the file is missing. */
  isIntact(content: Uint8Array | null): boolean;
  rewrite(): Promise<void>;
}

/**
 * The small files of a partition directory. Only recovery reads them, so without the scrub their damage would add up
 * unnoticed until the next start.
 */
export class StateFiles {
  readonly #log: LogCore;
  readonly #compaction: { readonly supersededEnd: Offset };

  constructor(log: LogCore, compaction: { readonly supersededEnd: Offset }) {
    this.#log = log;
    this.#compaction = compaction;
  }

  /** The paths of the files on `disk` that disagree with the log in memory. */
  async damagedOn(disk: Disk): Promise<string[]> {
    const damaged = await damagedOf(this.#log, { supersededEnd: this.#compaction.supersededEnd, disk });
    return damaged.map(({ name }) => `${this.#log.folder.path}/${name}`);
  }

  /** Rewrites the damaged files. If that fails, as in a directory that has vanished, the log fails. */
  async repair(): Promise<void> {
    const log = this.#log;
    const { folder, logger } = log;
    await log.turns.run(async () => {
      if (log.isClosed) return;
      const { supersededEnd } = this.#compaction;
      for (const file of await damagedOf(log, { supersededEnd, disk: folder.shared.disk })) {
        logger.warn("partition state file is damaged; rewriting it", { folder: folder.path, file: file.name });
        await file.rewrite().catch((error: unknown) => {
          if (isTidemarkError(error) && error.code !== "DISK_FULL") log.fail(error);
          throw error;
        });
      }
    });
  }
}

async function damagedOf(log: LogCore, of: { supersededEnd: Offset; disk: Disk }): Promise<StateFile[]> {
  const damaged: StateFile[] = [];
  const others = [...supersededFiles(log, of), ...snapshotFiles(log), ...remoteStateFiles(log)];
  for (const file of [topicIdFile(log), ...epochFiles(log), ...others]) {
    if (!file.isIntact(await readOrDamaged(of.disk, `${log.folder.path}/${file.name}`))) damaged.push(file);
  }
  return damaged;
}

function topicIdFile({ folder }: LogCore): StateFile {
  const content = encodePartitionMetadata(folder.topicId);
  return {
    name: METADATA_NAME,
    isIntact: (found) => found !== null && decodePartitionMetadata(found) === folder.topicId,
    rewrite: () => replaceFile(folder.shared.disk, `${folder.path}/${METADATA_NAME}`, content),
  };
}

/**
 * Older versions write no copy with a checksum, and leave an existing one out of date. A crash can leave an unsynced
 * copy empty. None of this is damage.
 */
const isIntactCopy = (content: Uint8Array | null): boolean =>
  content === null || content.length === 0 || readRecord(content, 0).kind === "record";

function epochFiles({ epochs, epochFiles: files, persistence, segments }: LogCore): StateFile[] {
  const synced = { from: segments[0]!.baseOffset, to: persistence.recoveryPoint };
  const isIntact = (content: Uint8Array | null): boolean => {
    if (content === null) return synced.to <= synced.from;
    const stored = LeaderEpochCache.decode(content);
    if (stored === null) return false;
    return synced.to <= synced.from || stored.within(synced).equals(epochs.within(synced));
  };
  const rewrite = (): Promise<void> => files.rewrite();
  // The copy is overwritten in place and outside the log's turn.
  const { version } = epochs;
  const isBeingCopied = files.isCopying;
  const isIntactOrChanging = (content: Uint8Array | null): boolean =>
    isBeingCopied || epochs.version !== version || files.isCopying || isIntactCopy(content);
  return [
    { name: EPOCHS_NAME, isIntact, rewrite },
    { name: EPOCHS_NAME + CHECKED_SUFFIX, isIntact: isIntactOrChanging, rewrite },
  ];
}

function supersededFiles({ folder }: LogCore, { supersededEnd }: { supersededEnd: Offset }): StateFile[] {
  if (supersededEnd === 0) return [];
  const rewrite = (): Promise<void> => folder.writeSuperseded(supersededEnd);
  const isIntact = (content: Uint8Array | null): boolean =>
    content !== null && new TextDecoder().decode(content) === `0\n${supersededEnd}\n`;
  return [
    { name: SUPERSEDED_NAME, isIntact, rewrite },
    { name: SUPERSEDED_NAME + CHECKED_SUFFIX, isIntact: isIntactCopy, rewrite },
  ];
}

function remoteStateFiles(log: LogCore): StateFile[] {
  const { tiers, folder } = log;
  if (tiers === null) return [];
  const isIntact = (content: Uint8Array | null): boolean => {
    const stored = decodeTiers(content);
    return stored !== null && areSameTiers(stored, tiers);
  };
  const rewrite = async (): Promise<void> => {
    log.tiers = await writeTiersUnlessFull(folder, tiers);
  };
  return [{ name: REMOTE_STATE_NAME, isIntact, rewrite }];
}

/** A snapshot only shortens the replay of the log. The next flush writes one at the log end. */
const snapshotFiles = ({ persistence }: LogCore): StateFile[] =>
  persistence.snapshots.map((at) => ({
    name: snapshotName(at),
    isIntact: (content) => content !== null && decodeSnapshot(content, 0) !== null,
    rewrite: () => persistence.dropSnapshots((other) => other === at),
  }));
