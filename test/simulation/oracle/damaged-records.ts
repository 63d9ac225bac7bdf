import type { MirroredBatch } from "./mirrored-batch.ts";

interface DamagedRecord {
  readonly batch: MirroredBatch;
  readonly id: number;
  /** False while the replica's files hold the record. A power loss can undo a repair, so the record stays known. */
  isMissing: boolean;
}

/** Batches and the names of their records. */
export interface Records {
  readonly batches: MirroredBatch[];
  readonly ids: number[];
}

/** Identifies a batch whose CRC is valid by the fields that the CRC does not cover. */
export const headerOf = ({ baseOffset, leaderEpoch, crc }: MirroredBatch): string =>
  `${baseOffset}/${leaderEpoch}/${crc}`;

/**
 * The records that injected faults have destroyed on one replica. They are the only committed records that an in-sync
 * replica may lack.
 */
export class DamagedRecords {
  /** See `headerOf`: batches that a fault has produced, or copied from another log. */
  readonly forged = new Set<string>();
  /** A misdirected write has copied one of the log's batches to another position. */
  hasMisplacedBatch = false;
  /** By `headerOf`: the position of each batch that a misdirected write has copied within its file. */
  readonly originalPositions = new Map<string, number>();
  /** The replica has had a failed write or fsync, after which recovery does not trust the unsynced records. */
  isTailDoubtful = false;
  /**
   * The previous process found the replica possibly incomplete and ended before it could report that, or the log ends
   * in a torn or damaged batch directly after a gap.
   */
  wasLeftIncomplete = false;
  /**
   * Recovery truncated the log outside the ISR and ELR, and the broker has not registered since. The controller may
   * still commit a proposal that adds the previous process to the ISR.
   */
  isTruncationUnreported = false;
  /** The log started here when it was damaged. An older copy starts earlier. */
  logStart = 0;
  /** The log end that the replica has claimed since the last election. It may not have noticed damage below it. */
  comparedEnd = 0;
  /** The process that was running during a fault may serve damaged record bytes (ADR 20) until this time. */
  windowEndMs = -1;
  /**
   * Destroyed offsets that now hold other records. A leader cannot detect every loss of its log end, and appends until
   * a follower reports the conflict (ADR 43). It then has to leave the ISR. The values name the destroyed records.
   */
  readonly overwritten = new Map<number, number>();
  readonly #records = new Map<number, DamagedRecord>();
  #end = 0;

  /** The process that leads or follows now was started after the last fault. */
  get hasRecovered(): boolean {
    return this.windowEndMs < Number.POSITIVE_INFINITY;
  }

  /** No known record has this offset or a higher one. */
  get end(): number {
    return this.#end;
  }

  add(batch: MirroredBatch, ids: readonly number[], { isMissing }: { isMissing: boolean }): void {
    for (const [place, id] of ids.entries()) {
      const offset = batch.baseOffset + place;
      this.#records.set(offset, { batch, id, isMissing: isMissing || this.isMissing(offset) });
    }
    this.#end = Math.max(this.#end, batch.baseOffset + batch.count);
  }

  isMissing(offset: number): boolean {
    return this.#records.get(offset)?.isMissing === true;
  }

  /** The leader epoch of a missing record; undefined if the record is not missing. */
  epochOfMissing(offset: number): number | undefined {
    return this.isMissing(offset) ? this.#records.get(offset)?.batch.leaderEpoch : undefined;
  }

  /** The first missing record at or above `offset`; null if there is none. */
  firstMissingFrom(offset: number): number | null {
    for (let at = offset; at < this.#end; at++) if (this.isMissing(at)) return at;
    return null;
  }

  /** The end of the known records that follow `offset` without a gap. */
  knownTo(offset: number): number {
    let end = offset;
    while (this.#records.has(end)) end++;
    return end;
  }

  /** Appends the known records of a range that the files lack. */
  fill(into: Records, from: number, to: number): void {
    for (let offset = from; offset < to;) {
      const { batch } = this.#records.get(offset) as DamagedRecord;
      const baseOffset = offset;
      for (; offset < to; offset++) {
        const record = this.#records.get(offset) as DamagedRecord;
        if (record.batch !== batch) break;
        into.ids.push(record.id);
      }
      into.batches.push({ ...batch, baseOffset, count: offset - baseOffset, isIntact: false });
    }
  }

  /** Compares the known records with the batches of the log. A batch of another leader epoch ends the known records. */
  compare(batches: readonly MirroredBatch[]): void {
    for (const { baseOffset, count, leaderEpoch, isIntact } of batches) {
      for (let offset = baseOffset; offset < Math.min(baseOffset + count, this.#end); offset++) {
        const record = this.#records.get(offset);
        if (record === undefined) continue;
        if (record.batch.leaderEpoch !== leaderEpoch) return this.#overwriteFrom(offset);
        record.isMissing = !isIntact;
      }
    }
  }

  #overwriteFrom(offset: number): void {
    for (const [at, { id, isMissing }] of this.#records) {
      if (at < offset) continue;
      this.#records.delete(at);
      if (isMissing) this.overwritten.set(at, id);
    }
    this.#end = offset;
  }

  /** The log ends at `offset`, and the replica knows it: the records that follow are lost like any unsynced records. */
  endAt(offset: number): void {
    this.overwritten.clear();
    for (const [at, record] of this.#records) if (at >= offset) record.isMissing = false;
  }
}
