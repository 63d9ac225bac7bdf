import { higherOffset, type Offset, type TimestampMs } from "#base/ids.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { FoundOffset } from "../../storage/read/log-times.ts";
import {
  baseOffsetOf,
  batchPositions,
  isMaxTimestampWrong,
  lastOffsetOf,
  leaderEpochOf,
  newestTimestampOf,
  sizeBytesOf,
} from "../../wire/records/record-batch.ts";
import { findByTimestamp } from "../../wire/records/record-search.ts";
import type { RemoteSegment } from "../format/manifest.ts";
import { blockAt, readBlocks, spanFrom } from "./block-run.ts";
import type { ReadReplica, SegmentCatalog, SegmentList } from "./segment-catalog.ts";

export interface LookupPorts<Replica extends ReadReplica> {
  readonly store: ObjectStore;
  readonly catalog: SegmentCatalog<Replica>;
  readonly slices: Pick<TimeSlices, "run">;
}

/** One search by timestamp in the remote segments that have the offsets from the log start to the local log start. */
export class TimeLookup<Replica extends ReadReplica> {
  readonly #ports: LookupPorts<Replica>;
  readonly #replica: Replica;
  readonly #from: Offset;
  readonly #to: Offset;
  readonly #segments: readonly RemoteSegment[];

  /** Throws BadObjectError if the manifest lacks some of the offsets: the search must not skip them. */
  constructor(ports: LookupPorts<Replica>, replica: Replica, list: SegmentList) {
    const { logStart, localStart } = replica.log;
    this.#ports = ports;
    this.#replica = replica;
    this.#from = logStart;
    this.#to = localStart;
    const isEmpty = logStart >= localStart;
    if (!isEmpty)
      for (const offset of [logStart, localStart - 1]) ports.catalog.segmentAt(replica, list, offset as Offset);
    this.#segments = isEmpty
      ? []
      : list.manifest.segments.filter(({ baseOffset, endOffset }) => endOffset > logStart && baseOffset < localStart);
  }

  /** The first record whose timestamp is at least `target`. */
  async first(target: TimestampMs): Promise<FoundOffset | null> {
    const { store, catalog } = this.#ports;
    for (const segment of this.#segments) {
      if (segment.maxTimestampMs < target) continue;
      const indexed = await catalog.indexOf(this.#replica, segment);
      const { index } = indexed;
      const start = blockAt(index, higherOffset(this.#from, segment.baseOffset));
      for (let block = start; block < index.endOffsets.length; block++) {
        if (index.maxTimestamps[block]! < target) continue;
        const span = spanFrom(index, { first: block });
        if (span.baseOffset >= this.#to) return null;
        const found = await this.#firstIn((await readBlocks(store, indexed, span)).bytes, target);
        if (found !== null) return found.offset < this.#to ? found : null;
      }
    }
    return null;
  }

  async #firstIn(bytes: Uint8Array, target: TimestampMs): Promise<FoundOffset | null> {
    for (const at of batchPositions(bytes)) {
      const isOlder = newestTimestampOf(bytes, at) < target && !isMaxTimestampWrong(bytes, at);
      if (isOlder || lastOffsetOf(bytes, at) < this.#from) continue;
      const batch = bytes.subarray(at, at + sizeBytesOf(bytes, at));
      const found = await findByTimestamp(batch, { timestamp: target, from: this.#from }, this.#ports.slices);
      if (found === undefined) continue;
      return { offset: found.offset, timestampMs: found.timestamp, leaderEpoch: leaderEpochOf(batch, 0) };
    }
    return null;
  }

  /** The first record with the max timestamp. Null if there is none, or if a local record has a higher timestamp. */
  async newest(): Promise<FoundOffset | null> {
    const max = this.#segments.reduce((most, { maxTimestampMs }) => Math.max(most, maxTimestampMs), -1);
    const found = max < 0 ? null : await this.first(max as TimestampMs);
    const [oldest] = this.#segments;
    if (found !== null || oldest?.maxTimestampMs !== max || oldest.baseOffset >= this.#from) return found;
    // The record with that timestamp may be below the log start.
    const visible = await this.#maxAboveLogStart(oldest);
    const others = this.#segments.reduce((most, one) => Math.max(most, one === oldest ? -1 : one.maxTimestampMs), -1);
    const target = Math.max(visible, others);
    return target < 0 ? null : await this.first(target as TimestampMs);
  }

  /** The max timestamp of a remote segment that contains the log start. */
  async #maxAboveLogStart(segment: RemoteSegment): Promise<number> {
    const indexed = await this.#ports.catalog.indexOf(this.#replica, segment);
    const { index } = indexed;
    const first = blockAt(index, this.#from);
    let max = index.maxTimestamps.reduce((most, value, block) => (block > first ? Math.max(most, value) : most), -1);
    const { bytes } = await readBlocks(this.#ports.store, indexed, spanFrom(index, { first }));
    for (const at of batchPositions(bytes)) {
      if (baseOffsetOf(bytes, at) >= this.#from) max = Math.max(max, newestTimestampOf(bytes, at));
    }
    return max;
  }
}
