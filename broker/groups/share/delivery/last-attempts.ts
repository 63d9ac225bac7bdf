import { Backoff } from "#base/backoff.ts";
import type { SharePartition } from "./share-partition.ts";

/**
 * What a member may acquire from a share partition now:
 * - `records`: any records that are not on their last attempt;
 * - `lastAttempt`: one record on its last attempt;
 * - `skip`: nothing from this partition;
 * - `pause`: nothing from any partition, until the member has acknowledged its records.
 */
export type Admission = "records" | "lastAttempt" | "skip" | "pause";

/** The wait grows with the time that the member takes for its records. */
const WAIT = { minMs: 1, maxMs: 250 };

/**
 * Isolates one member's last attempts from its other records on this broker. A consumer that fails loses all records
 * that it holds, so a shared last attempt would archive a healthy record (docs/adr/0030).
 */
export class LastAttempts {
  readonly #memberId: string;
  /** The partitions whose records the member may hold. It can have acquired them in an earlier session. */
  readonly #sources = new Set<SharePartition>();
  /** The partition of the member's latest delivery, if that was a last attempt. */
  #attempted: SharePartition | null = null;
  readonly #wait = new Backoff(WAIT);

  constructor(memberId: string) {
    this.#memberId = memberId;
  }

  /** Can reserve the partition's last attempts for the member. */
  admit(share: SharePartition): Admission {
    if (this.#attempted?.isHeldBy(this.#memberId) === true) return "pause";
    this.#attempted = null;
    if (!share.offersLastAttempt) return "records";
    // A client that prefetches always holds records, unless the broker pauses it.
    if (share.reserveLastAttempts(this.#memberId)) return this.#holdsRecords() ? "pause" : "lastAttempt";
    if (share.offersOtherRecords) return "records";
    return this.#holdsRecords() ? "skip" : "lastAttempt";
  }

  onDelivery(share: SharePartition, isLastAttempt: boolean): void {
    if (!this.#sources.has(share)) {
      for (const source of this.#sources) if (source.isOver) this.#sources.delete(source);
      this.#sources.add(share);
    }
    if (isLastAttempt) this.#attempted = share;
    this.#wait.reset();
  }

  /**
   * How long a request may wait after `skip` or `pause`. Clients send one request at a time to a broker, so the
   * acknowledgements that end a pause arrive only after the response.
   */
  nextWaitMs(): number {
    return this.#wait.nextMs();
  }

  #holdsRecords(): boolean {
    for (const source of this.#sources) {
      if (source.isHeldBy(this.#memberId)) return true;
      this.#sources.delete(source);
    }
    return false;
  }
}
