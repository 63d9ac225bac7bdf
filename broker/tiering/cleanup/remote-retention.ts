import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { bytesOf, type RemoteSegment, retentionTimeOf } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import type { LeaderTerm } from "../upload/leader-term.ts";

const AGREEMENT_TIMEOUT_MS = 30_000;

/** What the leader remembers of a manifest, so that a check needs neither the manifest nor a request. */
interface Head {
  readonly id: ManifestId;
  readonly logStart: Offset;
  /** The oldest remote segment with records above the log start. */
  readonly oldest: RemoteSegment | undefined;
  /** Of that remote segment and the later ones. */
  readonly sizeBytes: number;
}

/** `retention.ms` and `retention.bytes` for one partition's remote segments, and the log start of its manifests. */
export class RemoteRetention {
  readonly #term: LeaderTerm;
  readonly #onAgreed: () => void;
  #head: Head | null = null;
  #agreedStart = FIRST_OFFSET;
  #isAsking = false;

  constructor(term: LeaderTerm, onAgreed: () => void) {
    this.#term = term;
    this.#onAgreed = onAgreed;
  }

  /**
   * The log start that every electable replica has stored; only this one deletes objects. A deposed leader can confirm
   * manifests until its successor claims, so its own log start is not enough.
   */
  get agreedStart(): Offset {
    return this.#agreedStart;
  }

  /** The manifest has an older log start. */
  get isTrimDue(): boolean {
    const head = this.#currentHead;
    return head !== null && this.#hasRecords && this.#agreedStart > head.logStart;
  }

  /** Whether `apply` may find something. */
  get isDue(): boolean {
    const { log, config, start } = this.#term.replica;
    if (log.remote === null || !this.#hasRecords) return false;
    const head = this.#currentHead;
    const isLimited = config.deletesOld && (config.retentionMs >= 0 || config.retentionBytes >= 0);
    if (head === null) return isLimited || start.propagated > log.remote.startOffset;
    if (start.propagated > higherOffset(head.logStart, this.#agreedStart)) return true;
    return head.oldest !== undefined && this.#isExpired(head.oldest, head.sizeBytes + this.#localOnlyBytes);
  }

  /** Moves the log start past the expired remote segments. It only reads from the store. */
  async apply(): Promise<void> {
    const { context, replica } = this.#term;
    const { remote } = replica.log;
    const manifest = await context.manifests.load(replica);
    this.#term.check();
    if (manifest === null || remote === null) return;
    const { logStart } = replica.log;
    const kept = manifest.segments.filter(({ endOffset }) => endOffset > logStart && endOffset <= remote.endOffset);
    let sizeBytes = bytesOf(kept);
    const localBytes = this.#localOnlyBytes;
    let count = 0;
    while (count < kept.length && this.#isExpired(kept[count]!, sizeBytes + localBytes)) {
      sizeBytes -= kept[count++]!.sizeBytes;
    }
    if (count > 0) await replica.expireBelow(kept[count - 1]!.endOffset);
    this.#term.check();
    if (count > 0 && replica.start.propagated < kept[count - 1]!.endOffset) return;
    this.#head = { id: remote.manifest, logStart: manifest.logStart, oldest: kept[count], sizeBytes };
    if (replica.start.propagated > manifest.logStart) this.seekAgreement();
  }

  /** Asks the electable replicas to store the leader's log start. It does not wait, so that uploads continue. */
  seekAgreement(): void {
    const { replica } = this.#term;
    const offset = replica.start.propagated;
    if (this.#isAsking || offset <= this.#agreedStart) return;
    this.#isAsking = true;
    replica.deleteRecords(offset, { timeoutMs: AGREEMENT_TIMEOUT_MS }, (errorCode) => {
      this.#isAsking = false;
      if (errorCode !== 0) return;
      this.#agreedStart = offset;
      this.#onAgreed();
    });
  }

  get #hasRecords(): boolean {
    const { remote } = this.#term.replica.log;
    return remote !== null && remote.endOffset > remote.startOffset;
  }

  get #currentHead(): Head | null {
    const { remote } = this.#term.replica.log;
    return this.#head !== null && remote !== null && isSameManifest(this.#head.id, remote.manifest) ? this.#head : null;
  }

  /**
   * Of the local segments that have no record in the store, as in Kafka: no offset counts twice. A file whose size is
   * not verified does not count, so that a damaged file deletes nothing. Neither does a segment with uncommitted
   * records: an election may truncate them, which would leave less than `retention.bytes`.
   */
  get #localOnlyBytes(): number {
    const { log, highWatermark } = this.#term.replica;
    const { segments, remote } = log;
    let sizeBytes = 0;
    for (let at = segments.length - 1; at >= 0 && segments[at]!.baseOffset >= (remote?.endOffset ?? 0); at--) {
      const segment = segments[at]!;
      if (segment.surplusBytes === null || segment.endOffset > highWatermark) continue;
      sizeBytes += Math.max(0, segment.sizeBytes - segment.surplusBytes);
    }
    return sizeBytes;
  }

  /** `totalBytes` includes the segment. Source: Kafka's retention.ms and retention.bytes. */
  #isExpired(segment: RemoteSegment, totalBytes: number): boolean {
    const { deletesOld, retentionMs, retentionBytes } = this.#term.replica.config;
    const ageMs = this.#term.context.clock.now() - retentionTimeOf(segment);
    const isTooOld = retentionMs >= 0 && ageMs > retentionMs;
    return deletesOld && (isTooOld || (retentionBytes >= 0 && totalBytes - segment.sizeBytes >= retentionBytes));
  }
}
