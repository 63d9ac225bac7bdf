import { assert } from "#base/assert.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { type Term, TermEndedError } from "../../replication/leader/term.ts";
import type { Replica } from "../../replication/replica.ts";
import type { ManifestId, RemoteState } from "../../storage/remote/remote-state.ts";
import { objectNameOf } from "../../remote/format/object-keys.ts";
import type { BackupContext } from "./upload-context.ts";

/** The part of a replica's term that backup uploads without a truncation of the log. */
export class BackupTerm {
  readonly context: BackupContext;
  readonly replica: Replica;
  readonly leaderEpoch: LeaderEpoch;
  /** The log end at the election. */
  readonly epochStart: Offset;
  readonly #term: Term;
  readonly #cuts: number;
  #isEnded = false;

  constructor(context: BackupContext, replica: Replica) {
    assert(replica.term !== null, "only an elected replica is backed up");
    this.#term = replica.term;
    this.context = context;
    this.replica = replica;
    this.leaderEpoch = replica.leaderEpoch;
    this.epochStart = replica.leadership?.epochStart ?? replica.highWatermark;
    this.#cuts = replica.log.compaction.cuts;
  }

  get isCurrent(): boolean {
    return !this.#isEnded && this.#term.may("backUp") && this.replica.log.compaction.cuts === this.#cuts;
  }

  /** False if tiered storage uploads the partition's remote segments. */
  get writesHistory(): boolean {
    const { tiering } = this.replica.config;
    return tiering === null || tiering.isCopyDisabled;
  }

  /** The fields of log lines. */
  get names(): { topic: string; partition: number } {
    return { topic: this.replica.topic, partition: this.replica.partition };
  }

  /** Throws TermEndedError unless the term is current. */
  check(): void {
    if (!this.isCurrent) throw new TermEndedError("this broker no longer leads the partition");
  }

  end(): void {
    this.#isEnded = true;
  }

  newId(): ManifestId {
    const { generation, writer } = this.context;
    return { generation, leaderEpoch: this.leaderEpoch, sequence: this.context.nextSequence(), writer };
  }

  newSegmentName(): { generation: string; name: string } {
    return { generation: this.context.generation, name: objectNameOf(this.newId()) };
  }
}

/** The replica's RemoteState, unless tiering was disabled since it was stored, or it describes a restore's source. */
export function currentRemote({ log: { remote }, tiering }: Replica): RemoteState | null {
  if (tiering?.isEnabled !== true || remote?.tieringEpoch !== tiering.epoch || remote.isTemporary === true) return null;
  const { generation } = remote.manifest;
  return generation === tiering.generation || tiering.inherits.includes(generation) ? remote : null;
}
