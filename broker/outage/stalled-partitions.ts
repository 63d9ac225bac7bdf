import type { Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { HEARTBEAT_INTERVAL_MS } from "#contract/control.ts";
import type { ControlSession } from "../control/control-session.ts";
import type { Replica } from "../replication/replica.ts";

export interface StalledPartitionsHost {
  readonly logger: Logger;
  readonly session: Pick<ControlSession, "canControllerCommit" | "sessionTimeoutMs">;
  replicas(): Iterable<Replica>;
}

interface Wait {
  readonly highWatermark: Offset;
  /** Counted in ticks, so that a pause of this process does not count. */
  readonly waitedMs: number;
}

/**
 * Finds the partitions whose high watermark has not advanced for a session timeout while no controller can change their
 * ISR. Their leader rejects new acks=all batches, which producers would otherwise resend after each timeout. It looks
 * at no partition while a controller can commit (docs/adr/0082).
 */
export class StalledPartitions {
  readonly #host: StalledPartitionsHost;
  /** The leaders that had uncommitted records at the last tick. */
  #waits = new Map<Replica, Wait>();
  #count = 0;

  constructor(host: StalledPartitionsHost) {
    this.#host = host;
  }

  get count(): number {
    return this.#count;
  }

  /** Called at every heartbeat interval. */
  tick(): void {
    const { canControllerCommit, sessionTimeoutMs } = this.#host.session;
    const earlier = this.#waits;
    if (canControllerCommit && earlier.size === 0) return;
    this.#waits = new Map();
    for (const replica of earlier.keys()) replica.writes.isStalled = false;
    const stalled: Replica[] = [];
    for (const replica of canControllerCommit ? [] : this.#host.replicas()) {
      const { highWatermark } = replica;
      if (!replica.isLeading || replica.log.logEnd <= highWatermark) continue;
      const wait = earlier.get(replica);
      const waitedMs = wait?.highWatermark === highWatermark ? wait.waitedMs + HEARTBEAT_INTERVAL_MS : 0;
      this.#waits.set(replica, { highWatermark, waitedMs });
      replica.writes.isStalled = waitedMs >= sessionTimeoutMs;
      // The clients of a suspended partition use another broker.
      if (replica.writes.isStalled && !replica.isSuspended) stalled.push(replica);
    }
    this.#report(stalled);
  }

  #report(stalled: readonly Replica[]): void {
    const { logger } = this.#host;
    const [first] = stalled;
    if (first !== undefined && this.#count === 0) {
      logger.warn("partitions stalled: a replica does not respond, and no controller can change the ISR", {
        partitions: stalled.length,
        example: `${first.topic}-${first.partition}`,
        effect: "new acks=all writes are rejected",
      });
    }
    if (first === undefined && this.#count > 0) logger.info("partitions are no longer stalled");
    this.#count = stalled.length;
  }
}
