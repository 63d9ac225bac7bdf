import { isTidemarkError } from "#base/errors.ts";
import { higherOffset, type Offset } from "#base/ids.ts";
import type { RemoteSegment } from "../format/manifest.ts";
import { type Draft, isSameSegment, withReplaced } from "./draft-state.ts";
import type { LeaderTerm } from "./leader-term.ts";
import type { ManifestSession } from "./manifest-session.ts";
import type { SegmentUploader } from "./segment-uploader.ts";

/** More are reported and counted, but are repaired only when they are found again. */
const SEGMENTS_MAX = 1000;

/** The missing and damaged remote segments of one partition. The leader uploads them again if it has their records. */
export class SegmentRepair {
  readonly #term: LeaderTerm;
  #bad: RemoteSegment[] = [];

  constructor(term: LeaderTerm) {
    this.#term = term;
  }

  /** Of the remote segments that have records above the log start. */
  get count(): number {
    return this.#needed().length;
  }

  get isDue(): boolean {
    return this.#bad.length > 0 && this.#needed().some((segment) => this.#isLocal(segment));
  }

  /** `isReported`: the reader has logged and counted it. */
  add(segment: RemoteSegment, { isReported }: { isReported: boolean } = { isReported: false }): void {
    const { context, replica } = this.#term;
    if (segment.endOffset <= replica.log.logStart || this.#bad.some((one) => isSameSegment(one, segment))) return;
    if (this.#bad.length < SEGMENTS_MAX) this.#bad.push(segment);
    if (isReported) return;
    context.figures.badObjects++;
    context.logger.warn("remote segment is missing or damaged", {
      ...this.#term.names,
      key: context.keys.segment(replica, segment),
      offsets: `${segment.baseOffset}-${segment.endOffset - 1}`,
    });
  }

  /** Replaces in the draft what the log can supply. */
  async run({ session, segments }: { session: ManifestSession; segments: SegmentUploader }): Promise<void> {
    const { context } = this.#term;
    for (const bad of this.#needed().sort((one, other) => one.baseOffset - other.baseOffset)) {
      const from = await session.load();
      const source = from.segments.find((one) => isSameSegment(one, bad));
      if (source !== undefined) {
        if (!this.#isLocal(source)) continue;
        const outputs = await this.#uploadAgain({ session, segments }, { draft: from, source });
        const to = outputs === null ? null : withReplaced(from, { sources: [source], outputs });
        if (to !== null) {
          session.edit({ from, to });
          context.figures.repairedObjects++;
          context.logger.info("remote segment was uploaded again", { ...this.#term.names, offset: source.baseOffset });
        }
      }
      // If the log's batches do not fit, the next read or sweep reports the remote segment again.
      this.#bad = this.#bad.filter((one) => one !== bad);
    }
  }

  #needed(): RemoteSegment[] {
    const { logStart } = this.#term.replica.log;
    return this.#bad.filter(({ endOffset }) => endOffset > logStart);
  }

  /** Local copies of compacted records would bring back values whose tombstones are gone. */
  #isLocal({ baseOffset, endOffset }: RemoteSegment): boolean {
    const { log, lastStableOffset } = this.#term.replica;
    const from = higherOffset(baseOffset, log.copyStart);
    const isIntact = (log.damage.firstFrom(from)?.from ?? endOffset) >= endOffset;
    const isWhole = from === baseOffset || from <= this.#term.replica.start.propagated;
    return isWhole && isIntact && endOffset <= lastStableOffset && baseOffset >= (log.remote?.cleanedEnd ?? 0);
  }

  async #uploadAgain(
    { session, segments }: { session: ManifestSession; segments: SegmentUploader },
    { draft, source }: { draft: Draft; source: RemoteSegment },
  ): Promise<RemoteSegment[] | null> {
    const before = draft.segments[draft.segments.indexOf(source) - 1];
    const start = higherOffset(source.baseOffset, this.#term.replica.log.copyStart);
    if (source.baseOffset < draft.cleanedEnd) return null;
    if (start > source.baseOffset && (before !== undefined || start > draft.logStart)) return null;
    const outputs: RemoteSegment[] = [];
    let from: Offset = start;
    try {
      while (from < source.endOffset) {
        const uploaded = await segments.upload({ previous: outputs.at(-1) ?? before, from, to: source.endOffset });
        if (uploaded === null) break;
        outputs.push(uploaded.segment);
        from = uploaded.segment.endOffset;
      }
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
    } finally {
      if (from !== source.endOffset) for (const output of outputs) session.release(output);
    }
    return from === source.endOffset ? outputs : null;
  }
}
