import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, type Offset } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import type { Replica } from "../../replication/replica.ts";
import type { AbortedTransaction } from "../../storage/producers/producer-state.ts";
import { SourceCursor } from "../../storage/repair/source-cursor.ts";
import type { Source, Supply, SupplyRequest } from "../../storage/repair/supply.ts";

export interface ReadLimits {
  readonly endOffset: Offset;
  readonly maxBytes: number;
  readonly verify?: true;
}

/** What an upload reads: the leader's own log, or that of another replica. */
export interface BatchSource {
  readonly damage: { firstFrom(offset: Offset): OffsetRange | undefined };
  read(from: Offset, limits: ReadLimits): Promise<Uint8Array[]>;
  /** For offsets that `read` has returned. */
  abortedBetween(from: Offset, to: Offset): Promise<readonly AbortedTransaction[]>;
}

/** The batches of another replica in one range of offsets. It keeps one response in memory. */
export class SuppliedLog implements BatchSource {
  readonly damage = { firstFrom: (): undefined => undefined };
  readonly #source: Source;
  readonly #range: OffsetRange;
  readonly #cursor: SourceCursor;
  /** By the offset of the marker. */
  readonly #aborted = new Map<number, AbortedTransaction>();

  constructor({ log, highWatermark }: Replica, source: Source, range: OffsetRange) {
    const epochAt = (offset: Offset): ReturnType<typeof log.epochAt> => log.epochAt(offset);
    const receiver = { firstOffset: range.from, logEnd: log.logEnd, highWatermark, epochAt, hasCaughtUp: () => true };
    this.#source = source;
    this.#range = range;
    this.#cursor = new SourceCursor((request) => this.#fetch(request), receiver, { withTransactions: true });
  }

  /** The replica has not responded, or its response was unusable. */
  get isDown(): boolean {
    return this.#cursor.isDown;
  }

  async hasFirstBatch(): Promise<boolean> {
    return (await this.#cursor.at(this.#range)).kind === "copy";
  }

  async read(from: Offset, { endOffset, maxBytes }: ReadLimits): Promise<Uint8Array[]> {
    const batches: Uint8Array[] = [];
    for (let at = from, sizeBytes = 0; at < endOffset && sizeBytes < maxBytes;) {
      const found = await this.#cursor.at({ from: at, to: endOffset });
      // The outcome of a batch without records is unknown, and the lost object may have had its records.
      if (found.kind !== "copy" || found.outcome === "unknown") {
        throw new TidemarkError("REFUSED", `the other replica cannot supply offset ${at}`);
      }
      batches.push(found.batch);
      sizeBytes += found.batch.length;
      at = found.end;
    }
    return [Buffer.concat(batches)];
  }

  async abortedBetween(): Promise<readonly AbortedTransaction[]> {
    return [...this.#aborted.values()];
  }

  async #fetch(request: SupplyRequest): Promise<Supply | null> {
    const supply = await this.#source(request);
    if (supply?.kind !== "batches") return supply;
    // Replicas that were compacted locally differ.
    if (supply.uncommitted === null || supply.supersededEnd > request.from) return null;
    for (const [producerId, firstOffset, lastOffset] of supply.uncommitted) {
      if (firstOffset >= this.#range.to) continue;
      // The replica has not received the marker yet.
      if (lastOffset < 0) return null;
      // A response has no stable ends. One that is too low only makes a search longer.
      const offsets = { firstOffset: firstOffset as Offset, lastOffset: lastOffset as Offset, stableEnd: FIRST_OFFSET };
      this.#aborted.set(lastOffset, { producerId, ...offsets });
    }
    return supply;
  }
}
