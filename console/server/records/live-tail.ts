import { ReadEpochs } from "#protocol/records/read-epochs.ts";
import { leaderEpochOf } from "#protocol/records/record-batch.ts";
import type { PartitionResponse } from "../../../client/consumer/fetch-request.ts";
import { batchesIn, offsetAfter } from "../../../client/consumer/fetched-records.ts";
import { EARLIEST, LATEST } from "../../../client/topic-metadata.ts";
import type { InputOf } from "../../api/api.ts";
import type { OffsetRange, RecordRow, TailEvent } from "../../api/records.ts";
import type { StreamContext } from "../route.ts";
import { offsetsText } from "./extent-ranges.ts";
import { extentOf, PARTITION_BYTES_MAX } from "./partition-scan.ts";
import { failureTexts, TopicSource } from "./topic-source.ts";
import { FindingsCollector, WindowScanner } from "./window-scanner.ts";
import type { Window } from "./worker/jobs.ts";

type TailInput = InputOf<"records.tail">;

/** The tail polls, because a fetch that waits for records would hold up the viewer's searches on that broker. */
const POLL_MS = 250;
const METADATA_MS = 5000;
/** From one broker in one poll. A user cannot read more in that time. */
const ROWS_MAX = 300;

/** Sends new records until the request is aborted. Partitions that fail are retried without a limit. */
export async function tailTopic(input: TailInput, context: StreamContext<TailEvent>): Promise<void> {
  const { topic, filter, isCommittedOnly, columns } = input;
  // Backward, so that the newest records of a response are the ones that are shown.
  const settings = { topic, filter, isCommittedOnly, output: { columns }, isBackward: true, countsSurplus: true };
  const scanner = new WindowScanner(context, settings);
  const [source] = await Promise.all([TopicSource.open(context, input), scanner.prepare()]);
  await new LiveTail(input, { source, scanner }).run(context.send);
}

class LiveTail {
  readonly #input: TailInput;
  readonly #source: TopicSource;
  readonly #scanner: WindowScanner;
  /** The next offset by partition; null until the end is known. The order is that of the next fetch. */
  readonly #positions: Map<number, number | null>;
  /** By partition; absent until `#relocate` has found the leader epoch. */
  readonly #epochs = new Map<number, ReadEpochs>();
  readonly #changed: Set<number>;
  readonly #stableOffsets = new Map<number, number>();
  readonly #failures = new Map<number, string>();
  readonly #findings = new FindingsCollector();
  #rows: RecordRow[] = [];
  #skipped = 0;
  #behind = 0;

  constructor(input: TailInput, { source, scanner }: { source: TopicSource; scanner: WindowScanner }) {
    this.#input = input;
    this.#source = source;
    this.#scanner = scanner;
    const given = new Map(input.from.map(({ partition, offset }) => [partition, offset]));
    const startOf = (at: number): number | null => given.get(at) ?? (at < input.partitionCount ? null : 0);
    this.#positions = new Map(source.partitions(input.partitions).map((at) => [at, startOf(at)]));
    this.#changed = new Set(this.#positions.keys());
    for (const start of input.from) {
      if (start.leaderEpoch !== undefined) this.#epochs.set(start.partition, new ReadEpochs(start));
    }
  }

  async run(send: (event: TailEvent) => Promise<void>): Promise<void> {
    let refreshedAtMs = performance.now();
    let reported: string | null | undefined;
    for (;;) {
      const hasAdvanced = await this.#poll();
      const [waitingFor = null] = failureTexts(this.#failures);
      if (this.#changed.size > 0 || waitingFor !== reported) await send(this.#event(waitingFor));
      reported = waitingFor;
      if (this.#behind === 0 || !hasAdvanced) await this.#source.pause(POLL_MS);
      if (waitingFor === null && performance.now() - refreshedAtMs < METADATA_MS) continue;
      await this.#source.refresh();
      refreshedAtMs = performance.now();
      for (const partition of this.#source.partitions(this.#input.partitions)) {
        if (!this.#positions.has(partition)) this.#advance(partition, 0);
      }
    }
  }

  #event(waitingFor: string | null): TailEvent {
    const positions = [...this.#changed].flatMap((partition) => {
      const offset = this.#positions.get(partition) ?? null;
      if (offset === null) return [];
      const leaderEpoch = this.#epochs.get(partition)?.last ?? -1;
      return [leaderEpoch < 0 ? { partition, offset } : { partition, offset, leaderEpoch }];
    });
    const stableOffsets = positions.map(({ partition }) => ({
      partition,
      offset: this.#stableOffsets.get(partition) ?? 0,
    }));
    const [rows, findings] = [inTimeOrder(this.#rows), this.#findings.take(waitingFor)];
    const event = { ...findings, rows, skipped: this.#skipped, behind: this.#behind, positions, stableOffsets };
    [this.#rows, this.#skipped] = [[], 0];
    this.#changed.clear();
    return event;
  }

  /** Brokers fill a response in the order of the request, so a partition that was served goes to the end. */
  #advance(partition: number, offset: number): void {
    this.#positions.delete(partition);
    this.#positions.set(partition, offset);
    this.#changed.add(partition);
  }

  /** Returns whether any partition had new batches. */
  async #poll(): Promise<boolean> {
    this.#failures.clear();
    this.#behind = 0;
    await this.#relocate([...this.#positions.keys()].filter((partition) => !this.#epochs.has(partition)));
    const known = [...this.#positions.keys()].filter((partition) => this.#epochs.has(partition));
    const byLeader = Map.groupBy(known, (partition) => this.#source.leaders[partition]);
    return (await Promise.all(Array.from(byLeader.values(), (own) => this.#pollLeader(own)))).includes(true);
  }

  async #pollLeader(partitions: readonly number[]): Promise<boolean> {
    const fetched = await this.#source.fetchWithOutcomes(
      partitions.map((at) => ({
        partition: at,
        offset: this.#positions.get(at)!,
        lastEpoch: this.#epochs.get(at)!.last,
        maxBytes: PARTITION_BYTES_MAX,
      })),
    );
    const windows: Window[] = [];
    for (const one of fetched) {
      if (one.kind === "failed") this.#failures.set(one.partition, one.reason);
      const { partition } = one;
      const from = this.#positions.get(partition) ?? null;
      if (one.kind !== "response" || from === null) continue;
      this.#trackEpochs(one.response, from);
      if (one.response.divergence !== null) continue;
      const { batches, visibleEnd, lastStableOffset } = one.response;
      if (lastStableOffset !== this.#stableOffsets.get(partition)) this.#changed.add(partition);
      this.#stableOffsets.set(partition, lastStableOffset);
      const to = Math.max(from, extentOf(batches, Number.POSITIVE_INFINITY)?.next ?? from);
      if (to > from) windows.push({ partition, from, to, pieces: [one.response] });
      // A filter must see every record. Without one, records that would never be shown are not fetched.
      const next = this.#input.filter === null ? Math.max(to, visibleEnd - ROWS_MAX) : to;
      if (next > from) this.#advance(partition, next);
      if (next > to) this.#epochs.get(partition)!.forget();
      this.#skipped += next - to;
      if (this.#input.filter !== null) this.#behind += Math.max(0, visibleEnd - next);
    }
    await this.#relocate(fetched.filter(({ kind }) => kind === "out-of-range").map(({ partition }) => partition));
    const offsetCount = windows.reduce((sum, { from, to }) => sum + to - from, 0);
    const shareOf = ({ from, to }: Window): number => Math.ceil((ROWS_MAX * (to - from)) / offsetCount);
    const limited = windows.map((window) => ({ ...window, matchesMax: shareOf(window) }));
    await this.#scanner.scan(limited, (stepsByPartition) => {
      for (const step of [...stepsByPartition.values()].flat()) {
        this.#findings.addStep(step);
        this.#skipped += step.surplus;
        if (step.match !== null) this.#rows.push(step.match as RecordRow);
      }
    });
    return windows.length > 0;
  }

  /** Notes the leader epochs of a response, or moves back to where the log diverges from the records read (KIP-320). */
  #trackEpochs({ partition, batches, divergence }: PartitionResponse, position: number): void {
    const epochs = this.#epochs.get(partition)!;
    let from = position;
    for (const batch of batchesIn(batches)) {
      epochs.onRead({ from, leaderEpoch: leaderEpochOf(batch, 0) });
      from = offsetAfter(batch);
    }
    if (divergence === null) return;
    const offset = epochs.reconcile(position, divergence);
    this.#advance(partition, offset);
    if (offset < position) this.#noteTruncation({ partition, from: offset, to: position });
  }

  #noteTruncation(lost: OffsetRange): void {
    this.#findings.addNotes([`lost ${offsetsText(lost)}: the log was truncated, and new records reuse these offsets`]);
  }

  /** Moves positions into their logs, and unknown positions to the end. */
  async #relocate(partitions: readonly number[]): Promise<void> {
    for (const [partition, found] of await this.#source.offsets(partitions, [EARLIEST, LATEST], 0)) {
      if (typeof found === "string") {
        this.#failures.set(partition, found);
        continue;
      }
      const [start = 0, end = 0] = found;
      const from = this.#positions.get(partition) ?? end;
      const offset = Math.max(start, Math.min(end, from));
      this.#advance(partition, offset);
      this.#epochs.set(partition, new ReadEpochs({ offset, leaderEpoch: this.#source.leaderEpochOf(partition) }));
      if (from > end) this.#noteTruncation({ partition, from: end, to: from });
      if (from >= start) continue;
      this.#findings.addNotes([`skipped ${offsetsText({ partition, from, to: start })}: deleted meanwhile`]);
    }
  }
}

/** Oldest first. Rows of one partition stay in the order of their offsets, whatever their timestamps are. */
function inTimeOrder(rows: readonly RecordRow[]): RecordRow[] {
  const latestMs = new Map<number, number>();
  return rows
    .toSorted((a, b) => a.offset - b.offset)
    .map((row) => {
      latestMs.set(row.partition, Math.max(row.timestampMs, latestMs.get(row.partition) ?? -1));
      return { row, rankMs: latestMs.get(row.partition)! };
    })
    .sort((a, b) => a.rankMs - b.rankMs)
    .map(({ row }) => row);
}
