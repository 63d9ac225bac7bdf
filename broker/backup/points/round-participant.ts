import { within } from "#base/clock.ts";
import {
  isInternalTopic,
  OFFSETS_TOPIC,
  SCHEMAS_TOPIC,
  SHARES_TOPIC,
  TRANSACTIONS_TOPIC,
} from "#contract/internal-topics.ts";
import type { Replica } from "../../replication/replica.ts";
import type { BackupHost } from "../backup-host.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import type { BackupUploads } from "../upload/backup-uploads.ts";
import type { Position } from "../upload/position.ts";
import type { BackupAge } from "./backup-age.ts";
import { problemOf } from "./problems.ts";
import { COVER_POLL_MS, type RequestOf, type ResponseOf, type RoundRequest } from "./round-messages.ts";
import { TransactionPause } from "./transaction-pause.ts";

export interface ParticipantParts {
  readonly uploads: BackupUploads;
  readonly stored: StoredBackup;
  readonly age: BackupAge;
}

interface Attempt {
  readonly id: string;
  /** On the monotonic clock. */
  readonly startedAtMs: number;
  readonly lastSequence: number;
  readonly pause: TransactionPause;
  readonly ends: Map<Replica, Position>;
  covered: Promise<ResponseOf<"cover">> | null;
}

/** `records`: something that a restore shows. `manifests`: only the objects that have the records. */
type Change = "none" | "manifests" | "records";

const hasGroupOffsets = ({ topic }: Replica): boolean => topic === OFFSETS_TOPIC || topic === SHARES_TOPIC;

/** One broker's side of the rounds that the backup coordinator runs (docs/adr/0049). */
export class RoundParticipant {
  readonly #host: BackupHost;
  readonly #parts: ParticipantParts;
  #attempt: Attempt | null = null;
  /** The latest attempt whose end offsets are in a stored restore point. */
  #confirmed: Attempt | null = null;
  /** The latest monotonic time at which the partitions were as in `#confirmed`. */
  #unchangedAtMs: number;
  /** The upload for any attempt; null if none runs. */
  #running: Promise<unknown> | null = null;

  constructor(host: BackupHost, parts: ParticipantParts) {
    this.#host = host;
    this.#parts = parts;
    this.#unchangedAtMs = host.clock.monotonic();
  }

  /** Null if the request belongs to an attempt that this broker does not know, or is of an unknown step. */
  respond(request: RoundRequest): object | Promise<object> | null {
    if (request.step === "probe") return this.#probe(request);
    if (request.step === "pause") return this.#pause(request);
    const attempt = this.#attempt;
    if (attempt === null || attempt.id !== request.attempt) return null;
    switch (request.step) {
      case "offsets":
        return this.#takeEnds(attempt, this.#led().filter(hasGroupOffsets));
      case "records":
        return this.#takeEnds(
          attempt,
          this.#led().filter(({ topic }) => !isInternalTopic(topic)),
        );
      case "resume":
        return this.#resume(attempt);
      case "cover":
        return this.#cover(attempt, request.previous);
      default:
        return null;
    }
  }

  /** Compares the partitions that this broker leads with the newest restore point, and updates the age. */
  check(): Change {
    const change = this.#change();
    if (change === "records") this.#parts.age.onChange(this.#unchangedAtMs);
    else this.#unchangedAtMs = this.#host.clock.monotonic();
    return change;
  }

  stop(): void {
    this.#attempt?.pause.end();
    this.#attempt = null;
  }

  #led(): IteratorObject<Replica> {
    return Iterator.from(this.#host.replicas()).filter((replica) => replica.isLeading);
  }

  #change(): Change {
    const { uploads } = this.#parts;
    const ends = this.#confirmed?.ends;
    let hasNewManifest = uploads.hasNewHistory;
    let count = 0;
    for (const replica of this.#led()) {
      const position = uploads.position(replica);
      if (position === null) continue;
      const before = ends?.get(replica);
      if (before === undefined || !isSamePosition(before, position)) return "records";
      hasNewManifest ||= before.remote !== position.remote;
      count += 1;
    }
    if (count !== (ends?.size ?? 0)) return "records";
    return hasNewManifest ? "manifests" : "none";
  }

  #probe({ confirmed, age, damaged }: RequestOf<"probe">): ResponseOf<"probe"> {
    if (damaged !== undefined) this.#parts.uploads.onDamaged(damaged);
    const attempt = this.#attempt;
    if (attempt !== null && attempt.id === confirmed) {
      this.#confirmed = attempt;
      this.#attempt = null;
      this.#unchangedAtMs = attempt.startedAtMs;
    }
    this.#parts.age.merge(age);
    const hasChanges = this.check() !== "none" || this.#confirmed?.id !== confirmed;
    return { writer: this.#parts.uploads.writer, hasChanges, age: this.#parts.age.shared };
  }

  #pause({ attempt: id, pauseMs }: RequestOf<"pause">): ResponseOf<"pause"> {
    const { clock } = this.#host;
    this.#attempt?.pause.end();
    const replicas = this.#led().filter(({ topic }) => topic === TRANSACTIONS_TOPIC);
    this.#attempt = {
      id,
      startedAtMs: clock.monotonic(),
      lastSequence: this.#parts.uploads.lastSequence,
      pause: new TransactionPause(clock, replicas.toArray(), pauseMs),
      ends: new Map(),
      covered: null,
    };
    return {};
  }

  #takeEnds(attempt: Attempt, replicas: Iterable<Replica>): object {
    for (const replica of replicas) {
      const position = this.#parts.uploads.position(replica);
      if (position !== null) attempt.ends.set(replica, position);
    }
    return {};
  }

  #resume(attempt: Attempt): ResponseOf<"resume"> {
    const wasPaused = attempt.pause.isIntact;
    this.#takeEnds(attempt, attempt.pause.replicas);
    attempt.pause.end();
    // After the records' end offsets, so that the restore point has the schema of every record.
    this.#takeEnds(
      attempt,
      this.#led().filter(({ topic }) => topic === SCHEMAS_TOPIC),
    );
    return { wasPaused, partitionCount: attempt.ends.size, version: this.#host.cluster.version };
  }

  async #cover(attempt: Attempt, previous: string | null): Promise<ResponseOf<"cover">> {
    // Abandoned attempts must not queue up behind a slow store.
    if (attempt.covered === null && this.#running === null) {
      attempt.covered = this.#upload(attempt, previous).finally(() => {
        this.#running = null;
      });
      this.#running = attempt.covered;
    }
    const outcome = attempt.covered ?? this.#running!.then(() => null);
    return (await within(this.#host.clock, COVER_POLL_MS, outcome)) ?? { kind: "pending" };
  }

  /** Never rejects. */
  async #upload({ ends, lastSequence }: Attempt, previous: string | null): Promise<ResponseOf<"cover">> {
    const { uploads } = this.#parts;
    let download: Promise<RestorePoint> | undefined;
    const readPrevious = async (): Promise<RestorePoint | null> =>
      previous === null ? null : (download ??= this.#parts.stored.requirePoint(previous));
    try {
      const { entries, failures } = await uploads.cover([...ends.values()], readPrevious);
      return { kind: "covered", writer: uploads.writer, lastSequence, entries, failures };
    } catch (error) {
      return { kind: "failed", problem: problemOf(error, this.#host) };
    }
  }
}

const isSamePosition = (one: Position, other: Position): boolean =>
  one.leaderEpoch === other.leaderEpoch && one.logStart === other.logStart && one.endOffset === other.endOffset;
