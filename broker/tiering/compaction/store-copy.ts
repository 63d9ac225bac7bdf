import type { Problem } from "#contract/backup.ts";
import type { Disk } from "#ports/disk.ts";
import { ScratchDirectory } from "../../remote/scratch-directory.ts";
import { SegmentTransfers } from "./segment-transfers.ts";
import { type BadObjectError, isBadObjectError } from "../../remote/format/bad-object.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import type { RemoteAccess } from "../../remote/read/remote-access.ts";
import type { TieringService } from "../tiering-service.ts";
import { isSameSegment } from "../../remote/upload/draft-state.ts";
import { isFencedError } from "../upload/fencing.ts";
import { type LeaderTerm, TermEndedError } from "../upload/leader-term.ts";
import type { LedPartition } from "../upload/led-partition.ts";
import type { Replacement, SegmentRewrite } from "../upload/segment-rewrite.ts";
import { bytesOf, type PartitionCopy } from "../../remote/partition-copy.ts";

/** Every step writes the whole manifest. An election repeats at most one step. */
const STEP_BYTES = 256 * 1024 * 1024;
const SEGMENTS_IN_ONE_STEP = 64;
const LEADER_CHECK_TIMEOUT_MS = 10_000;

export interface StoreCopyParts {
  readonly access: RemoteAccess;
  readonly disk: Disk;
  readonly tiering: Pick<TieringService, "isStoreUsable" | "report">;
  /** Throws TidemarkError DISK_FULL unless the disk has room for a scratch file. */
  checkSpace(scratchBytes: number): Promise<void>;
}

/** The name ends with a letter, because that of a partition's directory ends with a number. */
export const scratchOf = (disk: Disk, slot: number): ScratchDirectory =>
  new ScratchDirectory(disk, `history-copy-${(10 + slot).toString(36)}`);

/** `history: "store"`: replaces the source's remote segments in a leader's manifest with copies in its generation. */
export class StoreCopy implements PartitionCopy {
  readonly totalBytes: number;
  remainingBytes: number;
  readonly diskBytes = 0;
  readonly #led: LedPartition;
  readonly #term: LeaderTerm;
  readonly #parts: StoreCopyParts;
  /** They are tried again after all others. */
  #bad: RemoteSegment[] = [];
  #isDone = false;

  constructor(led: LedPartition, parts: StoreCopyParts) {
    this.#led = led;
    this.#term = led.uploader.term;
    this.#parts = parts;
    this.totalBytes = this.#term.replica.log.remote?.sizeBytes ?? 0;
    this.remainingBytes = this.totalBytes;
  }

  get isCurrent(): boolean {
    return this.#term.isCurrent && this.#term.replica.restore !== null;
  }

  get isDue(): boolean {
    return !this.#isDone && this.#mayWrite && this.#parts.tiering.isStoreUsable;
  }

  get obstacle(): Problem | null {
    const { location, failure } = this.#parts.tiering.report;
    if (failure === undefined || failure.reason === "Probing") return null;
    return { reason: failure.reason, message: `cannot copy history to ${location}: ${failure.message}` };
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  get #mayWrite(): boolean {
    const { isActive, replica } = this.#term;
    return this.isCurrent && isActive && !this.#led.isFenced && !replica.awaitsStore;
  }

  async step(slot: number): Promise<boolean> {
    if (await this.#isPublished()) return await this.#finish();
    const { log } = this.#term.replica;
    const before = log.remote;
    const scratch = scratchOf(this.#parts.disk, slot);
    const rewrite = this.#led.uploader.beginRewrite();
    try {
      await this.#copy(rewrite, scratch);
      return log.remote !== before;
    } catch (error) {
      if (isFencedError(error)) this.#led.onError(error);
      if (!this.#mayWrite) return false;
      throw error;
    } finally {
      rewrite.end();
      await scratch.clear();
    }
  }

  /** Whether the replica's state names nothing of the source. */
  async #isPublished(): Promise<boolean> {
    const term = this.#term;
    const { remote, damage } = term.replica.log;
    // A lost remote state looks like damage.
    if (remote === null) return damage.ranges.length === 0;
    if (term.isOfSource(remote.manifest)) return false;
    const manifest = await this.#parts.access.manifests.load(term.replica).catch((error: unknown) => {
      if (isBadObjectError(error)) return null;
      throw error;
    });
    if (manifest === null || !isSameManifest(manifest.id, remote.manifest)) return false;
    return !manifest.segments.some((segment) => term.isOfSource(segment));
  }

  /** The followers respond after they have received the state, so they rarely keep one that names the source. */
  async #finish(): Promise<boolean> {
    this.remainingBytes = 0;
    const errorCode = await new Promise<number>((resolve) =>
      this.#term.replica.checkLeader({ timeoutMs: LEADER_CHECK_TIMEOUT_MS }, resolve),
    );
    this.#isDone = errorCode === 0;
    return this.#isDone;
  }

  async #copy(rewrite: SegmentRewrite, scratch: ScratchDirectory): Promise<void> {
    const { segments, epochs, cleanedEnd } = await rewrite.load();
    const uncopied = segments.filter((segment) => this.#term.isOfSource(segment));
    this.remainingBytes = bytesOf(uncopied);
    const transfers = new SegmentTransfers({
      ...{ uploader: this.#led.uploader, rewrite, scratch },
      admitDownload: (sizeBytes) => this.#parts.access.reader.admitDownload(sizeBytes),
      check: () => {
        if (!this.#mayWrite) throw new TermEndedError("history is no longer copied here");
      },
    });
    const replacements: Replacement[] = [];
    let failure: BadObjectError | null = null;
    for (const segment of this.#nextOf(uncopied)) {
      try {
        await this.#parts.checkSpace(segment.sizeBytes);
        const output = await transfers.upload(await transfers.download([segment]), epochs);
        replacements.push({ sources: [segment], outputs: [output] });
      } catch (error) {
        if (!isBadObjectError(error)) throw error;
        this.#bad.push(segment);
        failure = error;
        break;
      }
    }
    // Without anything to copy, this publishes the manifest of an earlier leader.
    if ((failure === null || replacements.length > 0) && (await rewrite.commit({ replacements, cleanedEnd }))) {
      this.remainingBytes -= bytesOf(replacements.flatMap(({ sources }) => sources));
    }
    if (failure !== null) throw failure;
  }

  #nextOf(uncopied: readonly RemoteSegment[]): RemoteSegment[] {
    const untried = uncopied.filter((segment) => !this.#bad.some((bad) => isSameSegment(bad, segment)));
    if (untried.length === 0) this.#bad = [];
    const next: RemoteSegment[] = [];
    for (const segment of untried.length === 0 ? uncopied : untried) {
      if (next.length === SEGMENTS_IN_ONE_STEP || bytesOf(next) >= STEP_BYTES) break;
      next.push(segment);
    }
    return next;
  }
}
