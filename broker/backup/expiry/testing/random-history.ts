import { type LeaderEpoch, offset, type PartitionIndex } from "#base/ids.ts";
import { below, type Random } from "#base/random.ts";
import type { BackedUpTopic } from "#contract/backup-metadata.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import type { ManifestId } from "../../../storage/remote/remote-state.ts";
import type { RemoteSegment } from "../../../remote/format/manifest.ts";
import { encodeManifest } from "../../../remote/format/manifest-codec.ts";
import { objectNameOf } from "../../../remote/format/object-keys.ts";
import { StoredBackup } from "../../catalog/stored-backup.ts";
import { entryOf, TIERED_TOPIC, TOPIC_ID } from "../../catalog/testing/written-backup.ts";
import { encodeMetadata } from "../../format/metadata-codec.ts";
import type { RestorePoint } from "../../format/restore-point.ts";
import type { GenerationUse } from "../decide/boundary.ts";
import { type Retained, SETTLE_MAX_MS } from "../retained.ts";

const PARTITION = { topicId: TOPIC_ID, partition: 0 as PartitionIndex };
const GENERATION = "aa";
const SEGMENT_BYTES = 2;

/** The objects that random leaders of one partition have written, with a restore point after each of their steps. */
export class RandomHistory {
  readonly store = new MemoryObjectStore();
  readonly backup: StoredBackup;
  readonly use: GenerationUse;
  readonly retained: Retained;
  /** The restore points from the oldest retained one on. Expiry reads only the first and the last. */
  readonly window: readonly RestorePoint[];
  /** By key: the remote segments of each manifest as its leader wrote it, whatever happens to the objects. */
  readonly segmentsOf = new Map<string, readonly string[]>();
  /** By key: the remote segments that the leader had uploaded but not yet added when it wrote each manifest. */
  readonly pendingAt = new Map<string, readonly string[]>();
  readonly #random: Random;
  readonly #uploads: RemoteSegment[] = [];
  #nowMs = 0;
  #leader = { leaderEpoch: 1 as LeaderEpoch, writer: "b0", sequence: 0 };
  #claim: string | null = null;
  #logStart = 0;
  /** The entry of a tiered partition names no manifest that is behind the backup. */
  #isBehind = false;
  #manifest: ManifestId | null = null;
  #segments: RemoteSegment[] = [];
  #appended: RemoteSegment[] = [];
  #rewritten: RemoteSegment[] = [];

  constructor(random: Random) {
    this.#random = random;
    this.use = this.#pick(["backup", "backup", "tiering", "tiering", "tiering", "purged"] as const);
    this.backup = new StoredBackup(this.store, { clusterId: "c", generation: this.#isTiered ? "ee" : GENERATION });
    this.#elect();
    const points = Array.from({ length: 5 + below(random, 25) }, () => this.#step());
    if (this.#isBehind && random.next() < 0.5) points.push(...this.#catchUpWithoutUpload());
    if (this.use === "purged") points.push(this.#deleteTopic(points.at(-1)!));
    const first = Math.max(below(random, points.length), below(random, points.length));
    const oldest = points[first]!;
    const pins = points.slice(0, first).filter(() => random.next() < 0.1);
    const settledMs = oldest.timeMs - this.#pick([0, SETTLE_MAX_MS]);
    this.window = points.slice(first);
    this.retained = { oldest, points: [oldest, ...pins, points.at(-1)!], settledMs };
  }

  /** The keys of the manifests that the restore points name. */
  manifestsOf(points: readonly RestorePoint[]): string[] {
    const ids = points.flatMap(({ partitions }) => partitions.flatMap(({ history }) => history?.manifest ?? []));
    return ids.map((id) => this.#manifestKey(id));
  }

  /** The keys of the live leader's claim and manifest, and of every remote segment that its next manifest may name. */
  get leaderKeys(): string[] {
    if (this.use === "purged") return [];
    const segments = this.#segmentKeys([...this.#segments, ...this.#appended, ...this.#rewritten]);
    return [...segments, this.#claim ?? [], this.#manifest === null ? [] : this.#manifestKey(this.#manifest)].flat();
  }

  /** The keys of all uploads with records above the log start, whether or not a manifest names them. */
  get undeletedKeys(): string[] {
    return this.#segmentKeys(this.#uploads.filter(({ endOffset }) => endOffset > this.#logStart));
  }

  /** Damages or removes some objects, and returns their keys. */
  damageObjects(): string[] {
    const keys = this.store.keys().filter((key) => this.#random.next() < (key.includes("/manifests/") ? 0.2 : 0.05));
    for (const key of keys) {
      if (this.#random.next() < 0.5) this.store.remove(key);
      else this.store.objects.set(key, { ...this.store.objects.get(key)!, bytes: new Uint8Array(1) });
    }
    return keys;
  }

  /** Adds objects that no leader of this history has written, and gives some objects a wrong modification time. */
  addForeignObjects(): void {
    const random = this.#random;
    const endMs = this.#nowMs;
    for (let count = below(random, 10); count > 0; count--) {
      const writer = this.#pick(["b0", "b1", "ff", this.#leader.writer]);
      const leaderEpoch = below(random, this.#leader.leaderEpoch + 2) as LeaderEpoch;
      const id = { generation: GENERATION, leaderEpoch, writer, sequence: this.#pick([0, below(random, 30)]) };
      const segmentKey = this.backup.historyKeys.segment(PARTITION, { ...id, name: objectNameOf(id) });
      const key = this.#pick([this.#manifestKey(id), segmentKey]);
      const bytes = this.#pick([new Uint8Array(1), manifestBytes(id, []), manifestBytes(id, this.#segments)]);
      if (!this.store.objects.has(key) && !this.segmentsOf.has(key)) this.#put(key, bytes);
    }
    for (const [key, object] of this.store.objects) {
      if (random.next() < 0.3 || object.modifiedMs > endMs)
        this.store.objects.set(key, { ...object, modifiedMs: below(random, endMs) });
    }
  }

  get #isTiered(): boolean {
    return this.use !== "backup";
  }

  #step(): RestorePoint {
    this.#nowMs += this.#pick([1000, SETTLE_MAX_MS, 10 * SETTLE_MAX_MS]);
    const choice = this.#random.next();
    if (choice < 0.4) this.#append();
    else if (choice < 0.55) this.#rewrite();
    else if (choice < 0.62) this.#abandon();
    else if (choice < 0.7) this.#elect();
    else if (choice < 0.9) this.#logStart += below(this.#random, this.#endOffset - this.#logStart + 1);
    if (this.#random.next() < 0.6) this.#publish();
    return this.#point();
  }

  /** A leader that drops the backup's own history takes the last manifest of tiered storage, however old it is. */
  #catchUpWithoutUpload(): RestorePoint[] {
    this.#nowMs += 2 * SETTLE_MAX_MS;
    const behind = this.#point();
    this.#isBehind = false;
    return [behind, this.#point()];
  }

  #point(): RestorePoint {
    const isNamed = this.#segments.length > 0 && !this.#isBehind;
    const history = isNamed ? { manifest: this.#manifest!, endOffset: offset(this.#endOffset), sizeBytes: 1 } : null;
    const entry = { ...entryOf([], { history, logStart: this.#logStart }), leaderEpoch: this.#leader.leaderEpoch };
    const timeMs = ++this.#nowMs as RestorePoint["timeMs"];
    return { id: `${timeMs}`, timeMs, previous: null, metadata: "a", writers: {}, partitions: [entry], outdated: [] };
  }

  /** Returns the first restore point without the topic, and stores the metadata from before and after the deletion. */
  #deleteTopic(last: RestorePoint): RestorePoint {
    const timeMs = ++this.#nowMs as RestorePoint["timeMs"];
    this.#put(this.backup.keys.metadata(last.metadata), metadataBytes([TIERED_TOPIC]));
    this.#put(this.backup.keys.metadata("b"), metadataBytes([]));
    return { ...last, id: `${timeMs}`, timeMs, metadata: "b", partitions: [] };
  }

  get #endOffset(): number {
    return this.#segments.at(-1)?.endOffset ?? this.#logStart;
  }

  #append(): void {
    this.#appended.push(this.#upload(this.#appended.at(-1)?.endOffset ?? this.#endOffset));
  }

  #rewrite(): void {
    if (this.#segments.length > 0) this.#rewritten = [this.#upload(this.#pick(this.#segments).baseOffset)];
  }

  #abandon(): void {
    this.#appended = [];
    this.#rewritten = [];
  }

  #elect(): void {
    this.#abandon();
    // Backup of 0.2.0 gets a new writer in the same leader epoch when it is turned off and on.
    const isSameEpoch = !this.#isTiered && this.#random.next() < 0.3;
    const leaderEpoch = (this.#leader.leaderEpoch + (isSameEpoch ? 0 : 1)) as LeaderEpoch;
    const isSameWriter = !isSameEpoch && this.#random.next() < 0.3;
    const writer = isSameWriter ? this.#leader : { writer: `b${this.#nowMs.toString(16)}`, sequence: 0 };
    this.#leader = { ...writer, leaderEpoch };
    if (!this.#isTiered) return;
    this.#claim = this.#manifestKey({ ...this.#leader, generation: GENERATION, sequence: 0 });
    this.#put(this.#claim, new Uint8Array(1));
  }

  #publish(): void {
    // Only in tiered storage does a rewrite continue while the leader writes manifests.
    const rewritten = this.#isTiered && this.#random.next() < 0.5 ? [] : this.#rewritten.splice(0);
    this.#segments = [...this.#segments, ...this.#appended.splice(0)]
      .map((one) => rewritten.find(({ baseOffset }) => baseOffset === one.baseOffset) ?? one)
      .filter(({ endOffset }) => endOffset > this.#logStart);
    // Backup drops an empty history.
    this.#manifest = this.#segments.length === 0 && !this.#isTiered ? null : this.#nextId();
    if (this.#manifest === null) return;
    this.#isBehind = this.#isTiered && this.#random.next() < 0.3;
    const key = this.#manifestKey(this.#manifest);
    this.#put(key, manifestBytes(this.#manifest, this.#segments, this.#logStart));
    this.segmentsOf.set(key, this.#segmentKeys(this.#segments));
    this.pendingAt.set(key, this.#segmentKeys(this.#rewritten));
  }

  /** Each remote segment has one offset. */
  #upload(baseOffset: number): RemoteSegment {
    const segment: RemoteSegment = {
      ...{ generation: GENERATION, name: objectNameOf(this.#nextId()) },
      ...{ baseOffset: offset(baseOffset), endOffset: offset(baseOffset + 1) },
      ...{ sizeBytes: SEGMENT_BYTES - 1, footerBytes: 1, maxTimestampMs: -1, uploadedMs: 0 },
    };
    this.#put(this.backup.historyKeys.segment(PARTITION, segment), new Uint8Array(SEGMENT_BYTES));
    this.#uploads.push(segment);
    return segment;
  }

  #nextId(): ManifestId {
    this.#leader.sequence++;
    return { ...this.#leader, generation: GENERATION };
  }

  #put(key: string, bytes: Uint8Array): void {
    this.store.objects.set(key, { bytes, modifiedMs: ++this.#nowMs });
  }

  #manifestKey(id: ManifestId): string {
    return this.backup.historyKeys.manifest(PARTITION, id);
  }

  #segmentKeys(segments: readonly RemoteSegment[]): string[] {
    return segments.map((one) => this.backup.historyKeys.segment(PARTITION, one));
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[below(this.#random, items.length)]!;
  }
}

const metadataBytes = (topics: readonly BackedUpTopic[]): Uint8Array =>
  encodeMetadata({
    ...{ name: "main", ancestors: [], topics, brokerConfigs: [], security: null, quotas: [], groupConfigs: [] },
    ...{ isSecured: false, producerIdBound: 0, windowMs: SETTLE_MAX_MS },
  });

function manifestBytes(id: ManifestId, segments: readonly RemoteSegment[], logStart = 0): Uint8Array {
  const endOffset = segments.at(-1)?.endOffset ?? offset(logStart);
  const offsets = { logStart: offset(logStart), endOffset, cleanedEnd: offset(0) };
  return encodeManifest({ id, ...offsets, tieringEpoch: 0, epochs: [], segments });
}
