import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";
import { offsetAfter } from "../../../replication/batch-walk.ts";
import { shownOf } from "../../../storage/testing/committed-reader.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { batchPositions, isControl } from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { decodeFooter, type Footer } from "../../../remote/format/footer-codec.ts";
import type { RemoteSegment } from "../../../remote/format/manifest.ts";
import type { PlayedOptions } from "../../testing/played-cluster.ts";
import { KEYS, ROUND_MS, TieredScene } from "../../testing/tiered-scene.ts";

export const TOMBSTONE_MS = 3000;
/** Long enough for an upload and the compaction that follows it. */
export const SETTLE_MS = 1000;

const TOPIC = { "cleanup.policy": "compact", "delete.retention.ms": String(TOMBSTONE_MS) };
const CONFIG = { "log.cleaner.backoff.ms": String(ROUND_MS), "remote.log.segment.ms": String(ROUND_MS) };

export interface TestProducer {
  readonly id: number;
  epoch: number;
  sequence: number;
}

export const newProducer = (id: number): TestProducer => ({ id, epoch: 0, sequence: 0 });

/** A compacted and tiered topic that uploads within a round. A record is `key=value`, and a tombstone `key=`. */
export class CompactedScene extends TieredScene {
  static override async start(options: PlayedOptions = {}): Promise<CompactedScene> {
    const { topic, config } = options;
    const scene = new CompactedScene({ ...options, topic: { ...TOPIC, ...topic }, config: { ...CONFIG, ...config } });
    for (const id of scene.disks.keys()) await scene.start(id);
    await scene.run(ROUND_MS);
    return scene;
  }

  /** Appends one batch for each word; commas separate the records of a batch. A `producer` writes in a transaction. */
  write(batches: string, producer?: TestProducer, partition = 0): void {
    const replica = this.replica(undefined, partition);
    const nowMs = this.clock.now();
    for (const word of batches.split(" ")) {
      const records = word.split(",").map((record) => {
        const [key, value] = record.split("=");
        return { key: key!, value: value === "" ? null : value!.padEnd(200), timestamp: nowMs };
      });
      const options = producer && { producer: { ...producer, baseSequence: producer.sequence }, isTransactional: true };
      const batch = buildBatch(records, options);
      let result = replica.writes.append(batch, { acks: 1, nowMs });
      if (result.kind === "unverified") result = replica.writes.append(batch, { acks: 1, nowMs, guard: result.guard });
      assert(result.kind === "appended", `the leader appends, instead of ${JSON.stringify(result)}`);
      if (producer !== undefined) producer.sequence += records.length;
    }
  }

  /** Appends the marker of the producer's transaction. */
  end(producer: TestProducer, outcome: "commit" | "abort"): void {
    producer.epoch++;
    producer.sequence = 0;
    const marker = { producerId: producer.id, producerEpoch: producer.epoch, coordinatorEpoch: 0 };
    const options = { nowMs: this.clock.now(), transactionVersion: 2 };
    const result = this.replica().writes.appendEnd({ ...marker, isCommit: outcome === "commit" }, options);
    assert(result.kind === "appended", "the leader appends the marker");
  }

  /** Writes, and waits for the uploads and compactions that this makes due. */
  async settle(batches: string): Promise<void> {
    this.write(batches);
    await this.run(SETTLE_MS);
  }

  /** One fetch of a read_committed consumer. */
  async fetch(from: Offset, { id, maxBytes = 1e6 }: { id?: number | undefined; maxBytes?: number } = {}) {
    const result = await this.replica(id).read(from, { upTo: "stable", maxBytes, ofFollower: true });
    if (result.kind === "refused") return { records: [], next: from, errorCode: result.errorCode };
    const shown = new Set(shownOf(result.chunks, result.aborted).map((one) => Number.parseInt(one, 10)));
    const records = result.chunks
      .flatMap((chunk) => [...batchPositions(chunk)].flatMap((at) => [...recordsOf(chunk, at)]))
      .filter(({ offset }) => offset >= from && shown.has(offset))
      .map(({ key, value }) => `${textOf(key)}=${textOf(value)}`);
    return { records, next: result.chunks.length === 0 ? from : offsetAfter(result.chunks.at(-1)!), errorCode: 0 };
  }

  /** What a read_committed consumer gets up to the last stable offset. An error ends it with `error=CODE`. */
  async read(options: { id?: number; from?: Offset; maxBytes?: number } = {}): Promise<string> {
    const replica = this.replica(options.id);
    const records: string[] = [];
    for (let from = options.from ?? replica.log.logStart, waits = 0; from < replica.lastStableOffset;) {
      const fetched = await this.fetch(from, options);
      if (fetched.errorCode !== 0) return [...records, `error=${fetched.errorCode}`].join(" ");
      records.push(...fetched.records);
      if (fetched.next === from) await this.run(5);
      assert(++waits < 5000, "a read makes progress");
      from = fetched.next;
    }
    return records.join(" ");
  }

  keyOf(segment: RemoteSegment): string {
    return KEYS.segment(this.rows[0]!, segment);
  }

  footerOf(segment: RemoteSegment): Footer {
    return decodeFooter(this.bucket.objects.get(this.keyOf(segment))!.bytes.subarray(segment.sizeBytes), segment)!;
  }

  /** The number of transaction markers in the highest manifest's remote segments. */
  get markers(): number {
    return this.manifest().segments.reduce((count, segment) => {
      const bytes = this.bucket.objects.get(this.keyOf(segment))!.bytes.subarray(0, segment.sizeBytes);
      return count + [...batchPositions(bytes)].filter((at) => isControl(bytes, at)).length;
    }, 0);
  }
}

const textOf = (bytes: Uint8Array | null): string =>
  Buffer.from(bytes ?? [])
    .toString()
    .trim();
