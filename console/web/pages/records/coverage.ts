import {
  type Findings,
  NO_TALLY,
  type OffsetRange,
  type RecordPosition,
  type ScanProgress,
  sumOf,
} from "../../../api/records.ts";

const NOTES_MAX = 20;

const offsetCount = (ranges: Iterable<OffsetRange>): number =>
  [...ranges].reduce((sum, { from, to }) => sum + to - from, 0);

/** In each partition, from the first of the rows to the last. */
export function rangesOf(rows: readonly RecordPosition[]): OffsetRange[] {
  const ranges = new Map<number, OffsetRange>();
  for (const { partition, offset } of rows) {
    const { from = offset, to = offset } = ranges.get(partition) ?? {};
    ranges.set(partition, { partition, from: Math.min(from, offset), to: Math.max(to, offset + 1) });
  }
  return [...ranges.values()];
}

/** What has been searched, over a request and the ones that continue it. */
export class Coverage {
  /** The ranges at the start. */
  readonly extent = new Map<number, OffsetRange>();
  readonly #remaining = new Map<number, OffsetRange>();
  tally = NO_TALLY;
  notes: readonly string[] = [];
  filterError: string | null = null;
  waitingFor: string | null = null;
  reachedMs: number | null = null;

  get remaining(): OffsetRange[] {
    return [...this.#remaining.values()].filter(({ from, to }) => from < to);
  }

  get totalOffsets(): number {
    return offsetCount(this.extent.values());
  }

  /** From 0 to 1, by offsets. */
  get share(): number {
    return 1 - offsetCount(this.#remaining.values()) / Math.max(1, this.totalOffsets);
  }

  add(progress: ScanProgress): void {
    for (const range of progress.remaining) {
      if (!this.extent.has(range.partition)) this.extent.set(range.partition, range);
      this.#remaining.set(range.partition, range);
    }
    this.tally = sumOf(this.tally, progress.tally);
    this.waitingFor = progress.waitingFor;
    this.reachedMs = progress.reachedMs ?? this.reachedMs;
    this.addMessages(progress);
  }

  addMessages({ notes, filterError }: Findings): void {
    if (notes.length > 0) this.notes = [...new Set([...this.notes, ...notes])].slice(0, NOTES_MAX);
    this.filterError ??= filterError;
  }
}
