import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { type StatePool, unlimitedPool } from "../../client-state/state-pool.ts";
import type { Scheduler } from "../../tasks/scheduler.ts";
import type { Task } from "../../tasks/task.ts";
import type { LogStore } from "../log-store.ts";
import { ProducerLimit } from "../producers/producer-limit.ts";
import type { Replica } from "../replica.ts";
import { isTiered } from "../tiered/remote-states.ts";
import { applyRetention } from "./retention-round.ts";

const CHECKPOINT_MS = 5000;
/** Between checks of the logs whose retention is urgent. */
const URGENT_RETENTION_MS = 5000;
/** A log without appends for so long gives its memory back. Readers at its end have had the records long before. */
const REST_MS = 10_000;
/** A file that nobody used for so long is closed. By then Linux has written its pages, and the sync costs little. */
const UNUSED_MS = 30_000;
/** A log without appends for so many rests is flushed. Then a stop need not sync it, nor a recovery read it. */
const RESTS_BEFORE_FLUSH = 30;

export interface UpkeepOptions {
  readonly tasks: Scheduler;
  readonly logs: LogStore;
  /** `log.retention.check.interval.ms`. */
  readonly retentionCheckMs: number;
  /** `producer.id.expiration.ms`. */
  readonly producerIdExpirationMs: number;
  /** The memory for producer state. Omitted: it has no limit. */
  readonly producerMemory?: StatePool;
}

interface KeptBroker {
  readonly clock: Clock;
  readonly logger: Logger;
  replicas(): Iterable<Replica>;
  onStorageFailure(error: unknown): void;
}

/**
 * What a broker does to all its logs from time to time. It takes one log after the other, so that clients come first.
 */
export class Upkeep {
  readonly producerLimit: ProducerLimit<Replica>;
  readonly #broker: KeptBroker;
  readonly #options: UpkeepOptions;
  readonly #tasks: Scheduler;
  /** Logs that are to be flushed. */
  readonly #quiet = new Set<Replica>();
  readonly #retention: Task;
  /** The next round of retention checks all logs, not only the urgent ones. */
  #isFullRoundDue = false;
  #isFreeingSpace = false;

  constructor(broker: KeptBroker, options: UpkeepOptions) {
    this.#broker = broker;
    this.#options = options;
    this.#tasks = options.tasks.child();
    this.#retention = this.#addRounds(() => this.#applyRetention());
    this.producerLimit = new ProducerLimit({
      clock: broker.clock,
      logger: broker.logger,
      pool: options.producerMemory ?? unlimitedPool("producers"),
      expirationMs: options.producerIdExpirationMs,
      replicas: () => broker.replicas(),
      onExpired: (replica) => this.#quiet.add(replica),
    });
  }

  start(): void {
    const { logs, retentionCheckMs } = this.#options;
    this.producerLimit.review();
    this.#repeat(REST_MS, async () => this.producerLimit.review());
    this.#repeat(CHECKPOINT_MS, () => logs.checkpoint([...this.#broker.replicas()]));
    this.#tasks.every(retentionCheckMs, () => {
      this.#isFullRoundDue = true;
      if (!this.#retention.isRunning) this.#retention.wake();
    });
    this.#repeat(REST_MS, async () => this.#rest());
    this.#repeat(REST_MS, () => this.#flushQuiet());
    this.#repeat(UNUSED_MS, () => logs.closeUnused());
  }

  stop(): void {
    this.#tasks.stop();
  }

  /** A log's retention has become urgent, or its settings have changed while it is. */
  hurryRetention(): void {
    this.#retention.wakeWithin(0);
  }

  /** Drops the local segments that are in the object store, without waiting for the next retention round. */
  async freeSpace(): Promise<void> {
    if (this.#isFreeingSpace) return;
    this.#isFreeingSpace = true;
    for (const replica of [...this.#broker.replicas()]) {
      if (this.#tasks.isStopped) break;
      if (isTiered(replica) && replica.log.sizeBytes > 0) await replica.applyLocalRetention();
    }
    this.#isFreeingSpace = false;
  }

  /** A round is left out while the one before it is still under way. */
  #repeat(periodMs: number, round: () => Promise<void>): void {
    const task = this.#addRounds(round);
    this.#tasks.every(periodMs, () => task.isRunning || task.wake());
  }

  #addRounds(round: () => Promise<void>): Task {
    return this.#tasks.add({ step: round, onError: (error) => this.#broker.onStorageFailure(error) });
  }

  async #applyRetention(): Promise<void> {
    const { logs, producerIdExpirationMs } = this.#options;
    const all = [...this.#broker.replicas()];
    const urgent = all.filter(({ config }) => config.isRetentionUrgent);
    const replicas = this.#isFullRoundDue ? all : urgent;
    this.#isFullRoundDue = false;
    await applyRetention(replicas, {
      clock: this.#broker.clock,
      logs,
      producerIdExpirationMs,
      isStopped: () => this.#tasks.isStopped,
      onProducersExpired: (replica, count) => this.producerLimit.noteExpired(replica, count),
    });
    if (urgent.length > 0) this.#retention.wakeWithin(URGENT_RETENTION_MS);
  }

  #rest(): void {
    for (const replica of this.#broker.replicas()) {
      const { log } = replica;
      if (log.rest() === RESTS_BEFORE_FLUSH && !log.isFlushed) this.#quiet.add(replica);
    }
  }

  async #flushQuiet(): Promise<void> {
    for (const replica of this.#quiet) {
      this.#quiet.delete(replica);
      // A replica that is closed has no role, and its folder may be gone.
      if (replica.role !== "leader" && replica.role !== "follower") continue;
      await replica.log.flush().catch((error: unknown) => replica.onLogFailure(error));
    }
  }
}
