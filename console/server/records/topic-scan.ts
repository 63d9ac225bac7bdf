import type { PartitionFetch, PartitionResponse } from "../../../client/consumer/fetch-request.ts";
import { EARLIEST, LATEST } from "../../../client/topic-metadata.ts";
import type { Extent, RecordQuery, ScanProgress } from "../../api/records.ts";
import type { RequestContext } from "../route.ts";
import { offsetsText, rangesOf } from "./extent-ranges.ts";
import { FETCH_BYTES_MAX } from "./fetch-sizer.ts";
import { PartitionScan } from "./partition-scan.ts";
import { failureTexts, RETRY_BUDGET_MS, RETRY_MS, TopicSource } from "./topic-source.ts";
import { FindingsCollector, WindowScanner } from "./window-scanner.ts";
import type { ScanSettings, Step, Window } from "./worker/jobs.ts";

type Match = NonNullable<Step["match"]>;

interface ScanRequest extends RecordQuery, Pick<ScanSettings, "isBackward" | "output"> {
  readonly extent: Extent;
  /** Ends the scan after this many matches, which are merged by time. Null: all matches, in any order of partitions. */
  readonly limit: number | null;
  readonly report: (matches: readonly Match[], progress: ScanProgress) => Promise<void>;
}

const REPORT_MS = 150;
/** How long a fetch waits for that of the previous leader. A distant or hung leader delays the others no longer. */
const STAGGER_MS = 5;
/** Matches that wait for their turn, in all partitions together. */
const QUEUED_MATCHES_MAX = 5000;
const FIRST_BYTES = { min: 16 * 1024, max: 256 * 1024 };
/** A broker may respond without records while it is short of memory, so one empty response proves nothing. */
const EMPTY_RESPONSES_MAX = 5;

/** Reads an extent of a topic, and reports matches and progress until the limit or the end. @throws ProblemError */
export async function scanTopic(context: RequestContext, request: ScanRequest): Promise<void> {
  const { topic, filter, isCommittedOnly, isBackward, output, limit } = request;
  const settings = { topic, filter, isCommittedOnly, isBackward, output, countsSurplus: false };
  const scanner = new WindowScanner(context, settings);
  const locate = async () => {
    const source = await TopicSource.open(context, request);
    return { source, partitionCount: source.leaders.length, ...(await rangesOf(source, request)) };
  };
  const [{ source, partitionCount, ranges, notes }] = await Promise.all([locate(), scanner.prepare()]);
  const count = Math.max(1, ranges.filter(({ from, to }) => from < to).length);
  const first = {
    isBackward,
    span: Math.ceil((2 * (limit ?? 1000)) / count),
    maxBytes: Math.max(FIRST_BYTES.min, Math.min(FIRST_BYTES.max, Math.floor(FETCH_BYTES_MAX / count))),
  };
  const scans = ranges.map((range) => new PartitionScan(range, first));
  await new TopicScan({ source, scanner, request, partitionCount }, scans).run(notes);
}

class TopicScan {
  readonly #source: TopicSource;
  readonly #scanner: WindowScanner;
  readonly #request: ScanRequest;
  readonly #partitionCount: number;
  /** The partitions that have offsets left, and have not been given up. */
  readonly #scans: Map<number, PartitionScan>;
  readonly #changed: Set<PartitionScan>;
  readonly #failures = new Map<number, { sinceMs: number; isFinal: boolean; reason: string }>();
  readonly #emptyResponses = new Map<number, number>();
  readonly #findings = new FindingsCollector();
  #matches: Match[] = [];
  #wanted: number;
  #reportedAtMs = 0;

  constructor(
    parts: { source: TopicSource; scanner: WindowScanner; request: ScanRequest; partitionCount: number },
    scans: PartitionScan[],
  ) {
    this.#source = parts.source;
    this.#scanner = parts.scanner;
    this.#request = parts.request;
    this.#partitionCount = parts.partitionCount;
    this.#scans = new Map(scans.map((scan) => [scan.partition, scan]));
    this.#changed = new Set(scans);
    this.#wanted = parts.request.limit ?? Number.POSITIVE_INFINITY;
  }

  async run(notes: readonly string[]): Promise<void> {
    this.#findings.addNotes(notes);
    await this.#report();
    for (this.#take(); this.#wanted > 0 && this.#scans.size > 0; this.#take()) {
      await this.#reportIfDue();
      await this.#fetchRound();
    }
    await this.#report();
  }

  /** Smaller is earlier in the output. A partition whose time is not known yet comes first. */
  #rank({ timestampMs }: PartitionScan): number {
    if (timestampMs === null) return -Number.MAX_VALUE;
    return this.#request.isBackward ? -timestampMs : timestampMs;
  }

  /** The partition with the next record. Of partitions at the same time, one that has a match need not wait. */
  #first(): PartitionScan | null {
    let [first, firstRank]: [PartitionScan | null, number] = [null, Number.POSITIVE_INFINITY];
    for (const scan of this.#scans.values()) {
      const rank = this.#rank(scan);
      if (rank < firstRank || (rank === firstRank && first!.needsFetch)) [first, firstRank] = [scan, rank];
    }
    return first;
  }

  /** Takes matches in the order of time, until the next one may be in a partition that has to be fetched first. */
  #take(): void {
    const isMerged = this.#request.limit !== null;
    const takeUpToMatch = (scan: PartitionScan): void => {
      while (scan.nextStep !== undefined && (!isMerged || scan.nextStep.match === null)) this.#takeStep(scan);
      if (scan.nextStep === undefined && !scan.needsFetch) this.#scans.delete(scan.partition);
    };
    for (const scan of this.#scans.values()) takeUpToMatch(scan);
    while (this.#wanted > 0) {
      const scan = this.#first();
      if (scan?.nextStep === undefined) return;
      this.#takeStep(scan);
      takeUpToMatch(scan);
    }
  }

  #takeStep(scan: PartitionScan): void {
    const step = scan.takeStep();
    this.#findings.addStep(step);
    this.#changed.add(scan);
    if (step.match === null) return;
    this.#matches.push(step.match);
    this.#wanted--;
  }

  async #reportIfDue(): Promise<void> {
    if (this.#matches.length > 0 || performance.now() - this.#reportedAtMs > REPORT_MS) await this.#report();
  }

  async #report(): Promise<void> {
    const [waitingFor = null] = failureTexts(Array.from(this.#failures, ([at, { reason }]) => [at, reason] as const));
    const progress = {
      ...this.#findings.take(waitingFor),
      remaining: Array.from(this.#changed, ({ remaining }) => remaining),
      reachedMs: this.#first()?.timestampMs ?? null,
      partitionCount: this.#partitionCount,
    };
    const matches = this.#matches;
    this.#matches = [];
    this.#changed.clear();
    await this.#request.report(matches, progress);
    this.#reportedAtMs = performance.now();
  }

  /** One fetch from each leader, for the partitions that hold up the output most. */
  async #fetchRound(): Promise<void> {
    const due = [...this.#scans.values()].filter(({ needsFetch }) => needsFetch);
    due.sort((a, b) => this.#rank(a) - this.#rank(b));
    const byLeader = Map.groupBy(due, ({ partition }) => this.#source.leaders[partition]);
    const fetches: Promise<boolean>[] = [];
    for (const scans of byLeader.values()) {
      if (this.#wanted === 0) break;
      await this.#source.awaitTurn();
      fetches.push(this.#fetchAndScan(scans));
      // A write with acks=all needs several brokers, which may share CPUs, so they should not all be busy at once.
      await Promise.race([fetches.at(-1), this.#source.pause(STAGGER_MS)]);
    }
    const progress = await Promise.all(fetches);
    if (!progress.includes(true)) await this.#source.pause(RETRY_MS);
    if (this.#failures.size === 0) return;
    const givenUp = [...this.#failures].filter(([, { isFinal }]) => isFinal);
    this.#findings.addNotes(failureTexts(givenUp.map(([partition, { reason }]) => [partition, reason] as const)));
    for (const [partition] of givenUp) {
      this.#scans.delete(partition);
      this.#failures.delete(partition);
    }
    await this.#source.refresh();
  }

  /** Returns whether the leader sent any batch that was asked for. */
  async #fetchAndScan(scans: readonly PartitionScan[]): Promise<boolean> {
    const from: PartitionFetch[] = [];
    let budgetBytes = this.#source.fetchBytesFor(scans[0]!.partition);
    let limitBytes = FETCH_BYTES_MAX;
    for (const { nextFetch, expectedBytes } of scans) {
      budgetBytes -= expectedBytes;
      limitBytes -= nextFetch.maxBytes;
      if (Math.min(budgetBytes, limitBytes) < 0 && from.length > 0) break;
      from.push(nextFetch);
    }
    // An exported line does not show the outcome of its transaction.
    const fetch = this.#request.output === "lines" ? "fetch" : "fetchWithOutcomes";
    const fetched = await this.#source[fetch](from, { awaitsDownload: true });
    const matchesMax =
      this.#request.limit === null
        ? Number.POSITIVE_INFINITY
        : Math.min(this.#wanted, Math.ceil(QUEUED_MATCHES_MAX / this.#scans.size));
    const windows: (Window & { matchesMax: number })[] = [];
    const empty: PartitionResponse[] = [];
    let hasBatches = false;
    for (const one of fetched) {
      if (one.kind === "failed") this.#fail(one.partition, one.reason);
      const scan = this.#scans.get(one.partition);
      if (one.kind !== "response" || scan === undefined) continue;
      const window = scan.onResponse(one.response, this.#source.fetchBytesFor(one.partition));
      if (window === "empty") empty.push(one.response);
      else {
        hasBatches = true;
        this.#failures.delete(one.partition);
        this.#emptyResponses.delete(one.partition);
        if (window !== "partial") windows.push({ ...window, matchesMax });
      }
    }
    // Otherwise other partitions have filled the response.
    if (!hasBatches) await Promise.all(empty.map((response) => this.#onEmpty(response)));
    await this.#confine(fetched.filter(({ kind }) => kind === "out-of-range").map(({ partition }) => partition));
    await this.#scanner.scan(windows, async (stepsByPartition) => {
      for (const [partition, steps] of stepsByPartition) this.#scans.get(partition)?.onScanned(steps);
      this.#take();
      await this.#reportIfDue();
    });
    return hasBatches;
  }

  async #onEmpty({ partition, batches, visibleEnd }: PartitionResponse): Promise<void> {
    const scan = this.#scans.get(partition)!;
    if (batches.length > 0) return this.#fail(partition, `the batch at offset ${scan.nextFetch.offset} is incomplete`);
    if (visibleEnd < scan.remaining.to) return this.#fail(partition, `its log now ends at offset ${visibleEnd}`);
    // An earlier failure stays: errors of an object store alternate with empty responses.
    if (await this.#source.isRemoteOnly(scan.nextFetch)) return;
    this.#failures.delete(partition);
    this.#emptyResponses.set(partition, (this.#emptyResponses.get(partition) ?? 0) + 1);
    if (this.#emptyResponses.get(partition)! < EMPTY_RESPONSES_MAX) return;
    this.#findings.addNotes([`the leader returned no records for ${offsetsText(scan.skipEmptyEnd())}`]);
    this.#changed.add(scan);
  }

  /** Retention, DeleteRecords or an unclean election has removed offsets since the scan began. */
  async #confine(partitions: readonly number[]): Promise<void> {
    for (const [partition, found] of await this.#source.offsets(partitions, [EARLIEST, LATEST], 0)) {
      const scan = this.#scans.get(partition);
      if (scan === undefined) continue;
      const removed = typeof found === "string" ? [] : scan.confineTo({ start: found[0]!, end: found[1]! });
      if (removed.length === 0) this.#fail(partition, typeof found === "string" ? found : "the offset is out of range");
      else this.#failures.delete(partition);
      this.#findings.addNotes(removed.map((range) => `skipped ${offsetsText(range)}: deleted since the search began`));
      this.#changed.add(scan);
    }
  }

  #fail(partition: number, reason: string): void {
    const nowMs = performance.now();
    const sinceMs = this.#failures.get(partition)?.sinceMs ?? nowMs;
    this.#failures.set(partition, { sinceMs, isFinal: nowMs - sinceMs > RETRY_BUDGET_MS, reason });
  }
}
