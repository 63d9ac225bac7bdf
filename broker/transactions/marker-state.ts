import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import type { TopicPartition } from "./partition-set.ts";

/** A transaction's outcome. Each of its partitions gets a marker with it. */
export interface TxnMarker extends TransactionEnd {
  /** The version of the protocol in which the transaction has ended. */
  readonly version: number;
  /** The marker counts as written only once it is synced. */
  readonly mustSync?: boolean;
}

/** A marker that a partition does not have yet. */
export interface OwedMarker extends TopicPartition {
  readonly txnMarker: TxnMarker;
}

/** Who leads a partition now; `gone` is a partition that was deleted. */
export type Leader = BrokerId | "nobody" | "gone";

/** Markers for one request to one broker. */
export interface MarkerBatch {
  readonly broker: BrokerId;
  /**
   * The partitions did not take their last marker. A broker may take long to answer for them, so they have requests of
   * their own: other transactions must not wait for that.
   */
  readonly isRetry: boolean;
  readonly markers: readonly OwedMarker[];
}

/** Transactions that need no more markers. */
export interface Settled {
  /** Every partition has its marker. */
  readonly written: readonly TxnMarker[];
  /** A partition has heard from a newer coordinator: it is not for this coordinator to go on. */
  readonly fenced: readonly TxnMarker[];
}

/** More markers than this go into several requests. */
const BATCH_MARKERS_MAX = 2000;

/** Which partitions have to hear of which ended transactions. */
export class MarkerState {
  readonly #owed = new Map<TxnMarker, Set<OwedMarker>>();
  /** To be sent as soon as their leaders may be asked. */
  readonly #due = new Set<OwedMarker>();
  /** Not taken, or without a leader: they are due again after a while. */
  readonly #resting = new Set<OwedMarker>();
  readonly #retrying = new Set<string>();

  get isResting(): boolean {
    return this.#resting.size > 0;
  }

  /** @param partitions  at least one. */
  add(txnMarker: TxnMarker, partitions: Iterable<TopicPartition>): void {
    const markers = Array.from(partitions, ({ topic, partition }) => ({ topic, partition, txnMarker }));
    this.#owed.set(txnMarker, new Set(markers));
    for (const marker of markers) this.#due.add(marker);
  }

  /** Nobody wants these markers any more. Those on their way are not looked at. */
  drop(txnMarker: TxnMarker): void {
    for (const marker of this.#owed.get(txnMarker) ?? []) {
      this.#due.delete(marker);
      this.#resting.delete(marker);
    }
    this.#owed.delete(txnMarker);
  }

  /** The partitions that have no marker yet. */
  partitionsOf(txnMarker: TxnMarker): readonly TopicPartition[] {
    return [...(this.#owed.get(txnMarker) ?? [])];
  }

  /** What is to be asked of the leaders now. Partitions that were deleted need no marker. */
  take(
    leaderOf: (at: TopicPartition) => Leader,
    mayAsk: (broker: BrokerId, isRetry: boolean) => boolean,
  ): { readonly batches: readonly MarkerBatch[]; readonly written: readonly TxnMarker[] } {
    const batches = new Map<string, MarkerBatch & { readonly markers: OwedMarker[] }>();
    const written: TxnMarker[] = [];
    for (const marker of this.#due) {
      const leader = leaderOf(marker);
      if (leader === "nobody") {
        this.#due.delete(marker);
        this.#resting.add(marker);
      } else if (leader === "gone") {
        if (this.#settle(marker)) written.push(marker.txnMarker);
      } else {
        const isRetry = this.#retrying.has(nameOf(marker));
        const name = `${leader} ${isRetry}`;
        const batch = batches.get(name) ?? { broker: leader, isRetry, markers: [] };
        if (batch.markers.length === BATCH_MARKERS_MAX || !mayAsk(leader, isRetry)) continue;
        batches.set(name, batch);
        batch.markers.push(marker);
        this.#due.delete(marker);
      }
    }
    return { batches: [...batches.values()], written };
  }

  /** @param codeOf  Kafka's code for a marker; null when the broker did not answer. */
  answered({ markers }: MarkerBatch, codeOf: (marker: OwedMarker) => number | null): Settled {
    const written: TxnMarker[] = [];
    const fenced: TxnMarker[] = [];
    for (const marker of markers) {
      const { txnMarker } = marker;
      if (this.#owed.get(txnMarker)?.has(marker) !== true) continue;
      const outcome = outcomeOf(codeOf(marker));
      if (outcome === "written") {
        if (this.#settle(marker)) written.push(txnMarker);
      } else if (outcome === "fenced") {
        this.drop(txnMarker);
        fenced.push(txnMarker);
      } else {
        this.#retrying.add(nameOf(marker));
        this.#resting.add(marker);
      }
    }
    return { written, fenced };
  }

  /** Everything that rests is due again. */
  wake(): void {
    for (const marker of this.#resting) this.#due.add(marker);
    this.#resting.clear();
  }

  /** True when it was the last marker of its transaction. */
  #settle(marker: OwedMarker): boolean {
    const { txnMarker } = marker;
    this.#due.delete(marker);
    this.#retrying.delete(nameOf(marker));
    const left = this.#owed.get(txnMarker);
    left?.delete(marker);
    if (left?.size !== 0) return false;
    this.#owed.delete(txnMarker);
    return true;
  }
}

const nameOf = ({ topic, partition }: TopicPartition): string => `${topic} ${partition}`;

/**
 * Whatever is not known to be final is asked again, for ever: a partition without its marker holds back its readers.
 */
function outcomeOf(errorCode: number | null): "written" | "fenced" | "again" {
  switch (errorCode) {
    case kafkaErrors.NONE:
    // The partition cannot have transactions, so it has none of this one.
    case kafkaErrors.UNSUPPORTED_FOR_MESSAGE_FORMAT:
    case kafkaErrors.UNSUPPORTED_VERSION:
    // The partition has seen a later transaction, which this coordinator has lost. It will never accept this marker.
    case kafkaErrors.INVALID_PRODUCER_EPOCH:
      return "written";
    case kafkaErrors.TRANSACTION_COORDINATOR_FENCED:
      return "fenced";
    default:
      return "again";
  }
}
