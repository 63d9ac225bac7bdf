import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import { dirtyRatio } from "../../storage/compaction/compaction-plan.ts";
import { hasCompactionDeadline, type LogConfig } from "../../storage/log-config.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { batchPositions, lastOffsetOf, newestTimestampOf } from "#protocol/records/record-batch.ts";
import type { Manifest, RemoteSegment } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { blockAt, readBlocks, spanFrom } from "../../remote/read/block-run.ts";
import { readIndex } from "../../remote/read/read-footer.ts";
import type { LeaderTerm } from "../upload/leader-term.ts";
import { cleanableSegments, dirtySegments, mergeableRun } from "./rewrite-plan.ts";
import { planLimitsOf } from "./rewrite-run.ts";

export interface Need {
  readonly due: "compaction" | "merge" | "trim" | null;
  /** The part of the cleanable bytes that was never compacted: 0 to 1. */
  readonly ratio: number;
  /** A record has waited longer than `max.compaction.lag.ms`. */
  readonly isOverdue: boolean;
  /** When a compaction lag ends, by the wall clock. */
  readonly validUntilMs: number;
}

const NEVER = Number.POSITIVE_INFINITY;
const NO_NEED: Need = { due: null, ratio: 0, isOverdue: false, validUntilMs: NEVER };

/** Finds out whether a partition is due for a rewrite. It remembers the answer, so an idle one causes no requests. */
export class RewriteNeed {
  readonly #term: LeaderTerm;
  #last: { readonly manifest: ManifestId; readonly config: LogConfig; readonly need: Need } | null = null;
  #oldestDirty: { readonly offset: Offset; readonly timestampMs: number } | null = null;
  /** No remote segment has a batch that ends at or below this offset. */
  #trimmedEnd = FIRST_OFFSET;
  /** When the leader first saw deleted records in the first remote segment. */
  #untrimmed: { readonly sinceMs: number } | null = null;

  constructor(term: LeaderTerm) {
    this.#term = term;
  }

  /** Rejects with ObjectStoreError. */
  async find(): Promise<Need> {
    const need = await this.#rewriteNeed();
    return this.#isTrimDue() ? { ...need, due: "trim" } : need;
  }

  /** A trim has ended. If the log start is higher than `end`, the next trim waits for the next period. */
  onTrimmed(end: Offset): void {
    this.#trimmedEnd = end;
    this.#untrimmed = null;
  }

  /** Periods bound the cost of frequent DeleteRecords requests. They are fixed, so elections do not postpone a trim. */
  #isTrimDue(): boolean {
    const { context, replica } = this.#term;
    const { remote, logStart } = replica.log;
    if (remote === null || logStart <= higherOffset(remote.startOffset, this.#trimmedEnd)) this.#untrimmed = null;
    else this.#untrimmed ??= { sinceMs: context.clock.now() };
    const periodOf = (timeMs: number): number => Math.floor(timeMs / context.config().remoteSegmentMs);
    return this.#untrimmed !== null && periodOf(context.clock.now()) !== periodOf(this.#untrimmed.sinceMs);
  }

  async #rewriteNeed(): Promise<Need> {
    const { context, replica } = this.#term;
    const { config } = replica;
    const { remote } = replica.log;
    if (remote === null) return NO_NEED;
    const last = this.#last;
    const isSame = last !== null && last.config === config && isSameManifest(last.manifest, remote.manifest);
    if (isSame && context.clock.now() < last.need.validUntilMs) return last.need;
    const isDirty = config.isCompacted && remote.endOffset > higherOffset(remote.cleanedEnd, replica.log.logStart);
    // Only an upload can make a merge due.
    const hasUploaded = remote.manifest.writer === context.writer;
    const manifest = isDirty || hasUploaded ? await context.manifests.load(replica) : null;
    let need = manifest !== null && isDirty ? await this.#compactionNeed(manifest) : NO_NEED;
    if (need.due === null && manifest !== null && mergeableRun(manifest, planLimitsOf(this.#term)) !== null) {
      need = { ...need, due: "merge" };
    }
    this.#last = { manifest: remote.manifest, config, need };
    return need;
  }

  async #compactionNeed(manifest: Manifest): Promise<Need> {
    const { context, replica } = this.#term;
    const { minCompactionLagMs: minLagMs, maxCompactionLagMs, minCleanableDirtyRatio } = replica.config;
    const nowMs = context.clock.now();
    const cleanable = cleanableSegments(manifest, { minLagMs, nowMs });
    const young = manifest.segments[cleanable.length];
    const cleanableAtMs = young === undefined ? NEVER : young.maxTimestampMs + minLagMs;
    const [oldest] = dirtySegments(cleanable, manifest.cleanedEnd);
    if (oldest === undefined) return { ...NO_NEED, validUntilMs: cleanableAtMs };
    const ratio = dirtyRatio(cleanable, manifest.cleanedEnd);
    const isLimited = hasCompactionDeadline(replica.config);
    const overdueAtMs = isLimited ? (await this.#oldestDirtyMs(oldest, manifest)) + maxCompactionLagMs + 1 : NEVER;
    const isOverdue = nowMs >= overdueAtMs;
    const due = isOverdue || ratio > minCleanableDirtyRatio ? "compaction" : null;
    return { due, ratio, isOverdue, validUntilMs: Math.min(cleanableAtMs, isOverdue ? NEVER : overdueAtMs) };
  }

  /** The timestamp of the first dirty batch, or the upload time if that is earlier or the batch has none. */
  async #oldestDirtyMs(segment: RemoteSegment, { cleanedEnd }: Manifest): Promise<number> {
    const { context, replica } = this.#term;
    const offset = higherOffset(segment.baseOffset, cleanedEnd);
    if (this.#oldestDirty?.offset === offset) return this.#oldestDirty.timestampMs;
    const key = context.keys.segment(replica, segment);
    const index = await readIndex(context.store, { key, segment });
    const span = spanFrom(index, { first: blockAt(index, offset) });
    const { bytes } = await readBlocks(context.store, { key, index }, span);
    const at = batchPositions(bytes).find((one) => lastOffsetOf(bytes, one) >= offset);
    const firstMs = at === undefined ? -1 : newestTimestampOf(bytes, at);
    const timestampMs = firstMs < 0 ? segment.uploadedMs : Math.min(firstMs, segment.uploadedMs);
    this.#oldestDirty = { offset, timestampMs };
    return timestampMs;
  }
}
