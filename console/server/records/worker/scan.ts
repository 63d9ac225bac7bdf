import { isMalformed } from "#protocol/malformed.ts";
import { maxTimestampOf } from "#protocol/records/record-batch.ts";
import type { ReadRecord } from "../../../../client/consumer/read-record.ts";
import { NO_TALLY, type RecordRow } from "../../../api/records.ts";
import { CpuYielder } from "./cpu-yielder.ts";
import type { Decoder } from "./decoder.ts";
import { type Filter, PLAIN } from "../../../../client/filters/filter.ts";
import type { ResultOf, ScanJob, ScannedWindow, Step } from "./jobs.ts";
import { OpenBatch, unreadableText } from "./open-batch.ts";
import { type StoredBatch, storedBatches } from "./stored-batches.ts";
import { lineOf, rowOf } from "./views.ts";

interface Tools {
  readonly filter: Filter | null;
  readonly decoder: Decoder;
  readonly position: Float64Array;
}

/** A job ends after this time, so that other searches get their turn. */
const SLICE_MS = 100;
const SLICE_MS_MAX = 1000;
/** A job also ends when its lines have this size, so that memory does not depend on the compression ratio. */
const SLICE_LINE_BYTES = 4 * 1024 * 1024;
const STEP_NOTES_MAX = 10;

class Slice {
  readonly #startedAtMs = performance.now();
  readonly #yielder = new CpuYielder();
  #endsAtMs: number | null = null;
  lineBytes = 0;

  /**
   * Call it only after some progress. The next job has to open the same batch again, so the slice is longer if the way
   * to the first record was long. It may yield the CPU briefly.
   */
  isOver(): boolean {
    const nowMs = performance.now();
    this.#yielder.yieldIfDue(nowMs);
    this.#endsAtMs ??= nowMs + Math.min(SLICE_MS_MAX, Math.max(SLICE_MS, 2 * (nowMs - this.#startedAtMs)));
    return nowMs > this.#endsAtMs || this.lineBytes > SLICE_LINE_BYTES;
  }
}

/** Scans the job's windows in their order, for one time slice. */
export function scanSlice(job: ScanJob, tools: Tools): ResultOf<ScanJob> {
  const slice = new Slice();
  const scanned: ScannedWindow[] = [];
  for (const window of job.windows) {
    const { steps, end } = new WindowScan(job, window, tools, slice).run();
    scanned.push({ steps, end });
    if (end !== "paused") continue;
    const matchesMax = window.matchesMax - (steps.length - 1);
    const rest = { ...window, [job.isBackward ? "to" : "from"]: steps.at(-1)!.reached, matchesMax };
    return { scanned, left: [...(rest.from < rest.to ? [rest] : []), ...job.windows.slice(scanned.length)] };
  }
  return { scanned, left: [] };
}

type Interruption = Exclude<ScannedWindow["end"], "complete"> | null;

class WindowScan {
  readonly #job: ScanJob;
  readonly #window: ScanJob["windows"][number];
  readonly #tools: Tools;
  readonly #slice: Slice;
  readonly #place: Pick<ReadRecord, "topic" | "partition">;
  readonly #steps: Step[] = [];
  #reached: number;
  #timestampMs: number | null = null;
  #tally = { ...NO_TALLY };
  #surplus = 0;
  #notes: string[] = [];
  #filterError: string | null = null;

  constructor(job: ScanJob, window: ScanJob["windows"][number], tools: Tools, slice: Slice) {
    this.#job = job;
    this.#window = window;
    this.#tools = tools;
    this.#slice = slice;
    this.#place = { topic: job.topic, partition: window.partition };
    this.#reached = job.isBackward ? window.to : window.from;
  }

  run(): ScannedWindow {
    const { from, to, pieces } = this.#window;
    const { isBackward } = this.#job;
    const batches = storedBatches(pieces, this.#place).filter((batch) => batch.to > from && batch.from < to);
    let interruption: Interruption = null;
    for (const batch of isBackward ? batches.reverse() : batches) {
      interruption = this.#scanBatch(batch);
      if (interruption !== null) break;
      this.#tally.bytes += batch.bytes.length;
      this.#reached = isBackward ? Math.max(from, batch.from) : Math.min(to, batch.to);
      if (this.#slice.isOver()) interruption = "paused";
      if (interruption !== null) break;
    }
    if (interruption === null) this.#reached = isBackward ? from : to;
    this.#endStep(null);
    return { steps: this.#steps, end: interruption ?? "complete" };
  }

  #scanBatch(batch: StoredBatch): Interruption {
    const { state } = batch;
    if (state === "marker" || (state === "aborted" && this.#job.isCommittedOnly)) return null;
    this.#tools.position[0] = this.#window.partition;
    this.#tools.position[1] = batch.from;
    try {
      if (Error.isError(state)) throw state;
      // Kafka reads the last stable offset before the records, so a response with read_committed may go beyond it.
      const transaction = state === "pending" && this.#job.isCommittedOnly ? "committed" : state;
      return this.#scanRecords(batch, new OpenBatch(batch.bytes, this.#place), transaction);
    } catch (error) {
      if (!isMalformed(error)) throw error;
      this.#notes.push(unreadableText(batch.bytes, this.#window.partition, error));
      if (this.#notes.length <= STEP_NOTES_MAX) return null;
      this.#notes.splice(STEP_NOTES_MAX, 2, `further batches of partition ${this.#window.partition} cannot be read`);
      return null;
    }
  }

  #scanRecords(batch: StoredBatch, open: OpenBatch, transaction: RecordRow["transaction"]): Interruption {
    const { from, to } = this.#window;
    const { filter, decoder } = this.#tools;
    const first = batch.from >= from ? 0 : open.indexOf(from);
    const end = batch.to <= to ? open.count : open.indexOf(to);
    const mayMatch = filter?.mayMatch(open.bytes) ?? true;
    if (!mayMatch && !(decoder.hasRegistry && open.mayNameSchema())) {
      this.#tally.records += Math.max(0, end - first);
      if (open.count > 0) this.#timestampMs = maxTimestampOf(batch.bytes, 0);
      return null;
    }
    for (let done = 0; done < end - first; done++) {
      if (!this.#job.countsSurplus && this.#steps.length >= this.#window.matchesMax) return "full";
      const record = open.record(this.#job.isBackward ? end - 1 - done : first + done);
      // Brokers do not check the offsets in a compressed batch. One that is out of order must not move the position.
      const offset = Number(record.offset);
      const isAhead = this.#job.isBackward ? offset < this.#reached : offset >= this.#reached;
      if (!isAhead || offset < Math.max(from, batch.from) || offset >= Math.min(to, batch.to)) continue;
      if (!this.#scanRecord(record, mayMatch, transaction)) return "paused";
      if (done + 1 < end - first && this.#slice.isOver()) return "paused";
    }
    return null;
  }

  /** False if the record's schema has not been loaded yet. */
  #scanRecord(record: ReadRecord, mayMatch: boolean, transaction: RecordRow["transaction"]): boolean {
    const { filter, decoder, position } = this.#tools;
    const { output, isBackward } = this.#job;
    const offset = Number(record.offset);
    position[1] = offset;
    const isSurplus = this.#steps.length >= this.#window.matchesMax;
    const decoded = filter === null && (output === "lines" || isSurplus) ? PLAIN : decoder.decode(record);
    if (decoded === null) return false;
    this.#reached = isBackward ? offset : offset + 1;
    this.#timestampMs = Number(record.timestampMs);
    this.#tally.records++;
    if (decoded.key.kind === "failed" || decoded.value.kind === "failed") this.#tally.undecodable++;
    if (!mayMatch && decoded.key.kind !== "decoded" && decoded.value.kind !== "decoded") return true;
    const verdict = filter?.test(record, decoded) ?? true;
    if (typeof verdict === "string") {
      this.#tally.unevaluated++;
      this.#filterError ??= verdict;
    } else if (verdict && isSurplus) this.#surplus++;
    else if (verdict && output !== "lines") {
      this.#endStep(rowOf(record, decoded, { columns: output.columns, filter, transaction }));
    } else if (verdict) {
      const line = lineOf(record);
      this.#slice.lineBytes += line.length;
      this.#endStep(line);
    }
    return true;
  }

  #endStep(match: Step["match"]): void {
    this.#steps.push({
      reached: this.#reached,
      timestampMs: this.#timestampMs,
      match,
      tally: this.#tally,
      surplus: this.#surplus,
      notes: this.#notes,
      filterError: this.#filterError,
    });
    this.#tally = { ...NO_TALLY };
    this.#surplus = 0;
    this.#notes = [];
    this.#filterError = null;
  }
}
