import { assert } from "#base/assert.ts";
import type { LeaderEpoch } from "#base/ids.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { ListedObject } from "#ports/object-store.ts";
import { type Term, TermEndedError } from "../../replication/leader/term.ts";
import type { Replica } from "../../replication/replica.ts";
import type { ManifestId } from "../../storage/remote/remote-state.ts";
import { objectNameOf } from "../../remote/format/object-keys.ts";
import { isSourceGeneration } from "../../remote/store/overlay-store.ts";
import type { UploadContext } from "./upload-context.ts";

/** The part of a replica's term in which its partition is tiered with one generation. */
export class LeaderTerm {
  readonly context: UploadContext;
  readonly replica: Replica;
  readonly replicaTerm: Term;
  readonly tiering: TopicTiering;
  readonly leaderEpoch: LeaderEpoch;
  /** The leader was elected in a way that may have lost records, so its log need not continue the manifest. */
  readonly isLossy: boolean;
  /** The last confirmed manifest, or the claim, as the store listed it. */
  witness: ListedObject | undefined;
  #isEnded = false;

  constructor(context: UploadContext, replica: Replica, tiering: TopicTiering) {
    assert(replica.term !== null, "only an elected replica is tiered");
    this.context = context;
    this.replica = replica;
    this.replicaTerm = replica.term;
    this.tiering = tiering;
    this.leaderEpoch = replica.leaderEpoch;
    this.isLossy = this.isCheckingStore || replica.row.lossyEpoch !== undefined;
  }

  get isCurrent(): boolean {
    const { tiering } = this.replica;
    const isTiered = tiering?.isEnabled === true && tiering.generation === this.tiering.generation;
    return !this.#isEnded && this.replicaTerm.isCurrent && isTiered;
  }

  get isCheckingStore(): boolean {
    return this.replica.state === "checkingStore";
  }

  /** False while the replica changes its role, after it has resigned, and while it may still have to resign. */
  get isActive(): boolean {
    const { replica } = this;
    const isOutdated = (replica.log.remote?.tieringEpoch ?? this.tiering.epoch) !== this.tiering.epoch;
    return this.isCurrent && !isOutdated && this.replicaTerm.may("tier") && replica.leadership?.mayResign !== true;
  }

  /** The fields of log lines. */
  get names(): { topic: string; partition: number } {
    return { topic: this.replica.topic, partition: this.replica.partition };
  }

  /** Whether the objects of a generation are the history of a restored topic, which only the source has. */
  isOfSource({ generation }: { readonly generation: string }): boolean {
    const { restore, tiering } = this.replica;
    return restore !== null && isSourceGeneration({ restore, tiering: tiering ?? this.tiering }, generation);
  }

  /** Throws TermEndedError unless the term is active. Called before each write, and after reads of the log. */
  check(): void {
    if (!this.isActive) throw new TermEndedError("this broker no longer leads the partition");
  }

  end(): void {
    this.#isEnded = true;
  }

  idOf(sequence: number): ManifestId {
    return {
      generation: this.tiering.generation,
      leaderEpoch: this.leaderEpoch,
      sequence,
      writer: this.context.writer,
    };
  }

  newSegmentName(): { generation: string; name: string } {
    return { generation: this.tiering.generation, name: objectNameOf(this.idOf(this.context.nextSequence())) };
  }
}
