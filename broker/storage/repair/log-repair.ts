import { isTidemarkError, type TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, type Offset } from "#base/ids.ts";
import { commonRanges, type OffsetRanges, overlaps, withoutRange } from "#base/offset-ranges.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { LogCompaction } from "../compaction/log-compaction.ts";
import type { LogCore } from "../log-core.ts";
import type { Segment } from "../segment.ts";
import { RepairAttempt, type RepairRequest, type RepairResult } from "./repair-attempt.ts";
import { RepairOvertaken } from "./segment-editor.ts";
import { type Supply, supply, type SupplyRequest } from "./supply.ts";

export interface RepairOutcome extends RepairResult {
  /** What ended the attempt early. `overtaken`: the log changed meanwhile, so a retry need not wait. */
  readonly error: TidemarkError | "overtaken" | null;
}

interface RebuildingLog {
  readonly compaction: LogCompaction;
  rebuildState(from: Offset, to: Offset): Promise<void>;
  verifySegment(segment: Segment, hooks: { foundBy: string }): Promise<unknown>;
}

/** Both sides of repair for one log: it supplies other replicas, and fills its own gaps from them. */
export class LogRepair {
  readonly core: LogCore;
  readonly compaction: LogCompaction;
  readonly #log: RebuildingLog;
  /** Offsets that the last attempt wrote and that were still damaged afterwards, as on a bad sector. */
  #unwritable: OffsetRanges = [];
  /** Damaged offsets whose misplaced batches were kept. A repair that keeps failing must not fill the disk. */
  #searched: OffsetRanges = [];
  readonly #oneAtATime = new Semaphore(1);

  constructor(log: RebuildingLog, core: LogCore) {
    this.#log = log;
    this.core = core;
    this.compaction = log.compaction;
  }

  get supersededEnd(): Offset {
    return this.compaction.supersededEnd;
  }

  get isCompacted(): boolean {
    return this.core.config.isCompacted || this.supersededEnd > 0;
  }

  /** @throws TidemarkError if the segment file cannot be opened */
  supply(request: SupplyRequest, highWatermark: Offset): Promise<Supply> {
    return supply(this, request, highWatermark);
  }

  /** Tries once to repair every damaged range. */
  attempt(request: RepairRequest): Promise<RepairOutcome> {
    return this.#oneAtATime.pass(() => this.#attempt(request));
  }

  /** Removes the gaps without offsets, which no damaged range lists. A failure leaves them to the next scrub. */
  async removeSurplus(segment: Segment): Promise<void> {
    await this.#oneAtATime.pass(async () => {
      if (!this.core.segments.includes(segment)) return;
      const attempt = new RepairAttempt(this, { sources: [], highWatermark: FIRST_OFFSET, skip: [], unwritable: [] });
      const error = await outcomeOf(() => attempt.removeSurplus(segment));
      await outcomeOf(() => this.#verify([], attempt, { hasFailed: error !== null }));
    });
  }

  async #attempt(request: RepairRequest): Promise<RepairOutcome> {
    const attempt = new RepairAttempt(this, { ...request, unwritable: this.#unwritable, searched: this.#searched });
    const eraseError = await outcomeOf(() => attempt.eraseForeign());
    const { ranges } = this.core.damage;
    const error = (await outcomeOf(() => attempt.run(ranges))) ?? eraseError;
    const verifyError = await outcomeOf(() => this.#verify(ranges, attempt, { hasFailed: error !== null }));
    const stillDamaged = (some: OffsetRanges): OffsetRanges => commonRanges(some, this.core.damage.ranges);
    const { result } = attempt;
    this.#unwritable = stillDamaged(result.repaired);
    this.#searched = stillDamaged(attempt.searched);
    return { ...result, unavailable: stillDamaged(result.unavailable), error: error ?? verifyError };
  }

  /** Rebuilds what is derived from the records. A range leaves `damage` only after its segment was read again. */
  async #verify(ranges: OffsetRanges, { editor, result }: RepairAttempt, { hasFailed }: { hasFailed: boolean }) {
    const { core } = this;
    const readable = hasFailed ? [] : result.unavailable.reduce(withoutRange, ranges);
    for (const segment of [...core.segments]) {
      if (core.isClosed || core.failure !== null) return;
      const offsets = { from: segment.baseOffset, to: segment.endOffset };
      if (!editor.changed.has(segment) && !readable.some((range) => overlaps(range, offsets))) continue;
      await this.#log.verifySegment(segment, { foundBy: "repair" });
    }
    const [first, last] = [ranges[0], ranges.at(-1)];
    if (core.isClosed || first === undefined || editor.changed.size === 0) return;
    if (editor.hasReshaped || core.producers.gap !== null) await this.#log.rebuildState(first.from, last!.to);
  }
}

async function outcomeOf(work: () => Promise<void>): Promise<RepairOutcome["error"]> {
  try {
    await work();
    return null;
  } catch (error) {
    if (error instanceof RepairOvertaken) return "overtaken";
    if (isTidemarkError(error)) return error;
    throw error;
  }
}
