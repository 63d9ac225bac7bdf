import { assert } from "#base/assert.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { Delta, Registered, Registration, Snapshot } from "#contract/control.ts";
import { inRowPieces, piecesOf, withoutPieces } from "#contract/row-pieces.ts";
import { isSameVersion, type MetadataRows, type MetadataVersion } from "#contract/rows.ts";
import { type State, snapshotRows } from "../machine/state.ts";
import type { Change } from "../machine/changes.ts";
import type { Written } from "../store/metadata-store.ts";
import type { ChangeIndex } from "./change-index.ts";
import type { Session } from "./session.ts";
import { SharedText } from "./shared-text.ts";

/** A snapshot or a catch-up is kept for so long: brokers that need one tend to come together. */
const KEPT_MS = 30_000;
/** About what a row takes as JSON, or in memory. */
const ROW_BYTES = 250;
/** A broker that lacks more partitions gets a snapshot: brokers share a snapshot, but rarely a catch-up. */
const CATCH_UP_PARTITIONS_MAX = 20_000;

type Receiver = Pick<Session, "sendChunks">;

interface Kept {
  readonly version: MetadataVersion;
  readonly text: SharedText;
  readonly expiry: Timer;
}

/** What has changed between two versions. */
interface CatchUp {
  readonly since: Written;
  readonly version: MetadataVersion;
  /** Topics and partitions. */
  readonly pieces: SharedText;
  readonly rest: MetadataRows;
  readonly expiry: Timer;
}

function* linesOf(values: Iterable<object>): Generator<string> {
  for (const value of values) {
    yield* jsonPieces(value);
    yield "\n";
  }
}

/** Sends the metadata to brokers: to each what it lacks, and to all the same bytes (docs/adr/0031). */
export class MetadataFeed {
  readonly #clock: Clock;
  readonly #changes: ChangeIndex;
  readonly #writer: string;
  #kept: Kept | null = null;
  #lastCatchUp: CatchUp | null = null;

  /** @param options.writer  this controller's incarnation. */
  constructor(ports: { clock: Clock }, options: { changes: ChangeIndex; writer: string }) {
    this.#clock = ports.clock;
    this.#changes = options.changes;
    this.#writer = options.writer;
  }

  /** To be called for every commit. */
  publish(delta: Delta, changes: readonly Change[], receivers: Iterable<Receiver>): void {
    this.#changes.note({ version: delta.version, writer: this.#writer, changes });
    const pieces = new SharedText(linesOf(inRowPieces(delta)));
    for (const one of receivers) one.sendChunks(pieces, changes.length * ROW_BYTES);
  }

  /** Answers a registration, and brings the broker to `state`. */
  welcome(
    receiver: Receiver,
    answer: Omit<Registered, "writer" | "since" | "snapshot">,
    { state, told }: { state: State; told: Pick<Registration, "metadataVersion" | "metadataWriter"> },
  ): void {
    const { metadataVersion: version, metadataWriter: writer = "" } = told;
    const lacking = version === null ? null : this.#catchUpSince({ version, writer }, state);
    const { since, pieces, rest } = lacking ?? this.#sendSnapshot(receiver, state);
    const message: Registered = { ...answer, writer: this.#writer, since: since.version, snapshot: rest };
    for (const part of [pieces, new SharedText(linesOf([message]))]) receiver.sendChunks(part, 0);
  }

  stop(): void {
    this.#forgetSnapshot();
    this.#forgetCatchUp();
  }

  /** After a takeover all brokers lack the same, so they share it. Null if the version is unknown or too old. */
  #catchUpSince(since: Written, state: State): CatchUp | null {
    const last = this.#lastCatchUp;
    const hasSameStart = last?.since.writer === since.writer && isSameVersion(last.since.version, since.version);
    if (hasSameStart && isSameVersion(last.version, state.version)) return last;
    const rows = this.#changes.rowsSince(since, state);
    if (rows === null || rows.partitions.length > CATCH_UP_PARTITIONS_MAX) return null;
    this.#forgetCatchUp();
    const expiry = this.#clock.after(KEPT_MS, () => this.#forgetCatchUp());
    const pieces = new SharedText(linesOf(piecesOf(rows)));
    this.#lastCatchUp = { since, version: state.version, pieces, rest: withoutPieces(rows), expiry };
    return this.#lastCatchUp;
  }

  #forgetCatchUp(): void {
    this.#lastCatchUp?.expiry.cancel();
    this.#lastCatchUp = null;
  }

  /**
   * Each registration of a new process is a commit, so no two brokers would get the same version. They share an earlier
   * one. @returns what has changed since.
   */
  #sendSnapshot(receiver: Receiver, state: State): CatchUp {
    const since = ({ version }: Kept) => this.#catchUpSince({ version, writer: this.#writer }, state);
    let kept = this.#kept;
    let catchUp = kept === null ? null : since(kept);
    if (kept === null || catchUp === null) {
      const snapshot: Snapshot = { type: "snapshot", version: state.version, rows: snapshotRows(state) };
      kept = this.#keep(state.version, linesOf(inRowPieces(snapshot)));
      catchUp = since(kept);
      assert(catchUp !== null, "the index has seen every commit of this controller");
    }
    receiver.sendChunks(kept.text, 0);
    return catchUp;
  }

  #keep(version: MetadataVersion, texts: Iterable<string>): Kept {
    this.#forgetSnapshot();
    const expiry = this.#clock.after(KEPT_MS, () => this.#forgetSnapshot());
    this.#kept = { version, text: new SharedText(texts), expiry };
    return this.#kept;
  }

  #forgetSnapshot(): void {
    this.#kept?.expiry.cancel();
    this.#kept = null;
  }
}
