import { higherOffset, type Offset, type TimestampMs } from "#base/ids.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { FoundOffset } from "../../storage/read/log-times.ts";
import { MaxTimestampSearch } from "../../storage/read/max-timestamp-search.ts";
import {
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

  /** The first record with the max timestamp. */
  async newest(): Promise<FoundOffset | null> {
    const { store, catalog, slices } = this.#ports;
    const search = new MaxTimestampSearch({ from: this.#from, to: this.#to }, slices);
    for (const segment of search.candidates(this.#segments)) {
      const indexed = await catalog.indexOf(this.#replica, segment);
      const { index } = indexed;
      const blocks = index.maxTimestamps.map((maxTimestampMs, first) => ({
        ...spanFrom(index, { first }),
        maxTimestampMs,
      }));
      for (const block of search.candidates(blocks)) {
        await search.searchBatches((await readBlocks(store, indexed, block)).bytes);
      }
    }
    return search.found;
  }
}
