import { assert } from "#base/assert.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import type { ManifestId, RemoteState } from "../../storage/remote/remote-state.ts";
import type { Manifest, RemoteSegment } from "../../remote/format/manifest.ts";
import { remoteStateOf } from "../../remote/format/manifest-codec.ts";
import { parseObjectName } from "../../remote/format/object-keys.ts";
import { continueFrom, findPredecessor, type Predecessor } from "./continuation.ts";
import { type Draft, droppedSegments } from "../../remote/upload/draft-state.ts";
import { claim, putAndConfirm } from "./fencing.ts";
import { type FilledDraft, fillGaps } from "./gap-filling.ts";
import type { LeaderTerm } from "./leader-term.ts";

/**
 * The manifests of one leader term. Changes collect in a draft, which only moves forward: a manifest whose put failed
 * may still appear, but it names nothing that a later draft revives. Calls must not overlap.
 */
export class ManifestSession {
  readonly #term: LeaderTerm;
  readonly #onHole: (segment: RemoteSegment) => void;
  /** Null while it equals the confirmed manifest, which the bounded cache keeps. */
  #draft: Draft | null = null;
  #confirmed: ManifestId | null = null;
  #unpublished: { readonly state: RemoteState; readonly logStart: Manifest["logStart"] } | null = null;
  /** The keys that the draft no longer needs. They may be deleted once it is confirmed and published. */
  #released: string[] = [];
  /** No confirmed manifest names an object of this process with a higher sequence. */
  #namedSequence: number;
  /** Like `#released`, for such objects. */
  #abandoned: string[] = [];

  constructor(term: LeaderTerm, onHole: (segment: RemoteSegment) => void) {
    this.#term = term;
    this.#onHole = onHole;
    this.#namedSequence = term.context.lastSequence();
  }

  /** The leader has claimed the partition and knows what it continues. */
  get isOpen(): boolean {
    return this.#draft !== null || this.#confirmed !== null;
  }

  /** Null if it has not changed since the last commit. */
  get draft(): Draft | null {
    return this.#draft;
  }

  /** `commit` or `publish` has work to do. */
  get isDirty(): boolean {
    return this.#draft !== null || this.#unpublished !== null;
  }

  /** Claims the partition. */
  async claim(): Promise<Predecessor> {
    return await findPredecessor(this.#term, await claim(this.#term));
  }

  /** Starts the draft from the result of `claim`. */
  async open(predecessor: Manifest | null): Promise<Draft> {
    this.#term.check();
    return this.recover(await continueFrom(this.#term, predecessor));
  }

  /** The log lacks records above the draft's end. */
  async fillGaps(draft: Draft): Promise<void> {
    this.recover(await fillGaps(this.#term, draft));
  }

  /** Like `edit`, for a draft that may name objects which have returned to the store. */
  recover({ draft, holes }: FilledDraft): Draft {
    const { context, replica } = this.#term;
    // A draft that replaces a lost manifest may name objects that were released.
    const keys = new Set(draft.segments.map((segment) => context.keys.segment(replica, segment)));
    context.garbage.remove(keys);
    this.#released = this.#released.filter((key) => !keys.has(key));
    this.#abandoned = this.#abandoned.filter((key) => !keys.has(key));
    for (const hole of holes) this.#onHole(hole);
    this.#draft = draft;
    return draft;
  }

  /** The current draft. The first call claims the partition. */
  async load(): Promise<Draft> {
    return this.#draft ?? (await this.confirmed()) ?? (await this.open((await this.claim()).manifest));
  }

  /** The manifest that this leader confirmed last. Null if there is none, or if it is lost. */
  async confirmed(): Promise<Manifest | null> {
    if (this.#confirmed === null) return null;
    const manifest = await this.#term.context.manifests.read(this.#term.replica, this.#confirmed);
    if (typeof manifest !== "string") return manifest;
    this.close();
    return null;
  }

  /** Forgets the draft, so that the next `load` compares the store with the log again. A sweep finds what is left. */
  close(): void {
    this.#draft = null;
    this.#confirmed = null;
    this.#unpublished = null;
    this.#released = [];
    this.#abandoned = [];
  }

  /** Replaces the draft `from` with `to`. */
  edit({ from, to }: { readonly from: Draft; readonly to: Draft }): void {
    for (const segment of droppedSegments({ from, to })) this.release(segment);
    this.#draft = to;
  }

  /** No later manifest names the remote segment. Inherited objects belong to another cluster, and stay. */
  release(segment: Pick<RemoteSegment, "generation" | "name">): void {
    const { context, replica, tiering } = this.#term;
    if (segment.generation !== tiering.generation) return;
    const name = parseObjectName(segment.name);
    const isAbandoned = name?.writer === context.writer && name.sequence > this.#namedSequence;
    (isAbandoned ? this.#abandoned : this.#released).push(context.keys.segment(replica, segment));
  }

  /** Confirms the draft as a new manifest, if it has changed. Rejects with FencedError or ObjectStoreError. */
  async commit(): Promise<void> {
    const { context, replica, tiering } = this.#term;
    if (this.#draft === null) return;
    const manifest: Manifest = {
      ...this.#draft,
      id: this.#term.idOf(context.nextSequence()),
      tieringEpoch: tiering.epoch,
    };
    try {
      await putAndConfirm(this.#term, manifest);
    } catch (error) {
      this.#released.push(context.keys.manifest(replica, manifest.id));
      // The draft's new remote segments may have gone to an empty store in place of the cluster's.
      if (isObjectStoreError(error) && error.reason === "ContentMissing") this.close();
      throw error;
    }
    this.#namedSequence = manifest.id.sequence;
    this.#term.check();
    if (this.#confirmed !== null) this.#released.unshift(context.keys.manifest(replica, this.#confirmed));
    this.#confirmed = manifest.id;
    this.#draft = null;
    this.#unpublished = { state: remoteStateOf(manifest), logStart: manifest.logStart };
    context.manifests.put(replica, manifest);
  }

  /**
   * Rule 3: lets the replicas drop local records, and queues the released objects for deletion. Resolves to false if
   * the replica did not accept the state.
   */
  async publish(): Promise<boolean> {
    const { context, replica, tiering } = this.#term;
    assert(this.#draft === null, "only a confirmed manifest is published");
    if (this.#unpublished === null) return true;
    const { state, logStart } = this.#unpublished;
    this.#term.check();
    if (logStart > replica.start.propagated) await replica.expireBelow(logStart);
    this.#term.check();
    if (!(await replica.publishRemote(state))) return false;
    this.#unpublished = null;
    const owner = { topicId: replica.topicId, generation: tiering.generation };
    context.garbage.add(owner, this.#released.splice(0));
    context.garbage.add(owner, this.#abandoned.splice(0), { isAbandoned: true });
    return true;
  }
}
