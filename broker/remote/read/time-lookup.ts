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
} from "#protocol/records/record-batch.ts";
import { findByTimestamp } from "#protocol/records/record-search.ts";
import { type RemoteSegment, segmentsBetween } from "../format/manifest.ts";
import { blockAt, readBlocks, spanFrom } from "./block-run.ts";
import type { ReadReplica, SegmentCatalog, SegmentList } from "./segment-catalog.ts";

export interface LookupPorts<Replica extends ReadReplica> {
  readonly store: ObjectStore;
  readonly catalog: SegmentCatalog<Replica>;
  readonly slices: Pick<TimeSlices, "run">;
}

/** Of a remote segment, a block or a batch. */
interface Bounds {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly maxTimestampMs: number;
}

/** One search by timestamp in the remote segments that have the offsets from the log start to the local log start. */
export class TimeLookup<Replica extends ReadReplica> {
  readonly #ports: LookupPorts<Replica>;
  readonly #replica: Replica;
  readonly #from: Offset;
  readonly #to: Offset;
  readonly #segments: readonly RemoteSegment[];
  #newest: FoundOffset | null = null;

  /** Throws BadObjectError if the manifest lacks some of the offsets: the search must not skip them. */
  constructor(ports: LookupPorts<Replica>, replica: Replica, list: SegmentList) {
    const { logStart, localStart } = replica.log;
    this.#ports = ports;
    this.#replica = replica;
    this.#from = logStart;
    this.#to = localStart;
    if (logStart < localStart)
      for (const offset of [logStart, localStart - 1]) ports.catalog.segmentAt(replica, list, offset as Offset);
    this.#segments = segmentsBetween(list.manifest.segments, { from: logStart, to: localStart });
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

  /**
   * The first record with the max timestamp. An index or a batch header only gives an upper bound, because its record
   * may be deleted or compacted. So the search continues with lower bounds until none exceeds its result.
   */
  async newest(): Promise<FoundOffset | null> {
    const { store, catalog } = this.#ports;
    for (const segment of this.#promising(this.#segments)) {
      const indexed = await catalog.indexOf(this.#replica, segment);
      const { index } = indexed;
      const blocks = index.maxTimestamps.map((maxTimestampMs, first) => ({
        ...spanFrom(index, { first }),
        maxTimestampMs,
      }));
      for (const block of this.#promising(blocks))
        await this.#newestIn((await readBlocks(store, indexed, block)).bytes);
    }
    return this.#newest;
  }

  async #newestIn(bytes: Uint8Array): Promise<void> {
    const batches = Array.from(batchPositions(bytes), (at) => ({
      ...{ at, baseOffset: baseOffsetOf(bytes, at), endOffset: lastOffsetOf(bytes, at) + 1 },
      maxTimestampMs: newestTimestampOf(bytes, at),
    }));
    for (const { at, maxTimestampMs } of this.#promising(batches)) {
      this.#newest =
        (await this.#firstIn(bytes.subarray(at, at + sizeBytesOf(bytes, at)), maxTimestampMs)) ?? this.#newest;
    }
  }

  /** The parts that may have a better record than the best one so far, highest bound first. */
  *#promising<Part extends Bounds>(parts: readonly Part[]): Generator<Part> {
    const visible = parts.filter(({ baseOffset, endOffset }) => endOffset > this.#from && baseOffset < this.#to);
    for (const part of visible.sort((one, other) => other.maxTimestampMs - one.maxTimestampMs)) {
      const { timestampMs = -1, offset = -1 } = this.#newest ?? {};
      if (part.maxTimestampMs < timestampMs || (part.maxTimestampMs === timestampMs && part.baseOffset > offset))
        return;
      yield part;
    }
  }
}
