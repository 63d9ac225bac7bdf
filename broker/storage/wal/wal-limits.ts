const RING_BYTES_MAX = 128 * 1024 * 1024;
const PREWRITE_BYTES = 1024 * 1024;
const COMMIT_BYTES_MAX = 1024 * 1024;
const ENTRY_BYTES_MAX = 64 * 1024;
const CONGESTED_COMMITS_MIN = 16;
/** Leaves room for the replication windows of two leaders. */
const QUEUED_COMMITS_MAX = 80;
const STALL_MS_MAX = 500;
/** Long enough that a slow volume does not send its logs back to their own fsyncs. */
const COMMIT_WAIT_MS_MAX = 3000;
const CROWDED_SYNCS_MIN = 16;
const HELD_BYTES_MAX = 16 * 1024 * 1024;
const BUSY_LOGS_MIN = 4;
const BUSY_WRITES_MIN = 100;
const LAP_MS_MAX = 600_000;
/** The smallest broker has a heap limit of 88 MiB, and no memory to spare. This leaves it `MEMORY_BYTES_MIN`. */
const RESERVED_HEAP_BYTES = 56 * 1024 * 1024;
/** The heap is about half of the broker's memory limit, so this is an eighth of that limit. */
const HEAP_SHARE = 1 / 4;
const MEMORY_BYTES_MIN = 8 * 1024 * 1024;
const HELD_SHARE = 1 / 4;
const HELD_BYTES_MIN = 4 * 1024 * 1024;
const CONGESTED_SHARE = 1 / 4;
/** The commit in flight counts as queued, and alone must throttle no log. */
const CONGESTED_COMMITS_FLOOR = 2;

/** When a broker uses a write-ahead log, and how much it may use (docs/adr/0090). */
export interface WalLimits {
  /** A multiple of the block size. It also bounds the time of a replay. */
  readonly ringBytesMax: number;
  /** Zeros are written ahead of the commits of a new ring in steps of this size. Whole blocks. */
  readonly prewriteBytes: number;
  /** A multiple of the block size, and at most an eighth of the ring. Each queued commit takes this much memory. */
  readonly commitBytesMax: number;
  /** While so many commits are queued, a leader appends to a log only after the log's queued entries are durable. */
  readonly congestedCommitsMin: number;
  /** Beyond this, a write is synced in its segment. Only followers of many leaders get here, or thousands of logs. */
  readonly queuedCommitsMax: number;
  /** Writes wait this long for progress in reclaiming a full ring, or for a join. Their segments are then synced. */
  readonly stallMsMax: number;
  /** Logs sync their segments if a commit waits this long for room, or for its write and fsync. */
  readonly commitWaitMsMax: number;
  /** A larger write is synced in its segment: writing it twice would cost more than its own fsync. */
  readonly entryBytesMax: number;
  /** While so many logs wait for an fsync, IOPS are the scarcer resource, and entries may be twice as large. */
  readonly crowdedSyncsMin: number;
  /** Copies of writes that wait in memory for their log's fsync, for all logs together. */
  readonly heldBytesMax: number;
  /** A ring is created after `busyWritesMin` small writes in a second, each while so many logs wait for an fsync. */
  readonly busyLogsMin: number;
  readonly busyWritesMin: number;
  /** A ring that was not overwritten completely in this time is deleted, so that deleted records do not stay in it. */
  readonly lapMsMax: number;
}

export const WAL_LIMITS: WalLimits = {
  ringBytesMax: RING_BYTES_MAX,
  prewriteBytes: PREWRITE_BYTES,
  commitBytesMax: COMMIT_BYTES_MAX,
  congestedCommitsMin: CONGESTED_COMMITS_MIN,
  queuedCommitsMax: QUEUED_COMMITS_MAX,
  stallMsMax: STALL_MS_MAX,
  commitWaitMsMax: COMMIT_WAIT_MS_MAX,
  entryBytesMax: ENTRY_BYTES_MAX,
  crowdedSyncsMin: CROWDED_SYNCS_MIN,
  heldBytesMax: HELD_BYTES_MAX,
  busyLogsMin: BUSY_LOGS_MIN,
  busyWritesMin: BUSY_WRITES_MIN,
  lapMsMax: LAP_MS_MAX,
};

/** Lowers the limits of the queue and the held writes, so that a burst cannot exhaust a small broker's memory. */
export function walLimitsFor(heapLimitBytes: number): WalLimits {
  const limits = WAL_LIMITS;
  const memoryBytes = Math.max(MEMORY_BYTES_MIN, (heapLimitBytes - RESERVED_HEAP_BYTES) * HEAP_SHARE);
  const heldBytesMax = Math.min(limits.heldBytesMax, Math.max(HELD_BYTES_MIN, Math.floor(memoryBytes * HELD_SHARE)));
  const commitCount = Math.floor((memoryBytes - heldBytesMax) / limits.commitBytesMax);
  const congestedCount = Math.max(CONGESTED_COMMITS_FLOOR, Math.floor(commitCount * CONGESTED_SHARE));
  return {
    ...limits,
    heldBytesMax,
    queuedCommitsMax: Math.min(limits.queuedCommitsMax, commitCount),
    congestedCommitsMin: Math.min(limits.congestedCommitsMin, congestedCount),
  };
}
