import type { TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Disk } from "#ports/disk.ts";
import type { RecoveryOptions } from "./recovery/log-directory.ts";
import type { LogSummary } from "./recovery/log-summary.ts";
import type { SharedStorage } from "./shared-storage.ts";

/** What a partition's log is opened with. */
export interface OpenOptions extends RecoveryOptions {
  readonly disk: Disk;
  /** Folder of the partition below the data folder: `<topic>-<partition>`. Made when missing. */
  readonly folder: string;
  readonly topicId: TopicId;
  readonly logger: Logger;
  /** What the last clean stop left of this log, whose folder is unchanged since: then no file is read. */
  readonly summary?: LogSummary | undefined;
  /** Bounds shared by all logs of a broker; a private one when left out. */
  readonly shared?: SharedStorage;
  /** Memory for this log's newest batches once written. */
  readonly tailBytesMax?: number;
}
