import type { Problem } from "#contract/backup.ts";
import type { ScratchDirectory } from "../../remote/scratch-directory.ts";
import { SegmentTransfers } from "./segment-transfers.ts";
import { type BadObjectError, isBadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import { bytesOf, type RemoteSegment } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { isSameSegment } from "../../remote/upload/draft-state.ts";
import { isFencedError } from "../upload/fencing.ts";
import { TermEndedError } from "../../replication/leader/term.ts";
import type { LeaderTerm } from "../upload/leader-term.ts";
import type { LedPartition } from "../upload/led-partition.ts";
import type { Replacement, SegmentRewrite } from "../upload/segment-rewrite.ts";
import { type PartitionCopy, scratchOf } from "../../remote/partition-copy.ts";

/** Every step writes the whole manifest. An election repeats at most one step. */
const STEP_BYTES = 256 * 1024 * 1024;
const SEGMENTS_IN_ONE_STEP = 64;
const LEADER_CHECK_TIMEOUT_MS = 10_000;

/** `history: "store"`: replaces the source's remote segments in a leader's manifest with copies in its generation. */
export class StoreCopy implements PartitionCopy {
  readonly totalBytes: number;
  remainingBytes: number;
  readonly diskBytes = 0;
  readonly #led: LedPartition;
  readonly #term: LeaderTerm;
  readonly #checkSpace: (scratchBytes: number) => Promise<void>;
  /** They are tried again after all others. */
  #bad: RemoteSegment[] = [];
  #isDone = false;

  constructor(led: LedPartition, checkSpace: (scratchBytes: number) => Promise<void>) {
    this.#led = led;
    this.#term = led.term;
    this.#checkSpace = checkSpace;
    this.totalBytes = this.#term.replica.log.remote?.sizeBytes ?? 0;
    this.remainingBytes = this.totalBytes;
  }

  get isCurrent(): boolean {
    return this.#term.isCurrent && this.#term.replica.restore !== null;
  }

  get isDue(): boolean {
    return !this.#isDone && this.#mayWrite && this.#term.context.health.isUsable;
  }

  get obstacle(): Problem | null {
    const { location, failure } = this.#term.context.health.report!;
    if (failure === undefined || failure.reason === "Probing") return null;
    return { reason: failure.reason, message: `cannot copy history to ${location}: ${failure.message}` };
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  get #mayWrite(): boolean {
    const { isActive, replica } = this.#term;
    return this.isCurrent && isActive && !this.#led.isFenced && replica.state === "serving";
  }

  async step(slot: number): Promise<boolean> {
    if (await this.#isPublished()) return await this.#finish();
    const { log } = this.#term.replica;
    const before = log.remote;
    const scratch = scratchOf(this.#term.context.disk, slot);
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
    const manifest = await unlessBad(term.context.manifests.load(term.replica));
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
    const check = (): void => {
      if (!this.#mayWrite) throw new TermEndedError("history is no longer copied here");
    };
    const transfers = new SegmentTransfers({ rewrite, scratch, check });
    const replacements: Replacement[] = [];
    let failure: BadObjectError | null = null;
    for (const segment of this.#nextOf(uncopied)) {
      try {
        await this.#checkSpace(segment.sizeBytes);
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
