import { AttemptFence } from "#base/attempt-fence.ts";
import type { Clock } from "#base/clock.ts";
import { type LeaderEpoch, NO_EPOCH } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { whenNotReplaced } from "./coordinator-replica.ts";
import { type LoadMeter, loadWhenReady } from "./loading.ts";

/** The dependencies that the partitions of all coordinators have. */
export interface CoordinatorPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly deadlines: Deadlines;
  readonly memory: StatePool;
  /** A partition smaller than this is never rewritten. */
  readonly rewriteBytesMin: () => number;
  /** How long the old records stay readable after a rewrite. */
  readonly rewriteDeleteDelayMs: () => number;
}

/** A partition of a coordinator's topic, and the leader epoch in which this broker leads it. */
export interface CoordinatorTerm {
  readonly index: number;
  readonly epoch: LeaderEpoch;
  /** Undefined until the broker has opened the replica. */
  readonly replica: () => HostedReplica | undefined;
}

/**
 * The life cycle that the group, transaction and share coordinators have in common. A partition's state is loaded when
 * this broker becomes the leader, and unloaded when that leader epoch ends. The next epoch gets a new instance.
 */
export abstract class CoordinatorPartition<Ports extends CoordinatorPorts = CoordinatorPorts> {
  /** The partition number. */
  readonly index: number;
  readonly epoch: LeaderEpoch;
  readonly attempts: AttemptFence;
  /** The memory of the loaded state. */
  abstract readonly memoryBytes: number;
  /** True from the end of loading until `end`. */
  abstract readonly isLoaded: boolean;
  protected readonly ports: Ports;
  /** Names the state in log messages, such as "groups". */
  protected abstract readonly stateName: string;
  readonly #replica: CoordinatorTerm["replica"];
  #hasEnded = false;

  constructor(ports: Ports, term: CoordinatorTerm) {
    this.ports = ports;
    this.index = term.index;
    this.epoch = term.epoch;
    this.attempts = new AttemptFence(term.epoch);
    this.#replica = term.replica;
  }

  /** Loads the state as soon as the replica is ready, and retries until that succeeds or `end` is called. */
  load(): void {
    loadWhenReady(this.ports, {
      what: this.stateName,
      index: this.index,
      epoch: this.epoch,
      isWanted: () => !this.#hasEnded,
      replica: this.#replica,
      read: (replica, meter) => this.read(replica, meter),
    });
  }

  /** The leader epoch has ended, or the broker stops. Waiting requests get NOT_COORDINATOR. */
  end(): void {
    this.#hasEnded = true;
    this.ports.memory.remove(this);
    this.unload();
  }

  /**
   * Fences a coordinator that was replaced and does not know it yet. Calls `done` with 0 if this coordinator's state
   * was current at the time of the call, otherwise with NOT_COORDINATOR.
   */
  whenNewest(done: (errorCode: number) => void, timeoutMs?: number): void {
    whenNotReplaced(this.#replica(), { epoch: this.epoch, timeoutMs }, done);
  }

  /** This coordinator has restarted, and an absent replica may have committed records that its log has lost. */
  get mayLackRecords(): boolean {
    return this.#replica()?.mayBeShort ?? false;
  }

  /** Nothing can be committed, and `whenNewest` fails while an eligible leader replica is down. */
  get isUnderMinIsr(): boolean {
    return this.#replica()?.isUnderMinIsr ?? false;
  }

  /** See Replica.lossyEpoch. */
  protected get lossyEpoch(): LeaderEpoch {
    return this.#replica()?.lossyEpoch ?? NO_EPOCH;
  }

  protected get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Moves the count of the state's memory from the meter of the load to this partition. */
  protected takeOverMemory(meter: LoadMeter): void {
    meter.hold(0, 0);
    this.ports.memory.add(this);
  }

  /** Reads the state from the log, and calls `takeOverMemory`. Must leave no state behind if `meter` throws. */
  protected abstract read(replica: HostedReplica, meter: LoadMeter): Promise<void>;

  /** Stops all work, and responds to the waiting requests with NOT_COORDINATOR. */
  protected abstract unload(): void;
}
