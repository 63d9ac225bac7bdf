import { REMOTE_STATE_NAME } from "../../../broker/storage/files/file-names.ts";
import { decodeTiers } from "../../../broker/storage/remote/tiers-file.ts";
import { FileNode, type FolderNode } from "../world/disk-nodes.ts";
import type { DamagedRecords } from "./damaged-records.ts";
import { FileMirror, startOf } from "./file-mirror.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import { GONE, type NamesOf } from "./record-names.ts";

/** A record that was there, and whose place alone is left. */
export interface GoneRecord {
  readonly offset: number;
  readonly id: number;
  /** The batch that it was in. */
  readonly batch: MirroredBatch;
}

/** What was found when all files were read again. */
export interface Rebuilt {
  /** The first offset that is not what it was; compaction leaves offsets what they were. */
  readonly same: number;
  readonly gone: readonly GoneRecord[];
}

/** See PartitionFacts. */
interface TieredBounds {
  readonly goneTo: number;
  readonly droppableTo: number;
}

export const isLog = (name: string): boolean => name.endsWith(".log");
/** From its renaming on it stands for every segment that begins within it, whatever of them is still there. */
export const isSwap = (name: string): boolean => name.endsWith(".log.swap");

/**
 * What the files of one replica hold, read from the simulated disk without asking any broker: whole, right batches
 * that follow one another, up to the first that is not. Gaps that injected damage has left are filled from memory.
 */
export class ReplicaMirror {
  readonly broker: number;
  readonly folder: FolderNode;
  readonly topicId: string;
  readonly partition: number;
  /** Offset of the first record that the files hold. */
  start = 0;
  /** The log was copied from this offset on, so the replica never saw the batches below it. */
  copiedFrom = 0;
  batches: MirroredBatch[] = [];
  /** By offset − start. */
  ids: number[] = [];
  /** All committed offsets below are known to be here. */
  verifiedTo = 0;
  /** The end before the files were last read again. */
  endBefore = 0;
  /** At that time one batch followed the last gap of the last segment, so no successor confirmed its base offset. */
  hadUnconfirmedEnd = false;
  /** The log at that time. */
  before: Pick<ReplicaMirror, "start" | "ids" | "batches"> = { start: 0, ids: [], batches: [] };
  /** Another one after each change. */
  version = 0;
  /** The segment files that the batches were read from. */
  files: FileMirror[] = [];
  readonly #namesOf: NamesOf;
  readonly #damage: () => DamagedRecords | null;
  readonly #tiered: () => TieredBounds | null;
  /** The file that the log ends in; null when what stands behind its end is no log. */
  #last: FileMirror | null = null;
  readonly #parsed = new WeakMap<FileNode, FileMirror>();

  constructor(options: {
    broker: number;
    folder: FolderNode;
    topicId: string;
    partition: number;
    namesOf: NamesOf;
    damage: () => DamagedRecords | null;
    /** Null unless the partition is tiered. */
    tiered: () => TieredBounds | null;
  }) {
    this.broker = options.broker;
    this.folder = options.folder;
    this.topicId = options.topicId;
    this.partition = options.partition;
    this.#namesOf = options.namesOf;
    this.#damage = options.damage;
    this.#tiered = options.tiered;
  }

  get end(): number {
    return this.start + this.ids.length;
  }

  /** The broker has left the damaged records below this offset to the store, and does not repair them. */
  get copyStart(): number {
    const file = this.folder.entries.get(REMOTE_STATE_NAME);
    return Math.max(this.start, (file instanceof FileNode ? decodeTiers(file.content)?.copyStart : 0) ?? 0);
  }

  /** Undefined where the files hold nothing, `GONE` where they hold a place only. */
  idAt(offset: number): number | undefined {
    return this.ids[offset - this.start];
  }

  /** The leader epoch of the batch that holds `offset`; undefined outside the log. */
  epochAt(offset: number): number | undefined {
    return offset < this.start ? undefined : this.batches[this.batchIndexOf(offset)]?.leaderEpoch;
  }

  idsOf({ baseOffset, count }: MirroredBatch): number[] {
    return this.ids.slice(baseOffset - this.start, baseOffset - this.start + count);
  }

  /** Whether the segment files hold anything but the intact batches of the log. */
  get hasOtherBytes(): boolean {
    const logs = [...this.folder.entries.values()].filter((node) => node instanceof FileNode && isLog(node.name));
    const fileBytes = logs.reduce((sum, file) => sum + (file as FileNode).sizeBytes, 0);
    return fileBytes !== this.batches.reduce((sum, batch) => sum + (batch.isIntact ? batch.sizeBytes : 0), 0);
  }

  /**
   * See `FileMirror.isTornAfterGap`. Below the recovery point, recovery adds these batches to the damaged range. A
   * truncation within that range removes their bytes, and repair must then restore them like destroyed records.
   */
  rememberTornAfterGap(): void {
    const last = this.files.at(-1);
    const damage = this.#damage();
    if (damage === null || last?.isTornAfterGap !== true) return;
    damage.wasLeftIncomplete = true;
    for (const batch of last.batches.slice(last.batches.findLastIndex(({ isIntact }) => !isIntact) + 1)) {
      damage.add(batch, this.idsOf(batch), { isMissing: false });
    }
  }

  /** Which batch holds `offset`; the number of all when it lies behind them. */
  batchIndexOf(offset: number): number {
    return batchIndexOf(this.batches, offset);
  }

  /** Reads what was appended. @returns false when the write was something else: then all must be read anew. */
  append(file: FileNode, position: number): boolean {
    const last = this.#last;
    if (last?.file !== file || position < last.parsedBytes) return false;
    this.version++;
    const count = last.batches.length;
    last.parse(this.#namesOf, this.#damage());
    this.#take(last, count, last.batches.length);
    return true;
  }

  /**
   * Reads all files again. After a power loss what was cut off and never synced may stand behind what was written over
   * it, batch by batch: it is of an older epoch, at which a log ends for recovery, too. What is appended is held to
   * epochs that do not fall all the same.
   */
  rebuild(): Rebuilt {
    const before = { start: this.start, ids: this.ids, batches: this.batches };
    this.endBefore = this.end;
    this.before = before;
    this.hadUnconfirmedEnd = this.files.at(-1)?.batches.at(-2)?.isIntact === false;
    this.#readAll();
    // Retention has removed the last segment, and the next one has no file yet.
    if (this.files.length === 0 && this.endBefore <= (this.#tiered()?.goneTo ?? -1)) this.start = this.endBefore;
    if (this.start > this.endBefore) this.copiedFrom = this.start;
    const gone: GoneRecord[] = [];
    let same = Math.max(before.start, this.start);
    for (; same < this.end; same++) {
      const was = before.ids[same - before.start];
      if (was === this.idAt(same)) continue;
      if (was === undefined || this.idAt(same) !== GONE) break;
      gone.push({ offset: same, id: was, batch: before.batches[batchIndexOf(before.batches, same)] as MirroredBatch });
    }
    // What was cut may have been what took the place of something below.
    this.verifiedTo = this.ids.includes(GONE) ? 0 : Math.min(this.verifiedTo, same);
    return { same, gone };
  }

  #readAll(files = this.#listFiles()): void {
    this.version++;
    this.#last = null;
    this.batches = [];
    this.ids = [];
    this.start = files[0]?.start ?? 0;
    this.files = [];
    const damage = this.#damage();
    for (const one of files) {
      if (damage !== null && damage.knownTo(this.end) >= one.start) damage.fill(this, this.end, one.start);
      // Recovery has lost `remote-state`, and takes the records in the store for a damaged range.
      const isInStore = (): boolean => (damage?.knownTo(this.#tiered()?.droppableTo ?? -1) ?? -1) >= one.start;
      if (one.start > this.end && isInStore()) return this.#readAll(files.slice(files.indexOf(one)));
      if (one.start !== this.end) return;
      this.files.push(one);
      this.#takeUntilFall(one);
      if (one === files.at(-1)) this.#last = one;
      if (one.parsedBytes < one.file.sizeBytes && damage === null) return;
    }
  }

  #takeUntilFall(one: FileMirror): void {
    let epoch = this.batches.at(-1)?.leaderEpoch ?? -1;
    const fall = one.batches.findIndex(({ leaderEpoch }) => {
      const falls = leaderEpoch < epoch;
      epoch = leaderEpoch;
      return falls;
    });
    if (fall >= 0) one.trim(fall);
    this.#take(one, 0, one.batches.length);
  }

  #take(one: FileMirror, from: number, to: number): void {
    for (let place = from; place < to; place++) this.batches.push(one.batches[place] as MirroredBatch);
    for (let place = this.end - one.start; place < one.ids.length; place++) this.ids.push(one.ids[place] as number);
  }

  /** Those that make up the log, as recovery would find them. */
  #listFiles(): FileMirror[] {
    const files = [...this.folder.entries.values()].filter((node) => node instanceof FileNode);
    const segments = files.filter(({ name }) => isLog(name)).sort((a, b) => startOf(a) - startOf(b));
    const isDamaged = this.#damage() !== null;
    let logs = segments.map((file, at) => {
      const next = segments[at + 1];
      return this.#parse(file, isDamaged && next !== undefined ? startOf(next) : undefined);
    });
    for (const file of files.filter(({ name }) => isSwap(name))) {
      const swap = this.#parse(file);
      logs = [...logs.filter(({ start }) => start < swap.start || start >= swap.end), swap];
    }
    return logs.sort((a, b) => a.start - b.start);
  }

  #parse(file: FileNode, endLimit = Number.POSITIVE_INFINITY): FileMirror {
    const known = this.#parsed.get(file);
    if (known?.isCurrent === true && known.endLimit === endLimit) return known;
    const fresh = new FileMirror(file, endLimit);
    fresh.parse(this.#namesOf, this.#damage());
    this.#parsed.set(file, fresh);
    return fresh;
  }
}

/** Which batch holds `offset`; the number of all when none does, and it lies behind them. */
export function batchIndexOf(batches: readonly MirroredBatch[], offset: number): number {
  let [low, high] = [0, batches.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const { baseOffset, count } = batches[middle] as MirroredBatch;
    if (baseOffset + count <= offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
