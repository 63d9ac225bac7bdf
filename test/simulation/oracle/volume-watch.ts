import { CHECKPOINTS_NAME, decodeCheckpoints } from "../../../broker/storage/directory/checkpoint-format.ts";
import { REMOTE_STATE_NAME } from "../../../broker/storage/files/file-names.ts";
import type { RemoteState } from "../../../broker/storage/remote/remote-state.ts";
import { decodeTiers } from "../../../broker/storage/remote/tiers-file.ts";
import { FileNode, FolderNode } from "../world/disk-nodes.ts";
import type { Volume, VolumeListener } from "../world/volume.ts";
import type { DamagedRecords } from "./damaged-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { FileMirror } from "./file-mirror.ts";
import { type GoneRecord, isLog, isSwap, ReplicaMirror } from "./replica-mirror.ts";
import { StrandedCopies } from "./stranded-copies.ts";
import { UnsyncedAges } from "./unsynced-ages.ts";
import { isWal } from "./wal-entries.ts";
import { WalWatch } from "./wal-watch.ts";

export interface VolumeEvents {
  grew(mirror: ReplicaMirror, fromOffset: number): void;
  /** What the files held from `fromOffset` on is gone. */
  changed(mirror: ReplicaMirror, fromOffset: number, isPowerLoss: boolean): void;
  /** `first` was the first segment before. */
  startRose(mirror: ReplicaMirror, first: FileMirror | undefined): void;
  remoteStored(mirror: ReplicaMirror, state: RemoteState): void;
  /** Compaction has left of these records their places. */
  cleaned(mirror: ReplicaMirror, records: readonly GoneRecord[]): void;
  /** The first offset that a replica lets be read. */
  logStarts(partition: PartitionFacts, logStart: number): void;
  highWatermarks(partition: PartitionFacts, highWatermark: number): void;
  metadata(version: { controllerEpoch: number; sequence: number }): void;
}

const HIGH_WATERMARKS = "replication-offset-checkpoint";
const LOG_STARTS = "log-start-offset-checkpoint";
const METADATA = "metadata.json";

/** The topic id in a partition folder's `partition.metadata`, as 32 hexadecimal digits. */
function topicIdOf(folder: FolderNode): string | null {
  const file = folder.entries.get("partition.metadata");
  if (file === undefined || file instanceof FolderNode || file.isDamaged) return null;
  const [, id] = /topic_id: ([\w-]{22})/.exec(new TextDecoder().decode(file.content)) ?? [];
  return id === undefined ? null : Buffer.from(id, "base64url").toString("hex");
}

/** Keeps a mirror of every replica on one broker's disk. */
export class VolumeWatch implements VolumeListener {
  readonly unsynced: UnsyncedAges;
  readonly #facts: Facts;
  readonly #broker: number;
  readonly #volume: Volume;
  readonly #events: VolumeEvents;
  readonly #stranded: StrandedCopies;
  readonly #wal: WalWatch;
  readonly #mirrors = new Map<FolderNode, ReplicaMirror>();
  /** A directory belongs to its topic even after a fault has destroyed its `partition.metadata`. */
  readonly #topicIds = new WeakMap<FolderNode, string>();

  constructor(facts: Facts, what: { broker: number; volume: Volume }, events: VolumeEvents) {
    this.#facts = facts;
    this.#broker = what.broker;
    this.#volume = what.volume;
    this.#events = events;
    this.#stranded = new StrandedCopies(facts, what.broker);
    this.#wal = new WalWatch(facts, what);
    this.unsynced = new UnsyncedAges(facts, what.broker);
  }

  written(file: FileNode, position: number, length: number): void {
    if (isWal(file)) return this.#wal.written(file, position, length);
    if (!isLog(file.name) || file.parent === null || file.isLost) return;
    const known = this.#mirrors.get(file.parent);
    const mirror = known ?? this.#mirrorOf(file.parent);
    if (mirror === null) return;
    this.unsynced.written(mirror, file, { from: position, to: position + length });
    const before = known === undefined ? mirror.start : mirror.end;
    if (!mirror.append(file, position)) return this.#rebuild(mirror, false);
    this.#compareDamage(mirror, before);
    this.#grew(mirror, before);
  }

  truncated(file: FileNode): void {
    if (!isLog(file.name) || file.parent === null || file.isLost) return;
    this.unsynced.forget(file, { from: file.sizeBytes, to: Number.POSITIVE_INFINITY });
    const mirror = this.#mirrors.get(file.parent);
    if (mirror !== undefined) this.#rebuild(mirror, false);
  }

  nameChanged(folder: FolderNode, name: string): void {
    if (isLog(name) || isSwap(name)) {
      const mirror = this.#mirrors.get(folder) ?? this.#mirrorOf(folder);
      if (mirror !== null) this.#rebuild(mirror, false);
    } else if (name === REMOTE_STATE_NAME) this.#readRemoteState(folder);
    else if (folder.parent === null) this.#rootNameChanged(folder, name);
  }

  changedOutside(): void {
    this.unsynced.forgetSettled();
    const before = new Map(this.#mirrors);
    this.#mirrors.clear();
    for (const mirror of before.values()) this.#forget(mirror);
    for (const node of this.#volume.root.entries.values()) {
      if (!(node instanceof FolderNode)) continue;
      const mirror = this.#mirrorOf(node);
      if (mirror === null) continue;
      mirror.rebuild();
      this.#compareDamage(mirror, mirror.start);
      mirror.rememberTornAfterGap();
      const old = [...before.values()].find((one) => one.folder === node);
      if (old !== undefined && old.end > mirror.end) this.#events.changed(mirror, mirror.end, true);
      if (mirror.end > mirror.start) this.#events.grew(mirror, mirror.start);
    }
    for (const old of before.values()) {
      if (![...this.#mirrors.keys()].includes(old.folder)) this.#events.changed(old, old.start, true);
    }
    this.#stranded.reread(this.#volume.root, this.#mirrors.values());
    this.#wal.changedOutside();
  }

  /** A process starts. A high watermark proves a loss only if both of its checkpoints are intact, and agree. */
  noteProvenLosses(): void {
    const [own, kafka] = [CHECKPOINTS_NAME, HIGH_WATERMARKS].map((name) => this.#volume.file(name));
    if (!own || !kafka || this.#facts.damagedBrokers.has(this.#broker)) return;
    const { entries } = decodeCheckpoints(own.content);
    this.#readCheckpoint(kafka, (partition, highWatermark) => {
      const { folder, end: segmentsEnd } = partition.mirrors.get(this.#broker)!;
      const last = partition.onlyInWal.get(this.#broker)?.at(-1);
      const end = Math.max(segmentsEnd, last === undefined ? 0 : last.baseOffset + last.count);
      const isAgreed = entries.get(folder.name)?.highWatermark === highWatermark;
      if (isAgreed && end < highWatermark) partition.provenEnds.set(this.#broker, highWatermark);
    });
  }

  #rootNameChanged(root: FolderNode, name: string): void {
    this.#wal.rootNameChanged(name);
    if (name.startsWith("set-aside.")) this.#stranded.check(root, this.#mirrors.values());
    const node = root.entries.get(name);
    if (node instanceof FolderNode) {
      const known = this.#mirrors.get(node);
      if (known !== undefined && !isPartitionName(name)) this.#drop(known);
      return;
    }
    if (node === undefined) {
      for (const mirror of this.#mirrors.values()) {
        if (mirror.folder.name === name && this.#volume.root.entries.get(name) !== mirror.folder) this.#drop(mirror);
      }
      return;
    }
    if (name === HIGH_WATERMARKS) this.#readCheckpoint(node, this.#events.highWatermarks);
    else if (name === LOG_STARTS) this.#readCheckpoint(node, this.#events.logStarts);
    else if (name === METADATA) this.#readMetadata(node);
  }

  /** The folder does not belong to the partition any more. */
  #drop(mirror: ReplicaMirror): void {
    this.#mirrors.delete(mirror.folder);
    this.#facts.partition(mirror.topicId, mirror.partition).failed.delete(this.#broker);
    this.#forget(mirror);
    this.#stranded.check(this.#volume.root, this.#mirrors.values());
    this.#events.changed(mirror, mirror.start, false);
  }

  #forget(mirror: ReplicaMirror): void {
    const { mirrors } = this.#facts.partition(mirror.topicId, mirror.partition);
    if (mirrors.get(this.#broker) === mirror) mirrors.delete(this.#broker);
  }

  #mirrorOf(folder: FolderNode): ReplicaMirror | null {
    const [, partition] = /^.+-(\d+)$/.exec(folder.name) ?? [];
    const topicId = topicIdOf(folder) ?? this.#topicIdBeforeDamage(folder);
    if (partition === undefined || topicId === null || folder.parent !== this.#volume.root) return null;
    const place = { broker: this.#broker, folder, topicId, partition: Number(partition) };
    const facts = this.#facts.partition(topicId, place.partition);
    const namesOf = this.#facts.namesOf(topicId, place.partition);
    const damage = (): DamagedRecords | null => facts.damage.get(this.#broker) ?? null;
    const tiered = (): PartitionFacts | null => (facts.remote === null ? null : facts);
    const mirror = new ReplicaMirror({ ...place, namesOf, damage, tiered });
    this.#mirrors.set(folder, mirror);
    this.#topicIds.set(folder, topicId);
    facts.mirrors.set(this.#broker, mirror);
    return mirror;
  }

  #topicIdBeforeDamage(folder: FolderNode): string | null {
    const topicId = this.#topicIds.get(folder);
    if (topicId === undefined) return null;
    const partition = this.#facts.partition(topicId, Number(folder.name.slice(folder.name.lastIndexOf("-") + 1)));
    return partition.damage.has(this.#broker) ? topicId : null;
  }

  /** Notes which damaged records are intact again, and which were replaced by other records. */
  #compareDamage(mirror: ReplicaMirror, fromOffset: number): void {
    const damage = this.#facts.partition(mirror.topicId, mirror.partition).damage.get(this.#broker);
    if (damage === undefined || damage.end <= fromOffset) return;
    damage.compare(mirror.batches.slice(mirror.batchIndexOf(fromOffset)));
  }

  #rebuild(mirror: ReplicaMirror, isPowerLoss: boolean): void {
    const [startBefore, endBefore] = [mirror.start, mirror.end];
    const [first] = mirror.files;
    const { same, gone } = mirror.rebuild();
    this.#stranded.check(this.#volume.root, this.#mirrors.values());
    if (first !== undefined && mirror.files[0]?.start !== first.start) this.#noteDeleted(mirror, first.end);
    if (mirror.start > startBefore && same === endBefore) this.#facts.counters.retired++;
    if (mirror.start > startBefore) this.#events.startRose(mirror, first);
    if (gone.length > 0) this.#events.cleaned(mirror, gone);
    this.#compareDamage(mirror, mirror.start);
    if (same < endBefore) this.#events.changed(mirror, same, isPowerLoss);
    if (same < mirror.end) this.#grew(mirror, same);
  }

  /** The broker has removed its first segment. If a fault has taken the next one, no file shows the new log start. */
  #noteDeleted({ topicId, partition }: ReplicaMirror, end: number): void {
    const { damage, droppableTo } = this.#facts.partition(topicId, partition);
    const own = damage.get(this.#broker);
    if (own?.isMissing(end) === true && end <= droppableTo) own.logStart = Math.max(own.logStart, end);
  }

  #grew(mirror: ReplicaMirror, fromOffset: number): void {
    this.#wal.mirrorGrew(mirror);
    if (mirror.end > fromOffset) this.#events.grew(mirror, fromOffset);
  }

  #readCheckpoint(file: FileNode, tell: (partition: PartitionFacts, offset: number) => void): void {
    const lines = new TextDecoder().decode(file.content).split("\n").slice(2);
    for (const line of lines) {
      const [topic, partition, offset] = line.split(" ");
      if (topic === undefined || partition === undefined || offset === undefined) continue;
      const folder = this.#volume.folder(`${topic}-${partition}`);
      const mirror = folder === null ? undefined : this.#mirrors.get(folder);
      if (mirror === undefined) continue;
      tell(this.#facts.partition(mirror.topicId, mirror.partition), Number(offset));
    }
  }

  #readRemoteState(folder: FolderNode): void {
    const [file, mirror] = [folder.entries.get(REMOTE_STATE_NAME), this.#mirrors.get(folder)];
    const tiers = file instanceof FileNode ? decodeTiers(file.content) : null;
    if (tiers !== null && mirror !== undefined) this.#events.remoteStored(mirror, tiers.remote);
  }

  #readMetadata(file: FileNode): void {
    const head = new TextDecoder().decode(file.content.subarray(0, 120));
    const [, epoch, sequence] = /"controllerEpoch":(\d+),"sequence":(\d+)/.exec(head) ?? [];
    if (epoch === undefined || sequence === undefined) return;
    this.#events.metadata({ controllerEpoch: Number(epoch), sequence: Number(sequence) });
  }
}

const isPartitionName = (name: string): boolean => /^.+-\d+$/.test(name);
