import type { LeaderEpoch } from "#base/ids.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";

/** Identifies one attempt of a coordinator to write a marker. */
export interface MarkerStamp {
  /** The partition's leader epoch in the coordinator's metadata. */
  readonly leaderEpoch: number;
  /** Rises with each request within a coordinator epoch. */
  readonly attempt: number;
}

export interface MarkerOptions {
  readonly transactionVersion: number;
  /** Absent in the markers of administrators, of the leader itself, and of version 2. */
  readonly stamp?: MarkerStamp | undefined;
}

interface Accepted {
  readonly coordinatorEpoch: number;
  readonly attempt: number;
  readonly atMs: number;
}

/**
 * The newest marker attempt that a leader has accepted for each producer. In transaction version 1, all transactions of
 * a producer share an epoch, so an attempt that arrives after its retry would end the next transaction.
 *
 * The next transaction starts only after a retry has succeeded. If that was in this leader epoch, this leader has the
 * retry's stamp. Otherwise the late attempt has an earlier leader epoch. So no stamp has to be stored (docs/adr/0052).
 */
export class MarkerStamps {
  readonly #accepted = new Map<number, Accepted>();

  /** Returns false if the attempt may be superseded. Otherwise the attempt supersedes all earlier ones. */
  accept(
    { producerId, coordinatorEpoch }: TransactionEnd,
    stamp: MarkerStamp,
    { leaderEpoch, nowMs }: { readonly leaderEpoch: LeaderEpoch; readonly nowMs: number },
  ): boolean {
    if (stamp.leaderEpoch !== leaderEpoch) return false;
    const { attempt } = stamp;
    const newest = this.#accepted.get(producerId);
    const isNewer =
      newest === undefined || (coordinatorEpoch - newest.coordinatorEpoch || attempt - newest.attempt) > 0;
    if (isNewer) this.#accepted.set(producerId, { coordinatorEpoch, attempt, atMs: nowMs });
    return isNewer;
  }

  /** Drops the stamps from before `beforeMs` whose producers the partition does not know. */
  expire(producers: { has(producerId: number): boolean }, beforeMs: number): void {
    for (const [producerId, { atMs }] of this.#accepted) {
      if (atMs < beforeMs && !producers.has(producerId)) this.#accepted.delete(producerId);
    }
  }
}
