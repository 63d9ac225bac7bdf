import { type LeaderEpoch, type Offset, offset, type PartitionIndex, type TopicId } from "#base/ids.ts";
import type { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import type { AbortedTransaction } from "../../../storage/producers/producer-state.ts";
import type { RemoteState } from "../../../storage/remote/remote-state.ts";
import { lastOffsetOf, stampPosition } from "#protocol/records/record-batch.ts";
import type { Manifest, RemoteSegment } from "../../format/manifest.ts";
import { encodeManifest, remoteStateOf } from "../../format/manifest-codec.ts";
import { ObjectKeys, objectNameOf, type PartitionRef } from "../../format/object-keys.ts";
import { SegmentBuilder } from "../../format/segment-builder.ts";

export const KEYS = new ObjectKeys("c");
const WRITER = { generation: "aa", leaderEpoch: 1 as LeaderEpoch, writer: "bb" };

/** Gives the batches consecutive offsets from `baseOffset` on. */
export function stamped(batches: readonly Uint8Array[], { baseOffset = 0, epoch = 1 } = {}): Uint8Array[] {
  let next = baseOffset;
  return batches.map((batch) => {
    stampPosition(batch, 0, { baseOffset: offset(next), leaderEpoch: epoch as LeaderEpoch });
    next = lastOffsetOf(batch, 0) + 1;
    return batch;
  });
}

interface SegmentOptions {
  readonly aborted?: readonly AbortedTransaction[];
  readonly blockBytes?: number;
}

/** A partition's objects, written without requests, and a replica that has none of its records on disk. */
export class StoredPartition implements PartitionRef {
  readonly topic = "t";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log = { remote: null as RemoteState | null, logStart: offset(0), localStart: offset(0) };
  notifications = 0;
  manifest: Manifest = {
    id: { ...WRITER, sequence: 0 },
    ...{ tieringEpoch: 0, logStart: offset(0), endOffset: offset(0), cleanedEnd: offset(0), epochs: [], segments: [] },
  };
  readonly #store: MemoryObjectStore;
  #sequence = 0;
  #producerSnapshot: Uint8Array | null = null;

  constructor(store: MemoryObjectStore, { topicId = "1".repeat(32), partition = 0 } = {}) {
    this.#store = store;
    this.topicId = topicId as TopicId;
    this.partition = partition as PartitionIndex;
  }

  notify(): void {
    this.notifications++;
  }

  keyOf(index: number): string {
    return KEYS.segment(this, this.manifest.segments[index]!);
  }

  /** Adds a remote segment with the next offsets. */
  append(batches: readonly Uint8Array[], options: SegmentOptions = {}): void {
    this.appendStamped(stamped(batches, { baseOffset: this.manifest.endOffset }), options);
  }

  appendStamped(chunks: readonly Uint8Array[], options: SegmentOptions = {}): void {
    const { segment, epochs } = this.#write(this.manifest.endOffset, chunks, options);
    const known = this.manifest.epochs;
    this.publish({
      segments: [...this.manifest.segments, segment],
      endOffset: segment.endOffset,
      epochs: [...known, ...epochs.filter(({ epoch }) => epoch > (known.at(-1)?.epoch ?? -1))],
    });
  }

  /** Replaces a remote segment by a new object, as compaction and repair do. */
  replace(index: number, batches: readonly Uint8Array[], changes: Partial<Manifest> = {}): void {
    const { baseOffset } = this.manifest.segments[index]!;
    this.#producerSnapshot = null;
    const { segment } = this.#write(baseOffset, stamped(batches, { baseOffset }), {});
    this.publish({ segments: this.manifest.segments.with(index, segment), ...changes });
  }

  /** Writes the next manifest, and gives the replica its summary. */
  publish(changes: Partial<Manifest>): void {
    this.manifest = { ...this.manifest, id: { ...WRITER, sequence: this.manifest.id.sequence + 1 }, ...changes };
    this.#put(KEYS.manifest(this, this.manifest.id), encodeManifest(this.manifest));
    this.log.remote = remoteStateOf(this.manifest);
    this.log.localStart = this.manifest.endOffset;
  }

  #write(baseOffset: Offset, chunks: readonly Uint8Array[], { aborted = [], blockBytes }: SegmentOptions) {
    const builder = new SegmentBuilder({ baseOffset, producerSnapshot: this.#producerSnapshot, blockBytes });
    for (const chunk of chunks) builder.add(chunk);
    const { endOffset, sizeBytes, maxTimestampMs, footer, epochs, producerSnapshot } = builder.finish({ aborted });
    this.#producerSnapshot = producerSnapshot;
    const segment: RemoteSegment = {
      generation: WRITER.generation,
      name: objectNameOf({ ...WRITER, sequence: ++this.#sequence }),
      ...{ baseOffset, endOffset, sizeBytes, maxTimestampMs, footerBytes: footer.length, uploadedMs: 5000 },
    };
    this.#put(KEYS.segment(this, segment), new Uint8Array(Buffer.concat([...chunks, footer])));
    return { segment, epochs };
  }

  #put(key: string, bytes: Uint8Array): void {
    this.#store.objects.set(key, { bytes: new Uint8Array(bytes), modifiedMs: 0 });
  }
}
