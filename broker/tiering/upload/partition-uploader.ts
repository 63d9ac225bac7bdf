import { higherOffset, type Offset } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { RemoteRetention } from "../cleanup/remote-retention.ts";
import { sweep } from "../cleanup/sweep.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { withLogStart, withSegments } from "../../remote/upload/draft-state.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { ManifestSession } from "./manifest-session.ts";
import { SegmentRepair } from "./segment-repair.ts";
import { SegmentRewrite } from "./segment-rewrite.ts";
import { SegmentUploader } from "../../remote/upload/segment-uploader.ts";
import { checkStore } from "./store-check.ts";
import { UploadSchedule } from "./upload-schedule.ts";

/** A partition that is behind confirms a manifest after this many remote segments, and lets others take their turn. */
const SEGMENTS_IN_ONE_STEP = 4;

/** The work of one leader term in the object store, in steps that never overlap. It sends no request while idle. */
export class PartitionUploader {
  readonly term: LeaderTerm;
  readonly schedule: UploadSchedule;
  readonly repair: SegmentRepair;
  readonly #session: ManifestSession;
  readonly #segments: SegmentUploader;
  readonly #retention: RemoteRetention;
  readonly #turns = new Semaphore(1);
  /** Names of remote segments that a rewrite has uploaded, and that no manifest names yet. */
  readonly #reserved = new Set<string>();
  #isChecked = false;
  #isRetentionDue = false;
  #isSweepDue = false;
  #needsManifest = false;

  constructor(term: LeaderTerm, wake: () => void) {
    this.term = term;
    this.schedule = new UploadSchedule(term);
    this.repair = new SegmentRepair(term);
    this.#session = new ManifestSession(term, (hole) => this.repair.add(hole));
    this.#segments = new SegmentUploader(term, {
      onBadSegment: (segment) => this.repair.add(segment),
      onAbandoned: (name) => this.#session.release(name),
    });
    this.#retention = new RemoteRetention(term, wake);
  }

  /** The row has `awaitsStore`, and the check has succeeded. */
  get isChecked(): boolean {
    return this.#isChecked;
  }

  get isDue(): boolean {
    if (!this.term.isActive) return false;
    if (this.term.isCheckingStore) return !this.#isChecked;
    return this.#isRetentionDue || this.#isSweepDue || this.#isWriteDue;
  }

  /** `remote.log.manager.task.interval.ms` has passed. */
  onRound({ isSweepDue }: { isSweepDue: boolean }): void {
    this.#isRetentionDue ||= this.#retention.isDue;
    this.#isSweepDue ||= isSweepDue;
  }

  /** A reader could not load the manifest that the replica's state names. */
  onBadManifest(): void {
    this.#needsManifest = true;
  }

  /** Does what is due. Resolves to false if something stays due that cannot be done now. */
  step(): Promise<boolean> {
    return this.#turns.pass(async () => {
      this.term.check();
      if (this.term.isCheckingStore) {
        const parts = { session: this.#session, segments: this.#segments, repair: this.repair };
        this.#isChecked ||= await checkStore(this.term, parts);
        this.#isSweepDue = true;
        return this.#isChecked;
      }
      if (this.#isRetentionDue) await this.#unlessManifestIsLost(this.#retention.apply());
      this.#isRetentionDue = false;
      const hasProgress = !this.#isWriteDue || (await this.#write());
      if (this.#isSweepDue && !this.#session.isDirty) await this.#sweep();
      return hasProgress;
    });
  }

  /** For compaction. The caller must end the rewrite. */
  beginRewrite(): SegmentRewrite {
    // The rewrite opens the session, and an earlier leader may have left the outputs of its own.
    this.#isSweepDue ||= !this.#session.isOpen;
    const parts = { session: this.#session, segments: this.#segments, turns: this.#turns, reserved: this.#reserved };
    return new SegmentRewrite(this.term, { ...parts, repair: this.repair });
  }

  get #isWriteDue(): boolean {
    const { replica, tiering } = this.term;
    const { remote, damage } = replica.log;
    // The owner of an inherited generation deletes its old manifests. A lost state looks like a damaged range.
    const isUnknown = remote === null ? damage.ranges.length > 0 : remote.manifest.generation !== tiering.generation;
    if (this.#needsManifest || this.#session.isDirty || (isUnknown && !this.#session.isOpen)) return true;
    return (
      this.#retention.isTrimDue || this.repair.isDue || (this.schedule.isDue && !this.term.context.throttle.isExhausted)
    );
  }

  async #write(): Promise<boolean> {
    const session = this.#session;
    this.#isSweepDue ||= !session.isOpen;
    const from = await session.load();
    const { agreedStart } = this.#retention;
    if (this.#needsManifest || agreedStart > from.logStart) session.edit({ from, to: withLogStart(from, agreedStart) });
    this.#needsManifest = false;
    // A repair comes before the manifest is published, which lets the replica drop the records.
    await this.repair.run({ session, segments: this.#segments });
    if (from.segments.length === 0) this.schedule.beginFirstManifest();
    // A damaged range in the log must not hold back the remote segments before it, nor retention.
    const [upload] = await Promise.allSettled([this.#uploadDue()]);
    this.term.check();
    const draft = session.draft;
    const isHeld = draft !== null && draft.segments.length > 0 && !this.schedule.mayEndAt(draft.endOffset);
    if (!isHeld) await session.commit();
    const hasAdvanced = isHeld ? draft.endOffset > from.endOffset : await session.publish();
    if (!session.isDirty) this.repair.onPublished();
    if (upload.status === "rejected") throw upload.reason;
    if (upload.value && hasAdvanced) this.schedule.onProgress();
    return upload.value && hasAdvanced && !this.repair.isDue;
  }

  /** Resolves to false if records are due that cannot be uploaded now. */
  async #uploadDue(): Promise<boolean> {
    const { log, start } = this.term.replica;
    for (let count = 0; count < SEGMENTS_IN_ONE_STEP; count++) {
      const draft = await this.#session.load();
      const previous = draft.segments.at(-1);
      const due = this.schedule.next(draft.endOffset);
      if (due === null || this.term.context.throttle.isExhausted) return true;
      const from: Offset = previous === undefined ? higherOffset(due.from, draft.logStart) : draft.endOffset;
      if (from < log.copyStart) {
        // Retention has overtaken the uploads, which go on once the replicas agree. Otherwise the log has a gap.
        if (previous !== undefined && start.propagated >= from) this.#retention.seekAgreement();
        else await this.#session.fillGaps(draft);
        return false;
      }
      const uploaded = await this.#segments.upload({ previous, from, to: due.to });
      if (uploaded === null) return false;
      const { segment, epochs } = uploaded;
      this.#session.edit({ from: draft, to: withSegments(draft, [...draft.segments, segment], epochs) });
    }
    return true;
  }

  /** Without a confirmed manifest of its own, the leader claims the partition only if there is something to do. */
  async #sweep(): Promise<void> {
    const { context, replica, tiering } = this.term;
    const confirmed = await this.#session.confirmed();
    const manifest = confirmed ?? (await this.#unlessManifestIsLost(context.manifests.load(replica)));
    if (this.#needsManifest) return;
    // The cache returns a substitute for a manifest that is lost.
    const { remote } = replica.log;
    const isSubstitute = manifest !== null && remote !== null && !isSameManifest(manifest.id, remote.manifest);
    const { garbage, missing, isManifestMissing } = await sweep(this.term, { manifest, reserved: this.#reserved });
    this.#isSweepDue = false;
    for (const segment of missing) this.repair.add(segment);
    if (isManifestMissing || (confirmed === null && isSubstitute)) this.#needsManifest = true;
    else if (context.isBackedUp()) return;
    else if (confirmed === null) this.#needsManifest ||= garbage.some((key) => !context.garbage.has(key));
    else context.garbage.add({ topicId: replica.topicId, generation: tiering.generation }, garbage);
  }

  #unlessManifestIsLost<Value>(read: Promise<Value>): Promise<Value | null> {
    return unlessBad(read, () => {
      this.term.context.logger.warn("manifest is missing or damaged; writing a new one", this.term.names);
      this.#needsManifest = true;
    });
  }
}
