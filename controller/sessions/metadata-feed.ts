import { assert } from "#base/assert.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { Delta, Registered, Registration, Snapshot } from "#contract/control.ts";
import { inRowPieces, piecesOf, withoutPieces } from "#contract/row-pieces.ts";
import { isSameVersion, type MetadataRows, type MetadataVersion } from "#contract/rows.ts";
import { type State, snapshotRows } from "../machine/state.ts";
import type { Change } from "../machine/changes.ts";
import type { ChangeIndex } from "./change-index.ts";
import type { Session } from "./session.ts";
import { SharedText } from "./shared-text.ts";

/** A snapshot is kept for so long: brokers that need one tend to come together. */
const KEPT_MS = 30_000;
/** About what a row takes as JSON, or in memory. */
const ROW_BYTES = 250;

type Receiver = Pick<Session, "readsPieces" | "sendChunks">;

interface Kept {
  readonly version: MetadataVersion;
  readonly text: SharedText;
  readonly expiry: Timer;
}

function* linesOf(...parts: readonly Iterable<object>[]): Generator<string> {
  for (const values of parts) {
    for (const value of values) {
      yield* jsonPieces(value);
      yield "\n";
    }
  }
}

/** Sends the metadata to brokers: to each what it lacks, and to all the same bytes (docs/adr/0031). */
export class MetadataFeed {
  readonly #clock: Clock;
  readonly #changes: ChangeIndex;
  readonly #writer: string;
  /** `whole`: for brokers of earlier releases. */
  readonly #kept = new Map<"pieces" | "whole", Kept>();

  /** @param options.writer  this controller's incarnation. */
  constructor(ports: { clock: Clock }, options: { changes: ChangeIndex; writer: string }) {
    this.#clock = ports.clock;
    this.#changes = options.changes;
    this.#writer = options.writer;
  }

  /** To be called for every commit. */
  publish(delta: Delta, changes: readonly Change[], receivers: Iterable<Receiver>): void {
    this.#changes.note({ version: delta.version, writer: this.#writer, changes });
    const [pieces, whole] = [new SharedText(linesOf(inRowPieces(delta))), new SharedText(linesOf([delta]))];
    for (const one of receivers) one.sendChunks(one.readsPieces ? pieces : whole, changes.length * ROW_BYTES);
  }

  /** Answers a registration, and brings the broker to `state`. */
  welcome(
    receiver: Receiver,
    answer: Omit<Registered, "snapshot">,
    { state, told }: { state: State; told: Pick<Registration, "metadataVersion" | "metadataWriter"> },
  ): void {
    if (!receiver.readsPieces) return this.#sendWhole(receiver, answer, state);
    const { metadataVersion: version, metadataWriter: writer = "" } = told;
    const rows = version === null ? null : this.#changes.rowsSince({ version, writer }, state);
    const lacking = version === null || rows === null ? this.#sendSnapshot(receiver, state) : { since: version, rows };
    const snapshot = withoutPieces(lacking.rows);
    const message: Registered = { ...answer, writer: this.#writer, since: lacking.since, snapshot };
    receiver.sendChunks(new SharedText(linesOf(piecesOf(lacking.rows), [message])), 0);
  }

  stop(): void {
    for (const { expiry } of this.#kept.values()) expiry.cancel();
    this.#kept.clear();
  }

  /**
   * Each registration of a new process is a commit, so no two brokers would get the same version. They share an earlier
   * one. @returns what has changed since.
   */
  #sendSnapshot(receiver: Receiver, state: State): { since: MetadataVersion; rows: MetadataRows } {
    const rowsSince = ({ version }: Kept) => this.#changes.rowsSince({ version, writer: this.#writer }, state);
    let kept = this.#kept.get("pieces");
    let rows = kept === undefined ? null : rowsSince(kept);
    if (kept === undefined || rows === null) {
      const snapshot: Snapshot = { type: "snapshot", version: state.version, rows: snapshotRows(state) };
      kept = this.#keep("pieces", state.version, linesOf(inRowPieces(snapshot)));
      rows = rowsSince(kept);
      assert(rows !== null, "the index has seen every commit of this controller");
    }
    receiver.sendChunks(kept.text, 0);
    return { since: kept.version, rows };
  }

  /** One line with all rows. Only its beginning differs between brokers. */
  #sendWhole(receiver: Receiver, answer: Omit<Registered, "snapshot">, state: State): void {
    const kept = this.#kept.get("whole");
    const isCurrent = kept !== undefined && isSameVersion(kept.version, state.version);
    const { text } = isCurrent ? kept : this.#keep("whole", state.version, jsonPieces(snapshotRows(state)));
    const head = `${JSON.stringify(answer).slice(0, -1)},"snapshot":`;
    for (const part of [new SharedText([head]), text, new SharedText(["}\n"])]) receiver.sendChunks(part, 0);
  }

  #keep(form: "pieces" | "whole", version: MetadataVersion, texts: Iterable<string>): Kept {
    this.#kept.get(form)?.expiry.cancel();
    const expiry = this.#clock.after(KEPT_MS, () => this.#kept.delete(form));
    const kept = { version, text: new SharedText(texts), expiry };
    this.#kept.set(form, kept);
    return kept;
  }
}
