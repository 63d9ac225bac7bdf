import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";
import type { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { offsetAfter } from "../../replication/batch-walk.ts";
import type { Replica } from "../../replication/replica.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { BatchOptions } from "#protocol/records/record-batch-writer.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { decodeManifest } from "../../remote/format/manifest-codec.ts";
import { ObjectKeys } from "../../remote/format/object-keys.ts";
import { PlayedCluster, type PlayedOptions } from "./played-cluster.ts";

export const ROUND_MS = 100;
export const DELETE_DELAY_MS = 2000;
export const SWEEP_MS = 10_000;
export const UPLOAD_AGE_MS = 5000;
/** A remote segment has four batches of this size. */
export const BATCH_BYTES = 270;
export const KEYS = new ObjectKeys("c");

const CONFIG = {
  "remote.log.segment.bytes": "1024",
  "remote.log.segment.ms": String(UPLOAD_AGE_MS),
  "remote.log.manager.task.interval.ms": String(ROUND_MS),
  "remote.log.delete.delay.ms": String(DELETE_DELAY_MS),
  "remote.log.orphan.check.interval.ms": String(SWEEP_MS),
  "log.retention.check.interval.ms": "500",
};

/** Replicas drop whatever is uploaded. */
export const NO_LOCAL_RETENTION = { "local.retention.bytes": "0" };

interface ProduceOptions extends BatchOptions {
  readonly at?: number;
  readonly partition?: number;
  /** Starts each value. */
  readonly tag?: string;
  readonly timestampMs?: number;
}

/** A played cluster, with the actions and observations of tiering's tests. Each batch has one record. */
export class TieredScene extends PlayedCluster {
  static async start(options: PlayedOptions = {}): Promise<TieredScene> {
    const scene = new TieredScene(options);
    for (const id of scene.disks.keys()) await scene.start(id);
    await scene.run(ROUND_MS);
    return scene;
  }

  constructor(options: PlayedOptions = {}) {
    super({ ...options, topic: { "retention.ms": "-1", ...options.topic }, config: { ...CONFIG, ...options.config } });
  }

  store(id = 1): MemoryObjectStore {
    return this.processes.get(id)!.store;
  }

  replica(id: number = this.rows[0]!.leader, partition = 0): Replica {
    return [...this.processes.get(id)!.host.replicas()].find((one) => one.partition === partition)!;
  }

  async run(durationMs: number): Promise<void> {
    await this.clock.advance(durationMs);
    assert(this.failures.length === 0, `no broker fails: ${String(this.failures[0])}`);
  }

  /** Appends without letting time pass. The value of a record is its tag and its offset, such as `r7`. */
  append(count: number, { at, partition, tag = "r", timestampMs, ...options }: ProduceOptions = {}): void {
    const replica = this.replica(at, partition);
    const nowMs = this.clock.now();
    for (let index = 0; index < count; index++) {
      const value = `<${tag}${replica.log.logEnd}>`.padEnd(200, ".");
      const batch = buildBatch([{ value, timestamp: timestampMs ?? nowMs }], options);
      let result = replica.writes.append(batch, { acks: 1, nowMs });
      if (result.kind === "unverified") result = replica.writes.append(batch, { acks: 1, nowMs, guard: result.guard });
      assert(result.kind === "appended", `the leader appends, instead of ${result.kind}`);
    }
  }

  endTransaction(producerId: number, { isCommit }: { isCommit: boolean }): void {
    const end = { producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit };
    const result = this.replica().writes.appendEnd(end, { nowMs: this.clock.now(), transactionVersion: 0 });
    assert(result.kind === "appended", `the leader appends the marker, instead of ${result.kind}`);
  }

  /** Appends, and waits for the uploads that this makes due. */
  async produce(count: number, options: ProduceOptions = {}): Promise<void> {
    this.append(count, options);
    await this.run(3 * ROUND_MS);
  }

  /** The values from the log start on, through both tiers. An error ends the list with `error CODE`. */
  async consume(id?: number): Promise<string[]> {
    const replica = this.replica(id);
    const values: string[] = [];
    for (let from: Offset = replica.log.logStart, waits = 0; from < replica.highWatermark;) {
      const result = await replica.read(from, { upTo: "highWatermark", maxBytes: 1e6, ofFollower: true });
      if (result.kind === "refused") return [...values, `error ${result.errorCode}`];
      const text = Buffer.concat(result.chunks).toString("latin1");
      values.push(...Array.from(text.matchAll(/<([a-z]+\d+)>\.\./g), ([, value]) => value!));
      if (result.chunks.length > 0) from = offsetAfter(result.chunks.at(-1)!);
      else await this.run(10);
      assert(++waits < 500, "a read makes progress");
    }
    return values;
  }

  /** The highest manifest in the bucket. */
  manifest(generation: string = this.topic!.tiering!.generation, partition = 0): Manifest {
    return decodeManifest(this.bucket.objects.get(this.keysOf("manifest", generation, partition).at(-1)!)!.bytes)!;
  }

  /** The offsets of its remote segments, such as `0-4` for four records. */
  ranges(): string[] {
    return this.manifest().segments.map(({ baseOffset, endOffset }) => `${baseOffset}-${endOffset}`);
  }

  keysOf(kind: "claim" | "manifest" | "segment", generation = "a1", partition = 0): string[] {
    return this.bucket.keys(`/${generation}/${partition}/`).filter((key) => KEYS.parse(key)?.kind === kind);
  }

  /** The objects of the current generation, apart from the highest manifest, its claim and its remote segments. */
  orphans(): string[] {
    const manifest = this.manifest();
    const partition = this.rows[0]!;
    const needed = [
      KEYS.manifest(partition, manifest.id),
      KEYS.manifest(partition, { ...manifest.id, sequence: 0 }),
      ...manifest.segments.map((segment) => KEYS.segment(partition, segment)),
    ];
    return this.bucket.keys(`/${manifest.id.generation}/`).filter((key) => !needed.includes(key));
  }

  metric(name: string, id = 1): number {
    const family = this.processes
      .get(id)!
      .broker.metrics.read()
      .find((one) => one.name === name)!;
    return [...family.samples].reduce((sum, { value }) => sum + value, 0);
  }

  /** Restarts the only broker, which then leads in a new epoch. */
  async restart(id = 1): Promise<void> {
    this.kill(id);
    await this.elect(id, [id]);
    await this.start(id);
    await this.run(ROUND_MS);
  }
}

/** The values that `append` gives the offsets in `[from, to)`. */
export const values = (from: number, to: number, tag = "r"): string[] =>
  Array.from({ length: to - from }, (_, index) => `${tag}${from + index}`);
