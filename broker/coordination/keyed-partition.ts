import { CoordinatorLog, type StoredRecord } from "./coordinator-log.ts";
import { CoordinatorPartition, type CoordinatorPorts } from "./coordinator-partition.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { readCommitted } from "./coordinator-replica.ts";
import type { KeyedRecords } from "./keyed-records.ts";
import type { LoadMeter } from "./loading.ts";
import { LogRewrite } from "./log-rewrite.ts";

/**
 * A partition of the transaction or share coordinator: its state can be written as one record per key. This class
 * replays the log, opens it for appends, and rewrites it. The group coordinator does these itself, because its log
 * also has transactional records.
 */
export abstract class KeyedPartition<
  Ports extends CoordinatorPorts,
  Stored extends KeyedRecords,
> extends CoordinatorPartition<Ports> {
  /** The log message for records that this version cannot read. */
  protected abstract readonly unreadMessage: string;
  #log: CoordinatorLog | null = null;
  #rewrite: LogRewrite | null = null;
  #unread: readonly StoredRecord[] = [];

  override get isLoaded(): boolean {
    return this.#log !== null && !this.hasEnded;
  }

  /** Null until the partition is loaded. */
  protected get log(): CoordinatorLog | null {
    return this.#log;
  }

  /** Rewrites the log if it has grown enough. Call it after appends. */
  protected rewriteIfDue(): void {
    this.#rewrite?.look();
  }

  /** An empty state, into which one attempt to load the partition replays the log. */
  protected abstract newStored(): Stored;

  /** Adopts the replayed state. The partition is loaded by then, and can append. */
  protected abstract restore(stored: Stored): void;

  /** One record for each key, from which the next coordinator can restore the current state. */
  protected abstract currentRecords(): Iterable<StoredRecord>;

  /** Responds to the waiting requests with NOT_COORDINATOR, and cancels the work that they started. */
  protected abstract abandonRequests(): void;

  protected override async read(replica: HostedReplica, meter: LoadMeter): Promise<void> {
    const { clock, logger, rewriteBytesMin: bytesMin, rewriteDeleteDelayMs: deleteDelayMs } = this.ports;
    const stored = this.newStored();
    const isRead = await readCommitted(replica, {
      clock,
      isWanted: () => !this.hasEnded,
      take: (chunks) => stored.apply(chunks),
      onProgress: (part) => meter.hold(stored.memoryBytes, stored.memoryBytes / part),
    });
    if (!isRead) return;
    this.takeOverMemory(meter);
    this.#unread = [...stored.unread.values()];
    if (this.#unread.length > 0) logger.error(this.unreadMessage, { records: this.#unread.length });
    this.#log = new CoordinatorLog(replica, clock, this.epoch);
    const ports = { clock, logger, bytesMin, deleteDelayMs, standing: () => this.#recordsToKeep() };
    this.#rewrite = new LogRewrite(ports, this.#log, { replica, loadedBytes: stored.sizeBytes });
    this.restore(stored);
  }

  protected override unload(): void {
    this.#rewrite?.stop();
    this.abandonRequests();
  }

  *#recordsToKeep(): Generator<StoredRecord> {
    yield* this.currentRecords();
    yield* this.#unread;
  }
}
