import { FIRST_OFFSET, type LeaderEpoch, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { DAMAGE_NAME } from "../../files/file-names.ts";
import type { LeaderEpochCache } from "../../leader-epoch-cache.ts";
import type { Tiers } from "../../remote/tiers-state.ts";
import type { UnconfirmedTail } from "./epoch-vote.ts";
import type { Cut } from "./log-marks.ts";

/** What the broker's checkpoint files say of a partition. */
export interface Checkpoint {
  readonly recoveryPoint: Offset;
  /** The records below were synced. Unlike the recovery point, it is lowered before a truncation. */
  readonly syncedEnd?: Offset;
  readonly logStart: Offset;
  /** A log that ends below it has lost records that were committed. */
  readonly highWatermark?: Offset;
  /** See LogCompaction.cleanedEnd. */
  readonly cleanedEnd?: Offset;
  /**
   * The offsets have a valid checksum, and no older version has written to the log since. Otherwise they are claims
   * that have to be checked against the log. Omitted: false.
   */
  readonly isVerified?: boolean;
  /** The offsets are unverified, but a checkpoint with a checksum has the same log start. Omitted: false. */
  readonly isStartVerified?: boolean;
  /** False if an earlier recovery may have inferred the log start. Omitted: true. */
  readonly isStartConfirmed?: boolean;
}

/** What the data directory knows about the last use of a log. */
export interface PreviousRun {
  /** What the broker's checkpoint files say; null when they do not name this partition. */
  readonly checkpoint: Checkpoint | null;
  /** The clean-stop marker of the last incarnation was there: nothing is scanned. */
  readonly isCleanStart: boolean;
  /** The unsynced writes of the previous process are known to have survived. Omitted: false. */
  readonly hasPageCache?: boolean;
  /** A write or fsync of this log failed: the page cache may hold bytes that the disk does not. Omitted: false. */
  readonly hasFailed?: boolean;
  /** A reboot or a remount may have torn the last writes, and the checkpoint is reliable. Omitted: false. */
  readonly mayBeTorn?: boolean;
  /** The checkpoint files are intact, and do not list this log yet. */
  readonly isNewerThanCheckpoint?: boolean;
  /** No older version has used the data directory since its last checkpoint. Omitted: false. */
  readonly isOfThisVersion?: boolean;
  /** According to the controller, no later leader epoch had begun when the log was last open. Omitted: unknown. */
  readonly leaderEpochMax?: LeaderEpoch | undefined;
}

/**
 * The two files with a log's leader epochs. Null: missing or unreadable. Since 0.2.0 both are synced with the first
 * records of an epoch, or soon after these were written.
 */
interface StoredEpochs {
  /** `leader-epoch-checkpoint`: without a checksum, and complete up to the recovery point. */
  readonly checkpoint: LeaderEpochCache | null;
  /** Its copy with a checksum, written before the first record of each epoch. */
  readonly copy: LeaderEpochCache | null;
}

/** What recovery reads before the first batch: the input of all its decisions. Any part may be damaged or stale. */
export interface StoredLog extends PreviousRun {
  /** Of the files in the partition directory. */
  readonly names: ReadonlySet<string>;
  /** The base offsets of the first and the last segment. */
  readonly firstBase: Offset;
  readonly lastBase: Offset;
  /** Offsets of the producer snapshots, rising. */
  readonly snapshots: readonly Offset[];
  /** By the topic's configuration, or by a `remote-state` file, even a damaged one. */
  readonly isTiered: boolean;
  readonly tiers: Tiers | null;
  /** Null also if the log was closed: its checkpoint is then newer than any truncation. */
  readonly cut: Cut | null;
  readonly damaged: OffsetRanges;
  readonly supersededEnd: Offset;
  readonly epochs: StoredEpochs;
  /** An earlier recovery has copied the epochs of these batches into `epochs`. The log may have changed since. */
  readonly unconfirmed?: UnconfirmedTail | undefined;
  /** The `damaged` file says that an earlier recovery has found only a tear, at this offset. */
  readonly tornEnd?: Offset | undefined;
}

/**
 * The last batches, if neither the controller nor an independent file has their last epoch. The controller alone proves
 * nothing, because its metadata may have been rolled back.
 */
export function unissuedTail({ unconfirmed, leaderEpochMax }: StoredLog): UnconfirmedTail | undefined {
  return unconfirmed !== undefined && unconfirmed.lastEpoch > (leaderEpochMax ?? Infinity) ? unconfirmed : undefined;
}

/** The last process closed the log, so the log ends at the recovery point. */
export const wasClosed = ({ checkpoint, isCleanStart, hasFailed }: PreviousRun, lastBase: Offset): boolean =>
  isCleanStart && hasFailed !== true && checkpoint !== null && checkpoint.recoveryPoint >= lastBase;

/** A write has failed, or the `damaged` file has not been reported to a controller yet. */
export const hasFailed = (log: StoredLog): boolean => log.hasFailed === true || log.names.has(DAMAGE_NAME);

/** The local records below this offset were dropped after their upload. */
export const droppedEnd = (tiers: Tiers | null): Offset => tiers?.copyStart ?? FIRST_OFFSET;
