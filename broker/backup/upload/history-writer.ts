import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import type { BatchSource } from "../../remote/upload/batch-source.ts";
import { type Draft, emptyDraft, withLogStart, withSegments } from "../../remote/upload/draft-state.ts";
import { TermEndedError } from "../../replication/leader/term.ts";
import { SegmentUploader } from "../../remote/upload/segment-uploader.ts";
import { bytesBetween } from "../../storage/bytes-between.ts";
import { type BackupTerm, currentRemote } from "./backup-term.ts";
import {
  acceptsCompacted,
  type CompactionGuard,
  compactedEnd,
  compactionMark,
  EXPIRED_GUARD,
  hasCompactedBatch,
  newGuard,
  renewedGuard,
} from "./compaction-guard.ts";
import { type KnownHistory, putManifest } from "./manifests.ts";

/** A partition that is behind gets a manifest after this many remote segments, and lets others take their turn. */
const SEGMENTS_IN_ONE_STEP = 4;
/** A compacted partition is uploaded again when its history is this many times as large as its log. */
const GARBAGE_FACTOR = 2;

/** The log has lost a tombstone or a marker that the uploaded records may need. */
class CompactedError extends Error {
  override readonly name = "CompactedError";
}

/**
 * Extends a partition's history under the backup's generation, in steps that never overlap. It deletes nothing, and
 * its manifests count only once an entry names them.
 */
export class HistoryWriter {
  readonly #term: BackupTerm;
  #segments: SegmentUploader | null = null;
  #newest: KnownHistory | null;
  /** Has changes that no manifest has yet. */
  #draft: Draft | null = null;
  /** The next manifest does not continue the newest one, and is written when it reaches at least as far. */
  #isRebuilding = false;
  /** For the end of the draft or, without one, of the newest manifest. */
  #guard: CompactionGuard;
  /** The records below this offset are due, even if they do not fill a remote segment. */
  #dueEnd = FIRST_OFFSET;
  /** The `compactionMark` before the first remote segment was read from the log. NaN if it is unknown. */
  #compactionMark = Number.NaN;
  /** No remote segment has a batch that ends at or below this offset. */
  #erasedEnd = FIRST_OFFSET;
  /** The argument of `review`, until a step has applied it. */
  #review: { readonly ageMsMin: number } | null = null;
  #isLost = false;
  #isEnded = false;

  constructor(term: BackupTerm, base: KnownHistory | null) {
    this.#term = term;
    this.#newest = base;
    this.#guard = base?.guard ?? EXPIRED_GUARD;
  }

  /** The newest stored manifest. */
  get newest(): KnownHistory | null {
    return this.#newest;
  }

  /** An object of the history is missing or damaged. This writer does nothing more. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** An estimate of the stable records that have no remote segment. */
  get pendingBytes(): number {
    const { log, lastStableOffset } = this.#term.replica;
    return bytesBetween(log.segments, { from: this.#uploadedEnd, to: lastStableOffset });
  }

  get isDue(): boolean {
    if (this.#isEnded || this.#isLost || !this.#term.isCurrent || !this.#term.writesHistory) return false;
    const hasUpload = this.#isSegmentDue || this.#isOversized || this.#isReviewDue;
    const isUploadDue = hasUpload && !this.#term.context.throttle.isExhausted;
    return isUploadDue || this.#isManifestDue || this.#isTrimDue;
  }

  /** Notes what the log cleaner has done. Called periodically. */
  look(): void {
    const end = this.#uploadedEnd;
    this.#guard = renewedGuard(this.#term, this.#guard, end);
    // The cleaner has passed the history, which can be continued only until tombstones expire.
    if (this.#newest !== null && this.#term.replica.log.compaction.supersededEnd > end) this.hurry();
  }

  /** Makes all stable records due. */
  hurry(): void {
    this.#dueEnd = higherOffset(this.#dueEnd, this.#term.replica.lastStableOffset);
  }

  /** Lets the next step replace the remote segments that may have deleted records, if they have reached this age. */
  review(ageMsMin: number): void {
    const hasDeletions = this.#isCompactedSince || this.#term.replica.log.logStart > this.#erasedEnd;
    this.#review = hasDeletions ? { ageMsMin } : null;
  }

  /** A step in progress leaves only objects that no entry names. */
  end(): void {
    this.#isEnded = true;
  }

  /** Does what is due. Resolves to false if it made no progress. */
  async step(): Promise<boolean> {
    if (this.#isOversized) this.#rebuild();
    if (this.#isReviewDue) await this.#erase();
    // A damaged range in the log must not delay the remote segments before it.
    const [upload] = await Promise.allSettled([this.#uploadDue()]);
    this.#check();
    if (this.#isManifestDue) await this.#putManifest(this.#draft!);
    if (upload.status === "fulfilled") return upload.value;
    if (!Error.isError(upload.reason) || upload.reason.name !== "CompactedError") throw upload.reason;
    this.#rebuild();
    return false;
  }

  get #uploadedEnd(): Offset {
    const { replica } = this.#term;
    const base = this.#draft ?? (this.#isRebuilding ? currentRemote(replica) : this.#newest);
    return higherOffset(base?.endOffset ?? FIRST_OFFSET, replica.log.logStart);
  }

  get #isSegmentDue(): boolean {
    const { context, replica } = this.#term;
    const from = this.#uploadedEnd;
    if (from >= replica.lastStableOffset) return false;
    return from < this.#dueEnd || this.pendingBytes >= context.config().remoteSegmentBytes;
  }

  get #isManifestDue(): boolean {
    const draft = this.#draft;
    return draft !== null && draft.segments.length > 0 && draft.endOffset >= (this.#newest?.endOffset ?? FIRST_OFFSET);
  }

  /** The newest manifest if backup wrote it, and no other is being prepared. */
  get #settled(): KnownHistory | null {
    const isOwn = this.#newest?.manifest.generation === this.#term.context.generation;
    return isOwn && this.#draft === null && !this.#isRebuilding ? this.#newest : null;
  }

  get #isTrimDue(): boolean {
    const history = this.#settled;
    const { logStart } = this.#term.replica.log;
    return history !== null && history.trimAt <= logStart && logStart < history.endOffset;
  }

  get #isOversized(): boolean {
    const { context, replica } = this.#term;
    const history = this.#settled;
    if (history === null || !replica.config.isCompacted || history.endOffset <= replica.log.logStart) return false;
    const logBytes = replica.log.sizeBytes + (currentRemote(replica)?.sizeBytes ?? 0);
    return history.sizeBytes > GARBAGE_FACTOR * logBytes + context.limits.smallTailBytes;
  }

  get #isCompactedSince(): boolean {
    return compactedEnd(this.#term) > 0 && this.#compactionMark !== compactionMark(this.#term);
  }

  /** The history may have the only intact copy of a damaged range. */
  get #isReviewDue(): boolean {
    const { logStart, damage } = this.#term.replica.log;
    if (this.#review === null || damage.firstFrom(logStart) !== undefined) return false;
    return (this.#settled?.endOffset ?? FIRST_OFFSET) > logStart;
  }

  async #erase(): Promise<void> {
    const { context, replica } = this.#term;
    const { ageMsMin } = this.#review!;
    const draft = withLogStart(await this.#load(), replica.log.logStart);
    // The clock of an earlier leader may have been ahead.
    const isOld = ({ generation, uploadedMs }: RemoteSegment): boolean =>
      generation === context.generation && Math.abs(context.clock.now() - uploadedMs) >= ageMsMin;
    const [first] = draft.segments;
    if (this.#isCompactedSince && draft.segments.some(isOld)) this.#rebuild();
    else if (first === undefined || first.baseOffset >= draft.logStart) this.#erasedEnd = draft.logStart;
    else if (isOld(first) && draft.logStart > this.#erasedEnd) await this.#replaceFirst(draft);
    this.#review = null;
  }

  /** Uploads the first remote segment again, from the log start on. */
  async #replaceFirst(draft: Draft): Promise<void> {
    const to = draft.segments[0]!.endOffset;
    const outputs: RemoteSegment[] = [];
    for (let from = draft.logStart; from < to && compactedEnd(this.#term) === 0; from = outputs.at(-1)!.endOffset) {
      const uploaded = await this.#uploader().upload({ previous: outputs.at(-1), from, to });
      if (uploaded === null) return;
      this.#term.context.figures.uploadedBytes += uploaded.segment.sizeBytes + uploaded.segment.footerBytes;
      outputs.push(uploaded.segment);
    }
    // Compacted batches fit only the batches that they were read with.
    if (compactedEnd(this.#term) > 0 || outputs.at(-1)!.endOffset !== to) return this.#rebuild();
    this.#draft = withSegments(draft, [...outputs, ...draft.segments.slice(1)]);
    this.#erasedEnd = draft.logStart;
  }

  #rebuild(): void {
    this.#compactionMark = compactionMark(this.#term);
    this.#isRebuilding = true;
    this.#draft = null;
    this.#guard = EXPIRED_GUARD;
    this.hurry();
  }

  #check(): void {
    this.#term.check();
    if (this.#isEnded || this.#isLost) throw new TermEndedError("the partition has another history");
  }

  async #uploadDue(): Promise<boolean> {
    const { context, replica } = this.#term;
    let draft = this.#draft ?? (await this.#load());
    for (let count = 0; ; count++) {
      this.#check();
      const trimmed = withLogStart(draft, replica.log.logStart);
      if (trimmed.segments.length < draft.segments.length || this.#isRebuilding) this.#draft = trimmed;
      if (count === SEGMENTS_IN_ONE_STEP || !this.#isSegmentDue || context.throttle.isExhausted) return true;
      const extended = await this.#extend(trimmed);
      if (extended === null) return false;
      draft = this.#draft = extended;
    }
  }

  /** The content of the manifest that the next one continues. */
  async #load(): Promise<Draft> {
    const { replica } = this.#term;
    const base = this.#isRebuilding ? currentRemote(replica) : this.#newest;
    if (base === null || base.endOffset <= replica.log.logStart) return emptyDraft(replica.log.logStart);
    const manifest = await this.#term.context.manifests.read(replica, base.manifest);
    if (typeof manifest === "string") {
      this.#onLost();
      throw new TidemarkError("REFUSED", `the manifest is ${manifest}`);
    }
    if (base === this.#newest) this.#newest = { ...this.#newest, trimAt: manifest.segments[0]!.endOffset };
    return manifest;
  }

  /** Uploads one remote segment. Null if the log lacks its records. */
  async #extend(draft: Draft): Promise<Draft | null> {
    const term = this.#term;
    const previous = draft.segments.at(-1);
    const from = draft.endOffset;
    this.#guard = previous === undefined ? newGuard(term) : renewedGuard(term, this.#guard, from);
    if (previous === undefined) [this.#compactionMark, this.#erasedEnd] = [compactionMark(term), from];
    const guard = this.#guard;
    const found = { cleanedEnd: draft.cleanedEnd };
    const range = { previous, from, to: term.replica.lastStableOffset };
    const uploaded = await this.#uploader().upload(range, this.#source(guard, found));
    if (uploaded === null) return null;
    const { segment, epochs } = uploaded;
    term.context.figures.uploadedBytes += segment.sizeBytes + segment.footerBytes;
    this.#guard = renewedGuard(term, guard, segment.endOffset);
    return withSegments({ ...draft, ...found }, [...draft.segments, segment], epochs);
  }

  #source(guard: CompactionGuard, found: { cleanedEnd: Offset }): BatchSource {
    const term = this.#term;
    const { log } = term.replica;
    const { rewrites } = log.compaction;
    const read: BatchSource["read"] = async (from, limits) => {
      const views = await log.read(from, limits);
      if (from >= compactedEnd(term)) return views;
      // The two passes of an upload must read the same bytes.
      if (log.compaction.rewrites !== rewrites && from < log.compaction.supersededEnd) {
        throw new TidemarkError("REFUSED", `offset ${from} was compacted during its upload`);
      }
      if (!hasCompactedBatch(views)) return views;
      if (!acceptsCompacted(term, guard, from)) throw new CompactedError();
      found.cleanedEnd = higherOffset(found.cleanedEnd, compactedEnd(term));
      return views;
    };
    return { damage: log.damage, read, abortedBetween: (from, to) => log.abortedBetween(from, to) };
  }

  #uploader(): SegmentUploader {
    const term = this.#term;
    const { context, replica } = term;
    this.#segments ??= new SegmentUploader(
      { context, replica, check: () => this.#check(), newSegmentName: () => term.newSegmentName() },
      // Expiry deletes the objects that no restore point names.
      { onBadSegment: () => this.#onLost(), onAbandoned: () => {} },
    );
    return this.#segments;
  }

  async #putManifest(draft: Draft): Promise<void> {
    this.#newest = await putManifest(this.#term, draft, this.#guard);
    this.#draft = null;
    this.#isRebuilding = false;
  }

  #onLost(): void {
    const { context, names } = this.#term;
    this.#isLost = true;
    context.logger.warn("an object of the backup is missing or damaged; uploading the partition again", names);
  }
}
