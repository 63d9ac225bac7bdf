import type { Clock } from "#base/clock.ts";
import type { TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Disk } from "#ports/disk.ts";
import type { LogConfig } from "./log-config.ts";
import type { Checkpoint } from "./recovery/log-recovery.ts";
import type { LogSummary } from "./recovery/log-summary.ts";
import type { KeepStranded } from "./recovery/stranded-batches.ts";
import type { SharedStorage } from "./shared-storage.ts";

/** What a partition's log is opened with. */
export interface OpenOptions {
  readonly disk: Disk;
  /** Folder of the partition below the data folder: `<topic>-<partition>`. Made when missing. */
  readonly folder: string;
  readonly topicId: TopicId;
  /** The caller has just read `topicId` in the folder. */
  readonly isIdKnown?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: LogConfig;
  /** What the broker's checkpoint files say; null when they do not name this partition. */
  readonly checkpoint: Checkpoint | null;
  /** The clean-stop marker of the last incarnation was there: nothing is scanned. */
  readonly isCleanStart: boolean;
  /** The unsynced writes of the previous process are known to have survived. Omitted: false. */
  readonly hasPageCache?: boolean;
  /** A write or fsync of this log failed: the page cache may hold bytes that the disk does not. Omitted: false. */
  readonly hasFailed?: boolean;
  /** The checkpoint files are intact, and do not list this log yet. */
  readonly isNewerThanCheckpoint?: boolean;
  /** No older version has used the data directory since its last checkpoint. Omitted: false. */
  readonly isOfThisVersion?: boolean;
  /** Omitted: only the quarantine keeps the intact batches that recovery truncates. */
  readonly keepStranded?: KeepStranded | undefined;
  /** What the last clean stop left of this log, whose folder is unchanged since: then no file is read. */
  readonly summary?: LogSummary | undefined;
  /** Bounds shared by all logs of a broker; a private one when left out. */
  readonly shared?: SharedStorage;
  /** Memory for this log's newest batches once written. */
  readonly tailBytesMax?: number;
}
