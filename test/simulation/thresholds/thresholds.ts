/** Behaviour that starts only at a size which no simulated cluster has. */
export interface Threshold {
  readonly file: string;
  /** Small values for constants of the file. */
  readonly constants: Readonly<Record<string, number>>;
  /** An expression that occurs once in the file. */
  readonly condition: string;
  /** An expression that is true if the threshold is reached. The default is `result`, the value of the condition. */
  readonly isReached?: string;
  /** Whether a seed reaches the threshold depends on its timing, so only a run with many seeds must reach it. */
  readonly isRare?: true;
}

/** The thresholds that `--with small-thresholds` lowers, by the name of their counter. */
export const THRESHOLDS: Readonly<Record<string, Threshold>> = {
  largeClusterBacklogs: {
    file: "controller/commits/decision-queue.ts",
    constants: { LARGE_PARTITIONS_MIN: 1, BACKLOG_EVENTS_MIN: 1, BATCH_MAX: 4 },
    condition: 'event.kind === "brokerRegistered" && this.#hasBacklog',
  },
  limitedRegistrations: {
    file: "controller/commits/decision-queue.ts",
    constants: { REGISTRATIONS_MAX: 1 },
    condition: "++registrations >= REGISTRATIONS_MAX",
  },
  mergedStateLayers: {
    file: "controller/machine/layered-map.ts",
    constants: { CHANGES_MAX: 2 },
    condition: "source.#changes.size > CHANGES_MAX",
  },
  queuedHandOvers: {
    file: "controller/moves/hand-overs.ts",
    constants: { IN_FLIGHT_MAX: 2 },
    condition: "this.#plannedCount < IN_FLIGHT_MAX",
    isReached: "!result",
  },
  pacedLogComparisons: {
    file: "controller/recovery/log-comparison.ts",
    constants: { TICK_COMPARISONS_MAX: 2 },
    condition: "this.#open.size > TICK_COMPARISONS_MAX",
  },
  forgottenDeletions: {
    file: "controller/sessions/change-index.ts",
    constants: { GONE_MAX: 0 },
    condition: "this.#goneCount > GONE_MAX",
    isRare: true,
  },
  oversizedCatchUps: {
    file: "controller/sessions/metadata-feed.ts",
    constants: { CATCH_UP_PARTITIONS_MAX: 3 },
    condition: "rows.partitions.length > CATCH_UP_PARTITIONS_MAX",
  },
  delayedClusterEvents: {
    file: "controller/timeline/event-feed.ts",
    constants: { PROMPT_CHANGES_MAX: 3 },
    condition: "changeCount > PROMPT_CHANGES_MAX",
  },
  rowPieces: {
    file: "common/contract/row-pieces.ts",
    constants: { PIECE_ROWS_MAX: 2 },
    condition: "from < Math.max(topics.length, partitions.length)",
    isReached: "result && from > 0",
  },
  metadataJournals: {
    file: "broker/control/metadata-file.ts",
    constants: { SMALL_ROWS_MAX: 4 },
    condition: "rowCountOf(whole.rows) > SMALL_ROWS_MAX",
  },
  fullMetadataJournals: {
    file: "broker/control/metadata-journal.ts",
    constants: { GROWTH_BYTES_MIN: 1024 },
    condition: "this.#sizeBytes < this.#sizeBytesMax",
    isReached: "!result && this.#sizeBytesMax > 0",
  },
  splitCoordinatorBatches: {
    file: "broker/coordination/coordinator-log.ts",
    constants: { BATCH_BYTES_MAX: 64 },
    condition: "bytes + write.bytes > BATCH_BYTES_MAX",
    isRare: true,
  },
  rewriteChunks: {
    file: "broker/coordination/log-rewrite.ts",
    constants: { CHUNK_BYTES: 128 },
    condition: "bytes < CHUNK_BYTES",
    isReached: "!result",
  },
  controlStreamChunks: {
    file: "controller/sessions/shared-text.ts",
    constants: { CHUNK_BYTES_MAX: 512 },
    condition: "bytes.subarray(CHUNK_BYTES_MAX)",
    isReached: "result.length > 0",
  },
  requestParts: {
    file: "broker/server/request-parts.ts",
    constants: { PART_ENTRIES: 2 },
    condition: "weight >= PART_ENTRIES",
  },
  produceSteps: {
    file: "broker/handlers/records/00-produce.ts",
    constants: { STEP_BYTES: 4096 },
    condition: "answers.length < partitionData.length",
    isReached: "bytesLeft < 0 && (result || this.#topicAt + 1 < topicData.length)",
  },
  fetchSteps: {
    file: "broker/handlers/records/01-fetch.ts",
    constants: { STEP_PARTITIONS: 1 },
    condition: "step - at === STEP_PARTITIONS",
  },
  retentionTurns: {
    file: "broker/replication/cleanup/retention-round.ts",
    constants: { LOGS_IN_ONE_TURN: 2 },
    condition: "(index + 1) % LOGS_IN_ONE_TURN === 0",
  },
  heldAppends: {
    file: "broker/replication/replica-writes.ts",
    constants: { UNWRITTEN_BYTES_MAX: 2048 },
    condition: "log.unwrittenBytes > UNWRITTEN_BYTES_MAX",
  },
  fullChannelWindows: {
    file: "broker/replication/transport/link-to-follower.ts",
    constants: { CHANNEL_WINDOW_BYTES: 4096, PUSH_BYTES_MAX: 1024 },
    condition: "channel.unackedBytes >= CHANNEL_WINDOW_BYTES",
  },
  fullLinkWindows: {
    file: "broker/replication/transport/link-to-follower.ts",
    constants: { LINK_WINDOW_BYTES: 8192 },
    condition: "this.#unackedBytes < LINK_WINDOW_BYTES",
    isReached: "!result",
  },
  earlyIndexWrites: {
    file: "broker/storage/segment.ts",
    constants: { PENDING_ENTRIES_MAX: 2 },
    condition: "this.offsetIndex.file.pendingCount >= PENDING_ENTRIES_MAX",
  },
  replacedIndexChecksums: {
    file: "broker/storage/indexes/index-checksums.ts",
    constants: { IN_PLACE_BYTES_MAX: 128 },
    condition: "content.length <= IN_PLACE_BYTES_MAX",
    isReached: "!result",
  },
  earlyCleanerSyncs: {
    file: "broker/storage/compaction/cleaned-writer.ts",
    constants: { UNSYNCED_BYTES_MAX: 512, PENDING_ENTRIES_MAX: 2 },
    condition: "this.#unsyncedBytes >= UNSYNCED_BYTES_MAX",
  },
  fullMarkerBatches: {
    file: "broker/transactions/marker-state.ts",
    constants: { BATCH_MARKERS_MAX: 1 },
    condition: "batch.markers.length === BATCH_MARKERS_MAX",
  },
  largeWrites: {
    file: "broker/storage/write/log-writer.ts",
    constants: { WRITE_NOW_BYTES_MAX: 512, WRITE_BYTES_MAX: 2048 },
    condition: "sizeBytes > WRITE_NOW_BYTES_MAX",
  },
  omittedProducerSummaries: {
    file: "broker/storage/recovery/log-summary.ts",
    constants: { PRODUCERS_BYTES_MAX: 64 },
    condition: "snapshot.length > PRODUCERS_BYTES_MAX",
  },
};
