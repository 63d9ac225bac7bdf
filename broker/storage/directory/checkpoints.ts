import { crc32c } from "#base/crc32c.ts";
import { CoalescedTask } from "#base/coalesced-task.ts";
import type { Offset, TopicId } from "#base/ids.ts";
import { type Disk, swapFile } from "#ports/disk.ts";
import { unlessFull } from "../files/unless-full.ts";
import {
  CHECKPOINTS_NAME,
  CHECKSUMS_NAME,
  encodeCheckpoints,
  encodeChecksums,
  type FolderOffsets,
  type PartitionCheckpoint,
  topicOfFolder,
} from "./checkpoint-format.ts";
import { CANARY_NAME, type Judgement } from "./decide/judgement.ts";
import type { DirectoryState, StoredPartitionName } from "./directory-record.ts";
import { encodeKafkaCheckpoint, KAFKA_CHECKPOINT_NAMES, type Mark, MARKS } from "./kafka-checkpoint.ts";
import { MetaFile } from "./meta-file.ts";
import { headerWithWal, type WalCheckpoint } from "./stored-wal.ts";

const isSame = (one: PartitionCheckpoint, other: PartitionCheckpoint): boolean =>
  one.recoveryPoint === other.recoveryPoint &&
  one.syncedEnd === other.syncedEnd &&
  one.logStart === other.logStart &&
  one.highWatermark === other.highWatermark &&
  one.missingEnd === other.missingEnd &&
  one.lastDeleted?.epoch === other.lastDeleted?.epoch &&
  one.lastDeleted?.endOffset === other.lastDeleted?.endOffset &&
  one.lastDeleted?.followerOnlyFrom === other.lastDeleted?.followerOnlyFrom &&
  one.cleanedEnd === other.cleanedEnd &&
  one.topicId === other.topicId &&
  one.isVerified === other.isVerified &&
  one.isStartConfirmed === other.isStartConfirmed;

/**
 * Writes the checkpoints of all partitions of a broker, and the state of its data directory. Nothing is written unless
 * something has changed, and of Kafka's files only those whose offsets have.
 */
export class Checkpoints implements WalCheckpoint {
  /** While this is true, a save writes nothing. */
  isHeld = false;
  walFiles: WalCheckpoint["walFiles"];
  savedGeneration: number;
  readonly meta: MetaFile;
  readonly #disk: Disk;
  readonly #known: Map<string, PartitionCheckpoint>;
  /** Of Kafka's files that are up to date; null for one that need not exist. */
  readonly #crcs: Map<Mark, number | null>;
  readonly #saves = new CoalescedTask(() => this.#write());
  /** The directories whose topic id no completed write has, each with the first generation that will. */
  readonly #unsavedIds = new Map<string, number>();
  /** This process has written the files, and has seen no failure or damage since. */
  #isSaved = false;
  #state: DirectoryState;
  #torn: readonly StoredPartitionName[] = [];
  #generation: number;
  #isChanged = true;
  #hasCanary = false;

  constructor(
    disk: Disk,
    found: Pick<Judgement, "checkpoints" | "crcs" | "generation" | "wal" | "hasGuard">,
    state: DirectoryState,
  ) {
    this.#disk = disk;
    this.#known = found.checkpoints;
    this.#crcs = new Map(found.crcs);
    this.#generation = found.generation;
    this.savedGeneration = found.generation;
    this.#state = state;
    this.meta = new MetaFile(disk, { owner: () => this.#state.owner, hasGuard: found.hasGuard });
    const files = found.wal?.files ?? null;
    this.walFiles = () => files;
  }

  get state(): DirectoryState {
    return this.#state;
  }

  /** Grows when a write begins. */
  get generation(): number {
    return this.#generation;
  }

  /** The next save stores it. */
  update(change: Partial<DirectoryState>): void {
    this.#state = { ...this.#state, ...change };
    this.#isChanged = true;
  }

  /** A subset of `state.unreported`. */
  get torn(): readonly StoredPartitionName[] {
    return this.#torn;
  }

  /** The next save stores it. */
  setUnreported({ unreported, torn }: Record<"unreported" | "torn", readonly StoredPartitionName[]>): void {
    this.#torn = torn;
    this.update({ unreported });
  }

  get(folder: string): PartitionCheckpoint | undefined {
    return this.#known.get(folder);
  }

  /** The topic id that the files hold durably; null if that is not certain. */
  storedTopicId(folder: string): TopicId | null {
    return this.#isSaved && !this.#unsavedIds.has(folder) ? (this.#known.get(folder)?.topicId ?? null) : null;
  }

  set(folder: string, checkpoint: PartitionCheckpoint): void {
    const before = this.#known.get(folder);
    if (before !== undefined && isSame(before, checkpoint)) return;
    this.#known.set(folder, checkpoint);
    if (before?.topicId !== checkpoint.topicId) this.#unsavedIds.set(folder, this.#generation + 1);
    this.#isChanged = true;
    for (const mark of MARKS) if (before?.[mark] !== checkpoint[mark]) this.#crcs.delete(mark);
  }

  delete(folder: string): void {
    if (!this.#known.delete(folder)) return;
    this.#isChanged = true;
    this.#crcs.clear();
  }

  /** The next save writes every file. */
  invalidate(): void {
    this.#isChanged = true;
    this.#isSaved = false;
    this.#hasCanary = false;
    this.#crcs.clear();
  }

  /** Resolves when the files say what is known now. */
  save(): Promise<void> {
    return this.#saves.run();
  }

  noteWalChange(): void {
    this.#isChanged = true;
  }

  saveWal(): Promise<void> {
    this.noteWalChange();
    return this.save();
  }

  /** Resolves when nothing is being written. */
  idle(): Promise<void> {
    return this.#saves.idle();
  }

  async #write(): Promise<void> {
    if (!this.#isChanged || this.isHeld) return;
    this.#isChanged = false;
    const disk = this.#disk;
    try {
      // Encoded in one step, so that the files agree with each other.
      const directory = headerWithWal(this.#state, this.walFiles());
      const torn = this.#torn.length === 0 ? undefined : this.#torn;
      const head = { generation: ++this.#generation, ...directory, torn, ...this.#headerOffsets() };
      const checkpoints = encodeCheckpoints(head, this.#known);
      const outdated = this.#encodeOutdated();
      const checksums = encodeChecksums({ ...head, ...this.#summary() });
      await swapFile(disk, CHECKPOINTS_NAME, checkpoints);
      for (const [name, content] of outdated)
        await (content === null ? disk.remove(name) : swapFile(disk, name, content));
      await disk.syncFolder("");
      await swapFile(disk, CHECKSUMS_NAME, checksums);
      await disk.syncFolder("");
      if (!this.#hasCanary) await this.#writeCanary();
      if (this.meta.hasGuard) await this.#removeGuard();
      this.savedGeneration = head.generation;
      this.#isSaved = true;
      for (const [folder, first] of this.#unsavedIds) if (first <= head.generation) this.#unsavedIds.delete(folder);
    } catch (error) {
      this.invalidate();
      throw error;
    }
  }

  /** On a full disk, the next save tries again. */
  async #removeGuard(): Promise<void> {
    if (!(await unlessFull(this.meta.save()))) this.#isChanged = true;
  }

  /** Kafka's files that have to be written, or removed (null). */
  #encodeOutdated(): [name: string, content: Uint8Array | null][] {
    return MARKS.filter((mark) => !this.#crcs.has(mark)).map((mark) => {
      const all = Array.from(this.#known, ([folder, checkpoint]) => [folder, checkpoint[mark]] as const);
      // As in Kafka, the cleaner's file names only partitions that were compacted.
      const offsets = mark === "cleanedEnd" ? all.filter(([, end]) => end > 0) : all;
      const content = mark === "cleanedEnd" && offsets.length === 0 ? null : encodeKafkaCheckpoint(offsets);
      this.#crcs.set(mark, content === null ? null : crc32c(content));
      return [KAFKA_CHECKPOINT_NAMES[mark], content];
    });
  }

  /** Omits the offsets that the partition's line implies. */
  #headerOffsets(): { syncedEnds: FolderOffsets; missingEnds: FolderOffsets } {
    const syncedEnds: [string, Offset][] = [];
    const missingEnds: [string, Offset][] = [];
    for (const [folder, { syncedEnd, recoveryPoint, missingEnd, highWatermark }] of this.#known) {
      if (syncedEnd !== undefined && syncedEnd > recoveryPoint) syncedEnds.push([folder, syncedEnd]);
      if (missingEnd !== undefined && missingEnd > highWatermark) missingEnds.push([folder, missingEnd]);
    }
    return { syncedEnds, missingEnds };
  }

  #summary() {
    const [unverified, unconfirmed]: [string[], string[]] = [[], []];
    const topicIds = new Map<string, TopicId | null>();
    for (const [folder, { topicId, isVerified, isStartConfirmed }] of this.#known) {
      const topic = topicOfFolder(folder);
      const other = topicIds.get(topic);
      if (other !== topicId) topicIds.set(topic, other === undefined ? topicId : null);
      if (!isVerified) unverified.push(folder);
      if (!isStartConfirmed) unconfirmed.push(folder);
    }
    const crcs = Object.fromEntries(this.#crcs) as Record<Mark, number | null>;
    return { crcs, unverified, unconfirmed, topicIds: [...topicIds] };
  }

  async #writeCanary(): Promise<void> {
    this.#hasCanary = true;
    const file = await this.#disk.open(CANARY_NAME, { create: true });
    await file?.close();
    await this.#disk.syncFolder("");
  }
}
