import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, type Offset, NO_OFFSET } from "#base/ids.ts";
import { NO_ITEMS } from "#base/empty.ts";
import { NONE, REQUEST_TIMED_OUT } from "./commit-waiters.ts";
import type { Deadline, Deadlines } from "../deadlines.ts";

/** Kafka's code, and the lowest log start of all replicas that may lead next; −1 with an error. */
export type DeletionDone = (errorCode: number, lowWatermark: Offset) => void;

interface DeletionPorts {
  readonly me: BrokerId;
  readonly deadlines: Deadlines;
}

interface DeletionPartition {
  readonly log: { readonly logStart: Offset };
  /** All replicas that may lead next: in sync, proposed for the ISR, or eligible after it. */
  electableReplicas(): readonly BrokerId[];
}

interface Wait {
  readonly offset: Offset;
  readonly done: DeletionDone;
  deadline: Deadline | null;
}

/**
 * Requests to delete records of one partition. Each waits until no replica that may lead next shows the records, even
 * after a crash. Other replicas must hide them before they may join the ISR.
 */
export class RecordDeletion {
  readonly #ports: DeletionPorts;
  readonly #partition: DeletionPartition;
  /** Where followers have confirmed that their logs begin, in this leader epoch; null while none has. */
  #starts: Map<BrokerId, Offset> | null = null;
  #waits: readonly Wait[] = NO_ITEMS;
  /** Records below this offset are deleted. */
  #deletedEnd: Offset;

  constructor(ports: DeletionPorts, partition: DeletionPartition, deletedEnd: Offset) {
    this.#ports = ports;
    this.#partition = partition;
    this.#deletedEnd = deletedEnd;
  }

  get isWaiting(): boolean {
    return this.#waits.length > 0;
  }

  wait(offset: Offset, options: { timeoutMs: number }, done: DeletionDone): void {
    if (offset > this.#deletedEnd) this.#deletedEnd = offset;
    const wait: Wait = { offset, done, deadline: null };
    wait.deadline = this.#ports.deadlines.after(options.timeoutMs, () => this.#end(wait, REQUEST_TIMED_OUT));
    this.#waits = [...this.#waits, wait];
    this.check();
  }

  started(broker: BrokerId, logStart: Offset): void {
    this.#starts ??= new Map();
    this.#starts.set(broker, logStart);
    this.check();
  }

  /** Where the follower has confirmed that its log begins; −1 when it has not. */
  startOf(broker: BrokerId): Offset {
    return this.#starts?.get(broker) ?? NO_OFFSET;
  }

  /** Whether the follower keeps deleted records hidden, even after a crash. */
  isHiddenBy(broker: BrokerId): boolean {
    return this.#deletedEnd === 0 || this.startOf(broker) >= this.#deletedEnd;
  }

  /** The follower may be a new process: it has to confirm its log start again. */
  reopened(broker: BrokerId): void {
    this.#starts?.delete(broker);
  }

  /** Ends the waits that are over. Called when a log start was confirmed, or when other replicas may lead next. */
  check(): void {
    if (this.#waits.length === 0) return;
    const lowWatermark = this.#lowWatermark();
    for (const wait of this.#waits) if (wait.offset <= lowWatermark) this.#end(wait, NONE, lowWatermark);
  }

  /** The leadership ends: every wait fails. */
  end(): void {
    for (const wait of this.#waits) this.#end(wait, kafkaErrors.NOT_LEADER_OR_FOLLOWER);
  }

  #lowWatermark(): Offset {
    let lowest = this.#partition.log.logStart;
    for (const broker of this.#partition.electableReplicas()) {
      if (broker === this.#ports.me) continue;
      const start = this.startOf(broker);
      if (start < lowest) lowest = start;
    }
    return lowest;
  }

  #end(wait: Wait, errorCode: number, lowWatermark = NO_OFFSET): void {
    this.#waits = this.#waits.filter((one) => one !== wait);
    wait.deadline?.cancel();
    wait.done(errorCode, lowWatermark);
  }
}
