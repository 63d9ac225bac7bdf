import { backoffMs } from "#base/backoff.ts";
import { combinedWaits, type DeadLetterCause, type WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { BrokerContext } from "../context/context.ts";
import type { DeadLetterSource, LetterWriter } from "../groups/share/delivery/dead-letter-queue.ts";
import type { Throttles } from "./author.ts";
import type { Obstacle } from "./destination.ts";
import { writeLetters } from "./write-letters.ts";

/** Each lane has one batch in memory. A record that waits is only an offset in its share partition. */
const LANES = 8;
/** A topic that does not respond must not delay the dead letters of other topics. */
const LANES_PER_TOPIC = 2;
const RETRY = { minMs: 100, maxMs: 5000 };
/** After this many failures in a row, which take 1.5 s or more, a wait is reported. */
const REPORTED_FAILURES = 5;

interface Progress {
  /** Consecutive failures, and the cause of the last one. */
  failures: number;
  cause: DeadLetterCause | null;
}

/** Writes the dead letters of this broker's share partitions, and retries for as long as it takes (docs/adr/0091). */
export class DeadLetterWriter implements LetterWriter {
  writtenCount = 0;
  readonly #broker: BrokerContext;
  readonly #onBug: (error: unknown) => void;
  /** Each source is due, is being written, or waits for its next attempt. */
  readonly #sources = new Map<DeadLetterSource, Progress>();
  /** By dead-letter topic. Topics take turns, and so do the sources of each. */
  readonly #due = new Map<string, Set<DeadLetterSource>>();
  /** The topic that each lane writes to; null while the lane is free. */
  readonly #lanes: (string | null)[] = Array.from({ length: LANES }, () => null);
  readonly #throttles: Throttles = new Map();
  #isStopped = false;

  constructor(broker: BrokerContext, onBug: (error: unknown) => void) {
    this.#broker = broker;
    this.#onBug = onBug;
  }

  get waiting(): WaitingDeadLetters[] {
    const waits = this.#sources.entries().flatMap(([source, { cause }]) => {
      if (cause === null) return [];
      const records = source.awaitingLetters.reduce((sum, { first, last }) => sum + last - first + 1, 0);
      return records === 0 ? [] : [{ group: source.key.group, topic: this.#topicOf(source), cause, records }];
    });
    return combinedWaits(waits);
  }

  add(source: DeadLetterSource): void {
    if (this.#sources.has(source)) return;
    this.#sources.set(source, { failures: 0, cause: null });
    this.#enqueue(source);
  }

  stop(): void {
    this.#isStopped = true;
  }

  #topicOf({ key }: DeadLetterSource): string {
    return this.#broker.groupConfig(key.group).shareDeadLetterTopic;
  }

  #enqueue(source: DeadLetterSource): void {
    if (source.awaitingLetters.length === 0) return void this.#sources.delete(source);
    const topic = this.#topicOf(source);
    this.#due.set(topic, (this.#due.get(topic) ?? new Set<DeadLetterSource>()).add(source));
    this.#fillLanes();
  }

  #fillLanes(): void {
    for (const [topic, sources] of this.#due) {
      const lane = this.#lanes.indexOf(null);
      if (lane < 0 || this.#isStopped) return;
      if (this.#lanes.filter((one) => one === topic).length >= LANES_PER_TOPIC) continue;
      const source = sources.values().next().value!;
      sources.delete(source);
      this.#due.delete(topic);
      if (sources.size > 0) this.#due.set(topic, sources);
      this.#lanes[lane] = topic;
      // A later turn, so that a long backlog does not block the event loop.
      this.#broker.clock.soon(() => void this.#write(source, lane));
    }
  }

  async #write(source: DeadLetterSource, lane: number): Promise<void> {
    const options = { lane: `dead-letters-${lane}`, throttles: this.#throttles };
    const outcome = await writeLetters(this.#broker, source, options).catch((error: unknown): Obstacle => {
      this.#onBug(error);
      return { cause: "WriteFailed", detail: String(error) };
    });
    this.#lanes[lane] = null;
    if (typeof outcome === "number") {
      this.writtenCount += outcome;
      this.#sources.set(source, { failures: 0, cause: null });
      this.#enqueue(source);
    } else if (!this.#isStopped) this.#retryLater(source, outcome);
    this.#fillLanes();
  }

  #retryLater(source: DeadLetterSource, obstacle: Obstacle): void {
    const progress = this.#sources.get(source)!;
    if (++progress.failures >= REPORTED_FAILURES) {
      if (progress.cause !== obstacle.cause) this.#log(source, obstacle);
      progress.cause = obstacle.cause;
      // Without members, nothing else notices that the group was deleted.
      source.checkState();
    }
    this.#broker.deadlines.after(backoffMs(progress.failures, RETRY), () => this.#enqueue(source));
  }

  #log(source: DeadLetterSource, obstacle: Obstacle): void {
    const { group, topicId, partition } = source.key;
    const topic = this.#broker.image.topic(topicId)?.name ?? topicId;
    const fields = { group, topic, partition, deadLetterTopic: this.#topicOf(source), ...obstacle };
    this.#broker.logger.warn("cannot write dead letters; their records wait", fields);
  }
}
