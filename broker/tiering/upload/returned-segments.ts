import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { isBadObjectError } from "../../remote/format/bad-object.ts";
import { abortedBetween } from "../../remote/format/footer-codec.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { type FoundObject, listAll } from "../../remote/store/list-all.ts";
import { batchesFrom, blockAt, readBlocks, spanFrom } from "../../remote/read/block-run.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import type { BatchSource } from "../../remote/upload/batch-source.ts";
import type { Draft } from "../../remote/upload/draft-state.ts";
import { hole, isHole } from "./gap-filling.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { recoverSegments } from "./segment-recovery.ts";
import type { SegmentUploader } from "../../remote/upload/segment-uploader.ts";

/** One search of the store for objects that were missing or damaged. Calls reject with ObjectStoreError. */
export class ReturnedSegments {
  readonly #term: LeaderTerm;
  readonly #uploader: SegmentUploader;
  /** By generation. */
  readonly #listed = new Map<string, readonly FoundObject[]>();
  readonly #unnamed = new Map<string, readonly RemoteSegment[]>();

  constructor(term: LeaderTerm, uploader: SegmentUploader) {
    this.#term = term;
    this.#uploader = uploader;
  }

  /** Changes whenever an object appears or is replaced that may have the records of `bad`. */
  async listingOf(draft: Draft, bad: RemoteSegment): Promise<string> {
    const { context, replica } = this.#term;
    const named = isHole(bad) ? new Set(draft.segments.map(({ name }) => name)) : null;
    let [count, sum] = [0, 0];
    for (const generation of this.#generationsFrom(draft, bad)) {
      const prefix = context.keys.segmentsPrefix(replica, generation);
      const listed = this.#listed.get(generation) ?? (await listAll(context, { prefix }));
      this.#listed.set(generation, listed);
      for (const { name, modifiedMs, sizeBytes } of listed) {
        if (named?.has(name) ?? name !== bad.name) continue;
        count++;
        sum = (sum + modifiedMs + sizeBytes) % 2 ** 48;
      }
    }
    return `${count}-${sum}`;
  }

  /** Downloads the whole object. */
  async isIntact(segment: RemoteSegment): Promise<boolean> {
    const { context, replica } = this.#term;
    const key = context.keys.segment(replica, segment);
    try {
      const { index } = await readFooter(context.store, { key, segment });
      for (let first = 0; first < index.endOffsets.length; first++) {
        this.#term.check();
        await readBlocks(context.store, { key, index }, spanFrom(index, { first }));
      }
      return true;
    } catch (error) {
      if (!isBadObjectError(error)) throw error;
      return false;
    }
  }

  /** The entries that replace a hole, with smaller holes for what is still missing. Null if no object has returned. */
  async fill(draft: Draft, gap: RemoteSegment): Promise<RemoteSegment[] | null> {
    const before = draft.segments[draft.segments.indexOf(gap) - 1];
    const found = await this.#unnamedFor(draft, gap);
    const outputs: RemoteSegment[] = [];
    let hasFound = false;
    let from = before === undefined ? higherOffset(gap.baseOffset, draft.logStart) : gap.baseOffset;
    for (; from < gap.endOffset; from = outputs.at(-1)!.endOffset) {
      const previous = outputs.at(-1) ?? before;
      const next = found.find(({ baseOffset, endOffset }) => baseOffset <= from && from < endOffset);
      const to = found.reduce(
        (min, one) => (one.baseOffset > from ? lowerOffset(min, one.baseOffset) : min),
        gap.endOffset,
      );
      let output: RemoteSegment | null = null;
      if (
        next !== undefined &&
        next.endOffset <= gap.endOffset &&
        (previous === undefined || next.baseOffset === from)
      ) {
        output = next;
      } else if (next !== undefined && from >= draft.cleanedEnd) {
        // Below `cleanedEnd`, an object with other bounds is from another compaction.
        output = await this.#copy(next, { previous, from, to: lowerOffset(next.endOffset, gap.endOffset) });
      }
      hasFound ||= output !== null;
      outputs.push(output ?? hole(this.#term, { from, to }, gap.maxTimestampMs));
    }
    return hasFound ? outputs : null;
  }

  async #unnamedFor(draft: Draft, gap: RemoteSegment): Promise<RemoteSegment[]> {
    const generations = this.#generationsFrom(draft, gap);
    for (const generation of generations.filter((one) => !this.#unnamed.has(one))) {
      this.#unnamed.set(generation, await recoverSegments(this.#term, { generation, known: draft.segments }));
    }
    return generations.flatMap((generation) => this.#unnamed.get(generation)!);
  }

  /** Uploads a part of an object again, because the entries of a manifest must not overlap. */
  async #copy(
    segment: RemoteSegment,
    range: { previous: RemoteSegment | undefined; from: Offset; to: Offset },
  ): Promise<RemoteSegment | null> {
    if (!(await this.isIntact(segment))) return null;
    const { store, keys } = this.#term.context;
    const key = keys.segment(this.#term.replica, segment);
    const { index } = await readFooter(store, { key, segment });
    const source: BatchSource = {
      damage: { firstFrom: () => undefined },
      abortedBetween: async (from, to) => abortedBetween(index, { from, to }),
      read: async (from, limits) => {
        const run = await readBlocks(store, { key, index }, spanFrom(index, { first: blockAt(index, from) }));
        const { start, end } = batchesFrom(run, { from, ...limits });
        return end > start ? [run.bytes.subarray(start, end)] : [];
      },
    };
    return (await this.#uploader.upload(range, source))?.segment ?? null;
  }

  /** An inherited generation may have a copy's records, but not below a remote segment that the draft took from it. */
  #generationsFrom(draft: Draft, { baseOffset }: RemoteSegment): string[] {
    const later = draft.segments.filter((one) => one.baseOffset >= baseOffset && !this.#term.isOfSource(one));
    return [...new Set(later.map(({ generation }) => generation))];
  }
}
