import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_OFFSET, type Offset } from "#base/ids.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import { baseSequenceOf, producerIdOf } from "#protocol/records/record-batch.ts";
import type { ProducerStates } from "../../storage/producers/producer-state.ts";
import { IN_FLIGHT_MS } from "../producers/producer-limit.ts";
import type { Rejection } from "../replica-answers.ts";
import { MirrorLag } from "./mirror-lag.ts";

/** Every client retries after this error, and knows that nothing was appended. */
const retriable = (errorMessage: string): Rejection => ({
  kind: "refused",
  errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS,
  errorMessage,
});

/** Why a mirrored topic rejects a write. The error is retriable if the topic may be writable soon. */
export function writeRejection(topic: string, { state, failure, sourceClusterId }: TopicMirror): Rejection {
  if (state === "checking") return retriable(`topic ${topic} is being checked for mirroring; retry the request`);
  if (state === "closing" || (state === "draining" && failure === undefined)) {
    return retriable(`topic ${topic} is a mirror that is being promoted; retry the request`);
  }
  const command = shellCommand(["mirror", "promote", ...(failure === undefined ? [] : ["--force"])], [topic]);
  const advice = `write to that cluster, or run \`${command}\``;
  const errorMessage = `topic ${topic} is a read-only mirror of cluster ${sourceClusterId}; ${advice}`;
  return { kind: "refused", errorCode: kafkaErrors.POLICY_VIOLATION, errorMessage };
}

/** What a replica remembers while its topic is mirrored, and for a moment afterwards. */
export class MirroredPartition {
  readonly #topic: string;
  readonly #clock: Clock;
  /** Null once the topic is writable. */
  row: TopicMirror | null = null;
  lag: MirrorLag;
  /** The log end after this leader has closed the log; −1 before that. */
  closedEnd: Offset = NO_OFFSET;
  #rejectedAtMs = Number.NEGATIVE_INFINITY;

  constructor(topic: string, clock: Clock) {
    this.#topic = topic;
    this.#clock = clock;
    this.lag = new MirrorLag(clock);
  }

  /** The topic is writable, and no rejected producer has batches in flight. */
  get isObsolete(): boolean {
    return this.row === null && this.#clock.monotonic() - this.#rejectedAtMs >= IN_FLIGHT_MS;
  }

  onLead(): void {
    this.lag = new MirrorLag(this.#clock);
    this.closedEnd = NO_OFFSET;
  }

  /** Null if the leader may append a producer's batch. */
  rejectionOf(batch: Uint8Array, producers: ProducerStates): Rejection | null {
    if (this.row !== null) {
      this.#rejectedAtMs = this.#clock.monotonic();
      return writeRejection(this.#topic, this.row);
    }
    // An unknown producer may start at any sequence, so this batch would overtake a first one that was just rejected.
    const mayOvertake = !this.isObsolete && baseSequenceOf(batch, 0) > 0 && !producers.has(producerIdOf(batch, 0));
    return mayOvertake ? retriable(`topic ${this.#topic} has just become writable; retry the request`) : null;
  }
}
