import { compactionMark } from "./compaction-guard.ts";
import type { LedPartitions } from "./led-partitions.ts";
import type { PartitionCoverage } from "./partition-coverage.ts";
import type { BackupContext } from "./upload-context.ts";

const REVIEWS_IN_WINDOW = 8;
/** An object is replaced only after this fraction of the window, which bounds the repeated uploads. */
const AGE_FRACTION = 1 / 2;

/**
 * Makes one broker's entries drop the objects that may have deleted records, so that expiry can delete those objects
 * (docs/adr/0059). Reviews start at fixed times, so that elections do not postpone them.
 */
export class ErasureReview {
  readonly #context: BackupContext;
  readonly #partitions: LedPartitions;
  #reviewedMs: number;
  #deletions = { endedCount: 0, mark: 0 };
  /** Monotonic times: of the last review, of the last one that found a deletion, and of the newest stale bundle. */
  #reviewedAtMs = Number.NEGATIVE_INFINITY;
  #deletedAtMs = Number.NEGATIVE_INFINITY;
  #staleAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: BackupContext, partitions: LedPartitions) {
    this.#context = context;
    this.#partitions = partitions;
    this.#reviewedMs = context.clock.now();
  }

  /** Whether `run` needs a round, also in an idle cluster. */
  get isDue(): boolean {
    return this.#isReviewDue || this.#partitions.all.some((coverage) => this.#hasStaleTail(coverage));
  }

  /** Called before a round fills bundles for `covered`. One round copies about one bundle. */
  run(covered: readonly PartitionCoverage[]): void {
    if (this.#isReviewDue) this.#review();
    let leftBytes = this.#context.limits.bundleBytes;
    for (const coverage of covered) {
      if (leftBytes <= 0 || !this.#hasStaleTail(coverage)) continue;
      leftBytes -= coverage.renewTail();
      if (coverage.tail.length > 0 && !coverage.term.writesHistory) this.#context.tiering?.hurry(coverage.term.replica);
    }
  }

  get #isReviewDue(): boolean {
    const periodMs = this.#context.windowMs() / REVIEWS_IN_WINDOW;
    return Math.floor(this.#context.clock.now() / periodMs) !== Math.floor(this.#reviewedMs / periodMs);
  }

  #review(): void {
    const { clock, generation, tiering } = this.#context;
    const { all, endedCount } = this.#partitions;
    const ageMsMin = this.#context.windowMs() * AGE_FRACTION;
    this.#reviewedMs = clock.now();
    this.#reviewedAtMs = clock.monotonic();
    // A bundle has chunks of many partitions. A partition that this broker no longer leads may lose records unnoticed.
    const mark = all.reduce((sum, { logStart, term }) => sum + logStart + compactionMark(term), 0);
    if (mark !== this.#deletions.mark || endedCount !== this.#deletions.endedCount)
      this.#deletedAtMs = this.#reviewedAtMs;
    this.#deletions = { endedCount, mark };
    this.#staleAtMs = Math.min(this.#deletedAtMs, this.#reviewedAtMs - ageMsMin);
    for (const { term, writer } of all) {
      writer.review(ageMsMin);
      // Backup no longer rewrites this history, so only a manifest of tiered storage can replace it.
      if (!term.writesHistory && writer.newest?.manifest.generation === generation) tiering?.hurry(term.replica);
    }
  }

  /** The age and the other chunks of an earlier leader's bundles are unknown. */
  #hasStaleTail({ tail: [first] }: PartitionCoverage): boolean {
    return first !== undefined && first.since.atMs <= (first.isInherited ? this.#reviewedAtMs : this.#staleAtMs);
  }
}
