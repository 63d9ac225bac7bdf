import { assert } from "#base/assert.ts";
import { higherOffset, type Offset } from "#base/ids.ts";
import type { Semaphore } from "#base/semaphore.ts";
import type { ObjectBody } from "#ports/object-store.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import type { BuiltSegment } from "../../remote/format/segment-builder.ts";
import { type Draft, isSameSegment, withReplaced } from "../../remote/upload/draft-state.ts";
import type { LeaderTerm } from "./leader-term.ts";
import type { CheckParts } from "./store-check.ts";

interface RewriteParts extends CheckParts {
  /** Serializes the use of `session` with the partition's uploads. */
  readonly turns: Semaphore;
  readonly reserved: Set<string>;
}

export interface Replacement {
  /** A run of consecutive remote segments. */
  readonly sources: readonly RemoteSegment[];
  /** Results of `put` for the same offsets, or `sources` itself if the rewrite relies on them but keeps them. */
  readonly outputs: readonly RemoteSegment[];
}

/**
 * Replaces remote segments with rewritten ones. Uploads and retention continue meanwhile. Calls reject with
 * ObjectStoreError, FencedError or TermEndedError.
 */
export class SegmentRewrite {
  readonly term: LeaderTerm;
  readonly #parts: RewriteParts;
  /** Uploaded, and not in the draft. */
  readonly #unused = new Set<string>();

  constructor(term: LeaderTerm, parts: RewriteParts) {
    this.term = term;
    this.#parts = parts;
  }

  /** The partition's current remote segments. The first call in a leader epoch claims the partition. */
  load(): Promise<Draft> {
    return this.#parts.turns.pass(() => this.#parts.session.load());
  }

  /** Reports a missing or damaged source for repair, unless it has left the manifest. */
  async onBadSource(segment: RemoteSegment): Promise<void> {
    if ((await this.load()).segments.some((one) => isSameSegment(one, segment))) this.#parts.repair.add(segment);
  }

  /** Uploads a remote segment that no manifest names yet. `batches` yields what was added to the builder. */
  async put(built: BuiltSegment, batches: ObjectBody["chunks"]): Promise<RemoteSegment> {
    await this.term.context.throttle.admit(built.sizeBytes + built.footer.length, () => this.term.check());
    const name = this.term.newSegmentName();
    this.#unused.add(name.name);
    this.#parts.reserved.add(name.name);
    return await this.#parts.segments.put(built, batches, name);
  }

  /**
   * Applies all replacements and raises `cleanedEnd` in one confirmed manifest. Resolves to false, and changes nothing,
   * if a source has left the manifest other than by retention. After a rejection the change may still take effect with
   * the next manifest.
   */
  commit(change: { readonly replacements: readonly Replacement[]; readonly cleanedEnd: Offset }): Promise<boolean> {
    const { session, turns, reserved } = this.#parts;
    return turns.pass(async () => {
      const from = await session.load();
      const isNeeded = ({ endOffset }: RemoteSegment): boolean => endOffset > from.logStart;
      let to: Draft | null = from;
      const added: RemoteSegment[] = [];
      for (const { sources, outputs } of change.replacements) {
        if (!sources.some(isNeeded)) continue;
        to = withReplaced(to, { sources: sources.filter(isNeeded), outputs: outputs.filter(isNeeded) });
        if (to === null) return false;
        if (outputs !== sources) added.push(...outputs.filter(isNeeded));
      }
      if (change.cleanedEnd > to.endOffset) return false;
      for (const { name } of added) {
        assert(this.#unused.delete(name), "a rewrite commits each of its own uploads once");
        reserved.delete(name);
      }
      session.edit({ from, to: { ...to, cleanedEnd: higherOffset(to.cleanedEnd, change.cleanedEnd) } });
      await session.commit();
      await session.publish();
      return true;
    });
  }

  /** Queues the uploads that were not committed for deletion. No manifest has ever named them. */
  end(): void {
    const { context, replica, tiering } = this.term;
    const { generation } = tiering;
    const keys = [...this.#unused].map((name) => context.keys.segment(replica, { generation, name }));
    context.garbage.add({ topicId: replica.topicId, generation }, keys, { isAbandoned: true });
    for (const name of this.#unused) this.#parts.reserved.delete(name);
    this.#unused.clear();
  }
}
