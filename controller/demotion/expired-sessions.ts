import type { BrokerId, Incarnation } from "#base/ids.ts";
import type { BrokerRecord } from "../machine/state.ts";

interface Expiry {
  readonly incarnation: Incarnation;
  readonly node: string | undefined;
  readonly silentFromMs: number;
  readonly expiredAtMs: number;
  isExcused: boolean;
}

/**
 * Tells a flapping broker from one that was caught in a wider outage. An expiry is excused if the controller paused or
 * a session on another node expired during the broker's silence, as when a laptop sleeps.
 */
export class ExpiredSessions {
  readonly #expiries = new Map<BrokerId, Expiry>();
  #resumedAtMs = Number.NEGATIVE_INFINITY;

  onControllerResumed(nowMs: number): void {
    this.#resumedAtMs = nowMs;
  }

  /** `node` is undefined unless the cluster has other nodes. */
  onExpired(
    { id, incarnation, node }: { id: BrokerId } & Pick<Expiry, "incarnation" | "node">,
    times: Pick<Expiry, "silentFromMs" | "expiredAtMs">,
  ): void {
    this.#expiries.delete(id);
    const concurrent = [...this.#expiries.values()].filter(
      (other) => other.expiredAtMs >= times.silentFromMs && (node === undefined || other.node !== node),
    );
    for (const other of concurrent) other.isExcused = true;
    const isExcused = concurrent.length > 0 || this.#resumedAtMs >= times.silentFromMs;
    this.#expiries.set(id, { incarnation, node, ...times, isExcused });
  }

  /** The broker has registered again. Returns for how long it was silent, or null if that is no evidence against it. */
  onReturned({ id, incarnation }: BrokerRecord, nowMs: number): number | null {
    const expiry = this.#expiries.get(id);
    this.#expiries.delete(id);
    return expiry?.incarnation === incarnation && !expiry.isExcused ? nowMs - expiry.silentFromMs : null;
  }
}
