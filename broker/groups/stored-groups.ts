import type { Clock } from "#base/clock.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { readCommitted } from "../coordination/coordinator-replica.ts";
import type { LoadMeter } from "../coordination/loading.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import { isMalformed } from "#protocol/malformed.ts";
import {
  batchPositions,
  isControl,
  isTransactional,
  lastOffsetOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { GROUP_BYTES } from "./group-memory.ts";
import { readOffset, subjectOf } from "./group-records.ts";
import { OffsetsState } from "./offsets/offsets-state.ts";
import { StandingRecords } from "./standing-records.ts";

const TABLE_BYTES = 500;
const RESTORED_PER_RECORD_BYTE = 4;

/** What one partition of `__consumer_offsets` says, after all its records. */
export class StoredGroups {
  /** Groups of which more is written than offsets, by id. */
  readonly groups = new Map<string, StandingRecords>();
  readonly offsets = new OffsetsState();
  /** Bytes of all batches. */
  sizeBytes = 0;
  /** A record could not be read. It may be of a later version, so it must not be deleted. */
  hasUnread = false;
  /** Memory of the records in `groups`. */
  recordBytes = 0;
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get memoryBytes(): number {
    return this.offsets.memoryBytes + this.recordBytes + this.groups.size * TABLE_BYTES;
  }

  /** A generous guess at the memory once the groups are restored from these records. */
  get restoredBytes(): number {
    const groupBytes = this.offsets.groupCount * GROUP_BYTES.classic + this.groups.size * GROUP_BYTES.consumer;
    return this.memoryBytes + groupBytes + this.recordBytes * RESTORED_PER_RECORD_BYTE;
  }

  /** Applies the records of whole batches. Returns the offset behind the last batch; null when there was none. */
  apply(chunks: readonly Uint8Array[]): Offset | null {
    let next: Offset | null = null;
    for (const chunk of chunks) {
      this.sizeBytes += chunk.length;
      for (const at of batchPositions(chunk)) {
        next = plusRecords(lastOffsetOf(chunk, at), 1);
        if (isControl(chunk, at)) this.#applyEnd(chunk, at);
        else for (const record of recordsOf(chunk, at)) this.#applyRecord(record, stagerOf(chunk, at));
      }
    }
    return next;
  }

  /** Runs `read`. What it cannot read is left out, and stays in the log. */
  tolerate(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!isMalformed(error)) throw error;
      this.hasUnread = true;
      this.#logger.error("skipping an unreadable group record", { error: String(error) });
    }
  }

  #applyEnd(chunk: Uint8Array, at: number): void {
    const end = readEndMarker(chunk, at);
    const transaction = end === null ? null : this.offsets.staged.close(producerIdOf(chunk, at));
    if (end !== null && transaction !== null) this.offsets.end(transaction, end);
  }

  #applyRecord(
    opened: { key: Uint8Array | null; value: Uint8Array | null; offset: Offset },
    stager: number | null,
  ): void {
    const { key, value, offset: place } = opened;
    if (key === null) return;
    this.tolerate(() => this.#put({ key, value }, place, stager));
  }

  #put(record: StoredRecord, place: Offset, stager: number | null): void {
    const subject = subjectOf(record.key);
    if (subject.kind === "unknown") this.hasUnread = true;
    else if (subject.kind === "group") {
      const standing = this.groups.get(subject.group) ?? new StandingRecords();
      this.recordBytes -= standing.memoryBytes;
      standing.put(record, place);
      this.recordBytes += standing.memoryBytes;
      // Many groups live for a moment only, and their deletions stand in the log for long.
      if (standing.isEmpty) this.groups.delete(subject.group);
      else this.groups.set(subject.group, standing);
    } else {
      const value = record.value === null ? null : readOffset(record.value);
      // Transactions delete nothing.
      if (stager === null || value === null) this.offsets.put(subject.key, value, place);
      else this.offsets.staged.add(stager, subject.key, { ...value, place });
    }
  }
}

/** The producer whose transaction has the batch's records; null when they count at once. */
const stagerOf = (chunk: Uint8Array, at: number): number | null =>
  isTransactional(chunk, at) ? producerIdOf(chunk, at) : null;

/** Reads everything that is committed in a partition of groups. Null when `isWanted` has become false meanwhile. */
export async function readStoredGroups(
  replica: HostedReplica,
  { clock, logger, isWanted, meter }: { clock: Clock; logger: Logger; isWanted: () => boolean; meter: LoadMeter },
): Promise<StoredGroups | null> {
  const stored = new StoredGroups(logger);
  const isRead = await readCommitted(replica, {
    clock,
    isWanted,
    take: (chunks) => stored.apply(chunks),
    onProgress: (part) => meter.hold(stored.memoryBytes, stored.restoredBytes / part),
  });
  return isRead ? stored : null;
}
