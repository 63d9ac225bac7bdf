import type { Producer } from "./transaction-state.ts";

/** Beyond this limit, the producer whose last EndTxn is oldest is dropped. */
const PRODUCERS_MAX = 10_000;
/** A client that alternates between its connections would otherwise lose one of them in every transaction. */
export const CLOSE_INTERVAL_MS = 60_000;

interface LastEnd {
  readonly producerEpoch: number;
  /** When the connection of the last successful EndTxn was opened. */
  readonly openedAtMs: number;
  closedAtMs: number;
}

/**
 * The connection on which each producer of transaction version 1 last ended a transaction. A client that gives up an
 * EndTxn retries it on a new connection, and the first request may arrive during the next transaction (KAFKA-17754).
 * A request on an older connection is only suspect, so it gets no error: a client that still waits for it retries.
 */
export class EndConnections {
  readonly #producers = new Map<number, LastEnd>();

  /** Whether the coordinator closes the connection of this EndTxn instead of executing it. Times are monotonic. */
  shouldClose({ producerId, producerEpoch }: Producer, at: { openedAtMs: number; nowMs: number }): boolean {
    const last = this.#producers.get(producerId);
    if (last?.producerEpoch !== producerEpoch || at.openedAtMs >= last.openedAtMs) return false;
    if (at.nowMs - last.closedAtMs < CLOSE_INTERVAL_MS) return false;
    last.closedAtMs = at.nowMs;
    return true;
  }

  onEnded({ producerId, producerEpoch }: Producer, { openedAtMs }: { readonly openedAtMs: number }): void {
    const closedAtMs = this.#producers.get(producerId)?.closedAtMs ?? Number.NEGATIVE_INFINITY;
    this.#producers.delete(producerId);
    this.#producers.set(producerId, { producerEpoch, openedAtMs, closedAtMs });
    if (this.#producers.size > PRODUCERS_MAX) this.#producers.delete(this.#producers.keys().next().value!);
  }
}
