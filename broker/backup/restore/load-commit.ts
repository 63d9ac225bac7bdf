import type { Offset } from "#base/ids.ts";
import type { Leadership } from "../../replication/leader/leadership.ts";
import type { Replica } from "../../replication/replica.ts";

/** After this time the leader asks its followers again. */
const LOG_START_TIMEOUT_MS = 10_000;

/** Tells when every replica that may be elected has a loaded log and its log start, in one leader epoch. */
export class LoadCommit {
  readonly leadership: Leadership;
  readonly #replica: Replica;
  readonly #logStart: Offset;
  #start: "unsent" | "sent" | "applied";

  constructor(replica: Replica, { leadership, logStart }: { leadership: Leadership; logStart: Offset }) {
    this.leadership = leadership;
    this.#replica = replica;
    this.#logStart = logStart;
    this.#start = logStart > 0 ? "unsent" : "applied";
  }

  /** Call it until it returns true. */
  check(): boolean {
    if (!this.#isReplicated()) return false;
    if (this.#start === "unsent") {
      this.#start = "sent";
      this.#replica.deleteRecords(this.#logStart, { timeoutMs: LOG_START_TIMEOUT_MS }, (errorCode) => {
        this.#start = errorCode === 0 ? "applied" : "unsent";
      });
    }
    return this.#start === "applied";
  }

  /** The high watermark alone does not show it: it starts at the first local offset, whatever the followers have. */
  #isReplicated(): boolean {
    const { log, highWatermark, row } = this.#replica;
    if (highWatermark < log.logEnd) return false;
    const hasAll = (broker: typeof row.leader): boolean =>
      broker === row.leader || (this.leadership.progressOf(broker)?.logEnd ?? 0) >= log.logEnd;
    return this.leadership.electableReplicas().every(hasAll);
  }
}
