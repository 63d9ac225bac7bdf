import { type ByteRange, touches } from "../world/byte-ranges.ts";
import type { FileNode } from "../world/disk-nodes.ts";
import type { BrokerLife, BrokerSlot } from "../world/hosts.ts";
import type { Facts } from "./facts.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/** The documented default. The oracle does not take it from the product. */
const DEFAULT_AGE_MS_MAX = 30_000;
/** Timers drift. */
const TOLERANCE_MS = 100;

interface Write extends ByteRange {
  readonly mirror: ReplicaMirror;
  readonly file: FileNode;
  /** The value of `#idleMs` at the time of the write. */
  readonly atMs: number;
}

/**
 * Limits what a power loss can take from one broker: a write to a segment must be durable after
 * `log.unsynced.max.age.ms`. Only the time counts in which the broker runs and its disk is idle, so a slow disk
 * extends the limit by exactly its own delay. A new process starts the count again.
 */
export class UnsyncedAges {
  readonly #facts: Facts;
  readonly #broker: number;
  readonly #limitMs: number;
  /** Oldest first. */
  #writes: Write[] = [];
  #life: BrokerLife | null = null;
  #idleMs = 0;
  #isIdle = false;
  #polledAtMs = 0;

  constructor(facts: Facts, broker: number) {
    this.#facts = facts;
    this.#broker = broker;
    const limitMs = Number(facts.config["log.unsynced.max.age.ms"] ?? DEFAULT_AGE_MS_MAX);
    this.#limitMs = limitMs < 0 ? Number.POSITIVE_INFINITY : limitMs;
  }

  written(mirror: ReplicaMirror, file: FileNode, range: ByteRange): void {
    if (range.from < (mirror.files.find((one) => one.file === file)?.parsedBytes ?? 0)) this.forget(file, range);
    this.#writes.push({ mirror, file, ...range, atMs: this.#idleMs });
  }

  /** These bytes were truncated or overwritten. */
  forget(file: FileNode, range: ByteRange): void {
    this.#writes = this.#writes.filter((write) => write.file !== file || !touches([write], range));
  }

  /** A power loss has taken some writes, and later ones will reuse their positions. */
  forgetSettled(): void {
    this.#writes = this.#writes.filter((write) => !write.file.isOnPlatter(write));
  }

  /** Must be called after every event. */
  poll({ life }: BrokerSlot, nowMs: number): void {
    if (this.#isIdle) this.#idleMs += nowMs - this.#polledAtMs;
    this.#polledAtMs = nowMs;
    this.#isIdle = life?.process.state === "running" && life.disk.isIdle;
    if (life !== this.#life) this.#writes = this.#writes.map((write) => ({ ...write, atMs: this.#idleMs }));
    this.#life = life;
    const dueMs = this.#idleMs - this.#limitMs - TOLERANCE_MS;
    while (this.#writes.length > 0 && this.#writes[0]!.atMs < dueMs) this.#check(this.#writes.shift()!);
  }

  #check(write: Write): void {
    const { mirror, file, from } = write;
    const { folder } = mirror;
    if (folder.entries.get(file.name) !== file) return;
    const isNamed = folder.platter.get(file.name) === file && folder.parent?.platter.get(folder.name) === folder;
    if (isNamed && file.isOnPlatter(write)) return;
    const partition = this.#facts.partition(mirror.topicId, mirror.partition);
    const isReplica = partition.row?.replicas.some((id) => id === this.#broker) === true;
    if (partition.isDeleted || !isReplica || partition.mirrors.get(this.#broker)?.folder !== folder) return;
    // After a failed write or fsync, recovery decides what becomes of the unsynced records.
    if (partition.damage.get(this.#broker)?.isTailDoubtful === true) return;
    const what = `byte ${from} of ${file.path} unsynced for longer than log.unsynced.max.age.ms (${this.#limitMs})`;
    this.#facts.fail(1, `${partition.name}: broker ${this.#broker} left ${what}`);
  }
}
