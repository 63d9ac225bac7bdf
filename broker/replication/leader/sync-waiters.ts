import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, higherOffset, type Offset, plusRecords } from "#base/ids.ts";
import { CommitWaiters } from "./commit-waiters.ts";
import type { LeaderPorts } from "./leader-ports.ts";

interface SyncingLeader {
  readonly epochStart: Offset;
  electableReplicas(): readonly BrokerId[];
  requestSync(broker: BrokerId, end: Offset): Offset;
  advance(): void;
}

/** Requests that wait until committed records are synced on every replica that may lead next (docs/adr/0052). */
export class SyncWaiters {
  /** Records below this offset may have been reported as synced, by this leader or an earlier one. */
  promisedEnd: Offset;
  readonly #leader: SyncingLeader;
  readonly #waiters: CommitWaiters;
  /** Null once every request is satisfied. */
  #wantedEnd: Offset | null = null;

  constructor(ports: LeaderPorts, leader: SyncingLeader) {
    this.#leader = leader;
    this.#waiters = new CommitWaiters(ports.deadlines);
    this.promisedEnd = leader.epochStart;
  }

  add(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    const end = plusRecords(lastOffset, 1);
    this.#wantedEnd = higherOffset(this.#wantedEnd ?? end, end);
    this.#waiters.add(lastOffset, options, done);
    this.#leader.advance();
  }

  /** Requests also wait for the `joining` followers, which might otherwise never reach `promisedEnd`. */
  review(joining: readonly BrokerId[]): void {
    const wanted = this.#wantedEnd;
    if (wanted === null) return;
    const ends = [...this.#leader.electableReplicas(), ...joining].map((broker) =>
      this.#leader.requestSync(broker, wanted),
    );
    const end = Math.min(wanted, ...ends) as Offset;
    if (end === wanted) this.#wantedEnd = null;
    this.promisedEnd = higherOffset(this.promisedEnd, end);
    this.#waiters.passed(end);
  }

  end(): void {
    this.#wantedEnd = null;
    this.#waiters.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
  }
}
