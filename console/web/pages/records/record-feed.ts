import { signal } from "@preact/signals";
import type { Problem } from "../../../api/problem.ts";
import {
  type Extent,
  NO_TALLY,
  type RecordRow,
  sumOf,
  type TailEvent,
  type TailPosition,
} from "../../../api/records.ts";
import { follow, problemOf } from "../../lib/server.ts";
import { Coverage, rangesOf } from "./coverage.ts";
import { extentOf, isNewestFirst, positionText, type View } from "./view.ts";

const PAGE_ROWS = { first: 50, next: 200, search: 500 };
export const LIVE_ROWS_MAX = 5000;
const RECONNECT_MS = 2000;

interface LiveState {
  /** Newest first: the rows that arrived while the list was paused. */
  held: readonly RecordRow[];
  skipped: number;
  behind: number;
  waitingFor: string | null;
  problem: Problem | null;
  isConnected: boolean;
}

const newLiveState = (): LiveState => ({
  held: [],
  skipped: 0,
  behind: 0,
  waitingFor: null,
  problem: null,
  isConnected: false,
});

/** The rows of one view: those that were read or searched, and above them those of the live tail. */
export class RecordFeed {
  readonly view: View;
  /** Changes after any public field has changed. Components read it to be rendered again. */
  readonly version = signal(0);
  rows: readonly RecordRow[] = [];
  coverage = new Coverage();
  /** `limited`: a page is full, and more may follow. `trimmed`: the live tail has pushed out the oldest rows. */
  status: "reading" | "limited" | "stopped" | "ended" | "trimmed" = "reading";
  problem: Problem | null = null;
  live = newLiveState();
  liveTally = NO_TALLY;
  #reading: AbortController | null = null;
  #tailing: AbortController | null = null;
  #isLive = false;
  #isPaused = false;
  /** The rows are those from before a reload, and stay until new ones arrive. */
  #isStale = false;
  /** Where the live tail resumes; null until the first read has reported the ends of the partitions. */
  #positions: Map<number, TailPosition> | null = null;
  /** The topic's partition count at the first read. */
  #partitionCount = 0;
  /** By partition, as the live tail has reported them. */
  readonly #stableOffsets = new Map<number, number>();
  #settling: "idle" | "running" | "due" = "idle";

  constructor(view: View) {
    this.view = view;
  }

  get canContinue(): boolean {
    // The user has stopped the first read before it reported its extent.
    if (this.#positions === null) return this.status === "stopped" && this.problem === null;
    return this.status !== "reading" && this.status !== "trimmed" && this.coverage.remaining.length > 0;
  }

  /** Whether records may be missing between the rows. The skips among the rows from before a reload are not known. */
  get mayHaveGaps(): boolean {
    return this.live.skipped > 0 || this.#isStale;
  }

  load(): void {
    this.#reset();
    void this.#read(extentOf(this.view), PAGE_ROWS.first);
  }

  continue(): void {
    if (!this.canContinue) return;
    if (this.#positions === null) this.load();
    else void this.#read({ kind: "ranges", ranges: this.coverage.remaining }, PAGE_ROWS.next);
  }

  stop(): void {
    this.#reading?.abort();
    this.#finish("stopped");
  }

  close(): void {
    this.#reading?.abort();
    this.setLive(false);
  }

  setLive(isLive: boolean): void {
    this.#isLive = isLive;
    this.#updateTail();
  }

  /** While the feed is paused, it buffers new rows, so that the list does not move as the user reads. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (isPaused || this.live.held.length === 0) return;
    this.#showHeld();
    this.#changed();
  }

  /** Forgets what has been read, and ends the live tail. The next `#show` replaces the rows. */
  #reset(): void {
    [this.coverage, this.live, this.liveTally] = [new Coverage(), newLiveState(), NO_TALLY];
    [this.#positions, this.#isStale] = [null, true];
    this.#updateTail();
  }

  #changed(): void {
    this.version.value = this.version.peek() + 1;
  }

  #show(rows: readonly RecordRow[]): void {
    this.rows = this.#isStale ? rows : [...this.rows, ...rows];
    this.#isStale = false;
  }

  #finish(status: RecordFeed["status"]): void {
    this.#show([]);
    this.status = status;
    this.coverage.waitingFor = null;
    this.#changed();
  }

  async #read(extent: Extent, pageRows: number): Promise<void> {
    this.#reading?.abort();
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    const { query, columns } = this.view;
    const limit = query.filter === null ? pageRows : PAGE_ROWS.search;
    [this.status, this.problem] = ["reading", null];
    this.#changed();
    let received = 0;
    try {
      const input = { ...query, columns, extent, limit, isNewestFirst: isNewestFirst(this.view) };
      await follow("records.read", input, {
        signal,
        onEvent: (event) => {
          received += event.rows.length;
          if (event.rows.length > 0) this.#show(event.rows);
          this.coverage.add(event);
          if (this.#positions === null) this.#partitionCount = event.partitionCount;
          this.#positions ??= new Map(
            event.remaining.map(({ partition, to }) => [partition, { partition, offset: to }]),
          );
          this.#updateTail();
          this.#changed();
        },
      });
      this.#finish(received === limit ? "limited" : "ended");
    } catch (error) {
      if (signal.aborted) return;
      const problem = problemOf(error);
      if (problem.kind === "denied") return this.#onDenied(problem);
      [this.status, this.problem] = ["stopped", problem];
      this.#changed();
    }
  }

  /** Drops the rows, because the user may no longer read them. */
  #onDenied(problem: Problem): void {
    this.#reading?.abort();
    this.#reset();
    this.problem = problem;
    this.#finish("stopped");
  }

  #updateTail(): void {
    const isWanted = this.#isLive && this.#positions !== null;
    if (isWanted === (this.#tailing !== null)) return;
    this.#tailing?.abort();
    this.#tailing = isWanted ? new AbortController() : null;
    this.live = { ...this.live, isConnected: false, problem: null, waitingFor: null, behind: 0 };
    if (this.#tailing !== null) void this.#tail(this.#tailing.signal);
    this.#changed();
  }

  /** Follows the topic until `signal` is aborted, and reconnects after a failure that may pass. */
  async #tail(signal: AbortSignal): Promise<void> {
    const { query, columns } = this.view;
    while (!signal.aborted) {
      const from = [...(this.#positions?.values() ?? [])];
      const input = { ...query, columns, from, partitionCount: this.#partitionCount };
      try {
        await follow("records.tail", input, { signal, onEvent: (event) => this.#onTail(event) });
      } catch (error) {
        if (signal.aborted) return;
        const problem = problemOf(error);
        if (problem.kind === "denied") return this.#onDenied(problem);
        this.live = { ...this.live, isConnected: false, problem };
        this.#changed();
        if (problem.kind !== "disconnected" && problem.kind !== "unavailable") return;
      }
      await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
    }
  }

  #onTail(event: TailEvent): void {
    for (const position of event.positions) this.#positions?.set(position.partition, position);
    const held = [...event.rows.toReversed(), ...this.live.held];
    const skipped = this.live.skipped + event.skipped + Math.max(0, held.length - LIVE_ROWS_MAX);
    const { behind, waitingFor } = event;
    this.live = { held: held.slice(0, LIVE_ROWS_MAX), skipped, behind, waitingFor, problem: null, isConnected: true };
    this.liveTally = sumOf(this.liveTally, event.tally);
    this.coverage.addMessages(event);
    if (!this.#isPaused && held.length > 0) this.#showHeld();
    this.#changed();
    for (const { partition, offset } of event.stableOffsets) this.#stableOffsets.set(partition, offset);
    if (!this.view.query.isCommittedOnly) void this.#settle();
  }

  /** Updates the pending rows whose transactions have ended, with one request at a time. */
  async #settle(): Promise<void> {
    const wasIdle = this.#settling === "idle";
    this.#settling = "due";
    if (!wasIdle) return;
    while (this.#settling === "due" && this.#tailing !== null) {
      this.#settling = "running";
      // The live tail reports a failure that lasts, and its next event causes a retry.
      await this.#readOutcomes(this.#tailing.signal).catch(() => {});
    }
    this.#settling = "idle";
  }

  async #readOutcomes(signal: AbortSignal): Promise<void> {
    const ended = [...this.live.held, ...this.rows].filter(
      ({ transaction, partition, offset }) =>
        transaction === "pending" && offset < (this.#stableOffsets.get(partition) ?? 0),
    );
    if (ended.length === 0) return;
    const extent: Extent = { kind: "ranges", ranges: rangesOf(ended) };
    const input = { ...this.view.query, columns: [], extent, limit: LIVE_ROWS_MAX, isNewestFirst: true };
    const outcomes = new Map<string, RecordRow["transaction"]>();
    await follow("records.read", input, {
      signal,
      onEvent({ rows }) {
        for (const row of rows) outcomes.set(positionText(row), row.transaction);
      },
    });
    const settled = (row: RecordRow): RecordRow =>
      row.transaction === "pending" ? { ...row, transaction: outcomes.get(positionText(row)) ?? "pending" } : row;
    this.rows = this.rows.map(settled);
    this.live = { ...this.live, held: this.live.held.map(settled) };
    this.#changed();
  }

  #showHeld(): void {
    this.#show([]);
    this.rows = [...this.live.held, ...this.rows];
    this.live = { ...this.live, held: [] };
    if (this.rows.length <= LIVE_ROWS_MAX) return;
    // Reading on would leave a gap below the last row.
    this.#reading?.abort();
    [this.rows, this.status] = [this.rows.slice(0, LIVE_ROWS_MAX), "trimmed"];
  }
}
