import { backoffMs } from "#base/backoff.ts";
import { isTidemarkError } from "#base/errors.ts";
import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { DOWNLOAD_ATTEMPTS } from "../../remote/format/bad-object.ts";
import type { Source } from "../../storage/repair/supply.ts";
import { bytesOf, type RemoteSegment } from "../../remote/format/manifest.ts";
import { type BatchSource, SuppliedLog } from "../../remote/upload/batch-source.ts";
import { type Draft, isSameSegment, withReplaced } from "../../remote/upload/draft-state.ts";
import { isHole } from "./gap-filling.ts";
import type { LeaderTerm } from "./leader-term.ts";
import type { ManifestSession } from "./manifest-session.ts";
import { ReturnedSegments } from "./returned-segments.ts";
import type { SegmentUploader } from "../../remote/upload/segment-uploader.ts";

/** More are reported and counted, but are repaired only when they are found again. */
const SEGMENTS_MAX = 1000;
/** The other replicas are asked, and the store is searched, at least this often. */
const ASK_BACKOFF_MS_MAX = 60_000;

export interface RepairParts {
  readonly session: ManifestSession;
  readonly segments: SegmentUploader;
}

interface Target {
  readonly draft: Draft;
  readonly source: RemoteSegment;
}

/** The missing and damaged remote segments of one partition. They are uploaded again if a replica has their records. */
export class SegmentRepair {
  readonly #term: LeaderTerm;
  #bad: RemoteSegment[] = [];
  /** Those that are replaced only in a manifest that is not published yet. */
  #replaced: RemoteSegment[] = [];
  readonly #searches = new WeakMap<RemoteSegment, { readonly listing: string; readonly count: number }>();
  #askAtMs = 0;
  #failedAsks = 0;

  constructor(term: LeaderTerm) {
    this.#term = term;
  }

  /** Of the remote segments that have records above the log start. */
  get count(): number {
    return this.#needed().length;
  }

  get isDue(): boolean {
    if (this.#bad.length === 0) return false;
    return this.#mayAsk || this.#needed().some((segment) => this.#isLocal(segment));
  }

  /** Local retention must keep the records from this offset on. Null if no repair needs any. */
  get keptFrom(): Offset | null {
    const kept = [...this.#needed(), ...this.#replaced].filter((segment) => this.#isLocal(segment));
    return kept.length === 0 ? null : kept.map(({ baseOffset }) => baseOffset).reduce(lowerOffset);
  }

  onPublished(): void {
    this.#replaced = [];
  }

  /** `isReported`: the reader has logged and counted it. */
  add(segment: RemoteSegment, { isReported }: { isReported: boolean } = { isReported: false }): void {
    const { context, replica } = this.#term;
    // No replica has these records. The copy of history reports the object.
    if (this.#term.isOfSource(segment)) return;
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

  /** Replaces in the draft what the log, another replica or an object that has returned can supply. */
  async run(parts: RepairParts): Promise<void> {
    const { context, replica } = this.#term;
    const isAsking = this.#mayAsk;
    const peers = new Set(isAsking ? context.sourcesOf(replica) : []);
    const returned = new ReturnedSegments(this.#term, parts.segments);
    try {
      for (const bad of this.#needed().sort((one, other) => one.baseOffset - other.baseOffset)) {
        const isRepaired =
          (await this.#repair(parts, bad, peers)) || (isAsking && (await this.#search(parts, bad, returned)));
        if (isRepaired) this.#bad = this.#bad.filter((one) => one !== bad);
      }
    } finally {
      if (isAsking) {
        const limits = { minMs: context.limits.backoff.minMs, maxMs: ASK_BACKOFF_MS_MAX };
        if (this.count === 0) this.#failedAsks = 0;
        else this.#askAtMs = context.clock.monotonic() + backoffMs(++this.#failedAsks, limits);
      }
    }
  }

  /** Resolves to false if the remote segment still waits for a replica that has its records. */
  async #repair(parts: RepairParts, bad: RemoteSegment, peers: Set<Source>): Promise<boolean> {
    const { context, replica } = this.#term;
    const draft = await parts.session.load();
    const source = draft.segments.find((one) => isSameSegment(one, bad));
    if (source === undefined) return true;
    const target = { draft, source };
    const isLocal = this.#isLocal(source);
    const start = higherOffset(source.baseOffset, replica.log.copyStart);
    let outputs = isLocal ? await this.#uploadAgain(parts, target, { log: replica.log, start }) : null;
    outputs ??= await this.#uploadFromPeers(parts, target, peers);
    const to = outputs === null ? null : withReplaced(draft, { sources: [source], outputs });
    // If the log's batches do not fit, the next read or sweep reports the remote segment again.
    if (to === null) return isLocal;
    parts.session.edit({ from: draft, to });
    this.#replaced.push(source);
    context.figures.repairedObjects++;
    context.logger.info("remote segment was uploaded again", { ...this.#term.names, offset: source.baseOffset });
    return true;
  }

  /** Resolves to true if the store has records of the remote segment again. */
  async #search({ session }: RepairParts, bad: RemoteSegment, returned: ReturnedSegments): Promise<boolean> {
    const draft = await session.load();
    const source = draft.segments.find((one) => isSameSegment(one, bad));
    if (source === undefined) return true;
    const listing = await returned.listingOf(draft, source);
    const last = this.#searches.get(bad);
    const count = last?.listing === listing ? last.count : 0;
    if (count === DOWNLOAD_ATTEMPTS) return false;
    const outputs = isHole(source) ? await returned.fill(draft, source) : null;
    if (outputs !== null) {
      session.recover({ draft: withReplaced(draft, { sources: [source], outputs })!, holes: outputs.filter(isHole) });
    } else if (isHole(source) || !(await returned.isIntact(source))) {
      this.#searches.set(bad, { listing, count: count + 1 });
      return false;
    }
    const { context, names } = this.#term;
    context.logger.info("remote segment has returned to the object store", { ...names, offset: source.baseOffset });
    return true;
  }

  /** Removes from `peers` the replicas that do not respond. */
  async #uploadFromPeers(parts: RepairParts, target: Target, peers: Set<Source>): Promise<RemoteSegment[] | null> {
    const { replica } = this.#term;
    const { draft, source } = target;
    const start = source === draft.segments[0] ? higherOffset(source.baseOffset, draft.logStart) : source.baseOffset;
    if (source.baseOffset < draft.cleanedEnd) return null;
    for (const peer of peers) {
      const log = new SuppliedLog(replica, peer, { from: start, to: source.endOffset });
      const outputs = (await log.hasFirstBatch()) ? await this.#uploadAgain(parts, target, { log, start }) : null;
      if (log.isDown) peers.delete(peer);
      if (outputs === null) continue;
      // The first uploader may have compacted its log. Another copy would bring back values without their tombstones.
      if (!replica.config.isCompacted || bytesOf(outputs) === source.sizeBytes) return outputs;
      for (const output of outputs) parts.session.release(output);
    }
    return null;
  }

  get #mayAsk(): boolean {
    const { context, replica } = this.#term;
    // The partition is unavailable during the store check, which must not wait for other replicas.
    return replica.state !== "checkingStore" && context.clock.monotonic() >= this.#askAtMs && this.count > 0;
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
    { session, segments }: RepairParts,
    { draft, source }: Target,
    { log, start }: { log: BatchSource; start: Offset },
  ): Promise<RemoteSegment[] | null> {
    const before = draft.segments[draft.segments.indexOf(source) - 1];
    if (source.baseOffset < draft.cleanedEnd) return null;
    if (start > source.baseOffset && (before !== undefined || start > draft.logStart)) return null;
    const outputs: RemoteSegment[] = [];
    let from: Offset = start;
    try {
      while (from < source.endOffset) {
        const uploaded = await segments.upload({ previous: outputs.at(-1) ?? before, from, to: source.endOffset }, log);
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
