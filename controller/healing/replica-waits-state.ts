import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import { isAlive, isDemoted, partitionOf, partitionsWhere, type State } from "../machine/state.ts";

export interface Wait extends PartitionName {
  readonly sinceMs: number;
}

const waitOf = ({ topicId, partition }: PartitionName, sinceMs: number): Wait => ({ topicId, partition, sinceMs });

const changesReplicas = (before: State, change: Change): boolean =>
  change.kind === "partition" && partitionOf(before, change.row)?.replicas !== change.row.replicas;

/**
 * Since when each replica has been missing. A wait starts when the replica's broker goes down, and ends only when the
 * replica is in sync or removed, so that a crash loop does not reset it. Times are monotonic and are not stored: a new
 * controller starts every wait again, because it cannot trust its predecessor's clock.
 */
export class ReplicaWaits {
  /** By broker, then by partition key, oldest first. */
  readonly #waits = new Map<BrokerId, Map<string, Wait>>();
  /** A running demoted broker may not join the ISRs, so that time does not count. */
  readonly #paused = new Map<BrokerId, { readonly waits: Map<string, Wait>; readonly atMs: number }>();
  readonly #returnedAtMs = new Map<BrokerId, number>();
  /** By partition key: rows with a live broker outside the ISR. That broker's failure may not change the row. */
  readonly #lagging = new Map<string, PartitionRow>();

  get byBroker(): ReadonlyMap<BrokerId, ReadonlyMap<string, Wait>> {
    return this.#waits;
  }

  /** When the broker last restarted or reconnected after it was fenced; −∞ if it has not under this controller. */
  returnedAtMs(broker: BrokerId): number {
    return this.#returnedAtMs.get(broker) ?? Number.NEGATIVE_INFINITY;
  }

  onTakeover(state: State, nowMs: number): void {
    for (const { row } of partitionsWhere(state, ({ isr, replicas }) => isr.length < replicas.length)) {
      this.#startMissing(state, row, nowMs);
    }
  }

  onCommitted(changes: readonly Change[], { before, after }: { before: State; after: State }, nowMs: number): void {
    const failed: BrokerId[] = [];
    const changedBrokers = changes.filter((change) => change.kind === "broker").map(({ broker }) => broker.id);
    for (const broker of changedBrokers) this.#resume(before, broker, nowMs);
    // Unless an assignment has changed, only a row's own replicas can have a wait for it.
    const isReassigned = this.#waits.size > 0 && changes.some((change) => changesReplicas(before, change));
    for (const change of changes) {
      if (change.kind === "partition") this.#onRow(after, change.row, { nowMs, isReassigned });
      else if (change.kind === "brokerRemoved") this.#returnedAtMs.delete(change.id);
      else if (change.kind === "broker") {
        const { id, isFenced, incarnation } = change.broker;
        const known = before.brokers.get(id);
        if (known === undefined || (known.isFenced === isFenced && known.incarnation === incarnation)) continue;
        // A broker can restart before it is fenced.
        if (!known.isFenced) failed.push(id);
        if (!isFenced) this.#returnedAtMs.set(id, nowMs);
      }
    }
    this.#startAll(failed, nowMs);
    for (const broker of changedBrokers)
      if (isAlive(after, broker) && isDemoted(after, broker)) this.#pause(broker, nowMs);
    if (!changes.some(({ kind }) => kind === "topicDeleted")) return;
    for (const [key, { topicId }] of this.#lagging) if (!after.topics.has(topicId)) this.#lagging.delete(key);
    for (const [broker, waits] of this.#waits) {
      for (const [key, { topicId }] of waits) if (!after.topics.has(topicId)) this.#end(broker, key);
    }
  }

  #pause(broker: BrokerId, nowMs: number): void {
    const waits = this.#waits.get(broker);
    if (waits !== undefined) this.#paused.set(broker, { waits, atMs: nowMs });
    this.#waits.delete(broker);
  }

  #resume(state: State, broker: BrokerId, nowMs: number): void {
    const paused = this.#paused.get(broker);
    if (paused === undefined) return;
    this.#paused.delete(broker);
    for (const [key, wait] of paused.waits) {
      const row = partitionOf(state, wait);
      const isMissing = row?.replicas.includes(broker) === true && !row.isr.includes(broker);
      if (isMissing) this.#start(broker, key, waitOf(wait, wait.sinceMs + nowMs - paused.atMs));
    }
  }

  #onRow(state: State, row: PartitionRow, { nowMs, isReassigned }: { nowMs: number; isReassigned: boolean }): void {
    if (this.#waits.size + this.#lagging.size > 0) {
      const key = partitionKey(row);
      for (const broker of isReassigned ? this.#waits.keys() : row.replicas) {
        if (row.isr.includes(broker) || !row.replicas.includes(broker)) this.#end(broker, key);
      }
      this.#lagging.delete(key);
    }
    if (row.isr.length < row.replicas.length) this.#startMissing(state, row, nowMs);
  }

  /** A row's replicas share one key and one wait, because every replica is missing after a metadata recovery. */
  #startMissing(state: State, row: PartitionRow, nowMs: number): void {
    const [key, wait] = [partitionKey(row), waitOf(row, nowMs)];
    for (const broker of row.replicas) {
      if (row.isr.includes(broker)) continue;
      if (isAlive(state, broker)) this.#lagging.set(key, row);
      else this.#start(broker, key, wait);
    }
  }

  #startAll(brokers: readonly BrokerId[], nowMs: number): void {
    if (brokers.length === 0) return;
    for (const [key, row] of this.#lagging) {
      for (const broker of row.replicas) {
        if (brokers.includes(broker) && !row.isr.includes(broker)) this.#start(broker, key, waitOf(row, nowMs));
      }
    }
  }

  #start(broker: BrokerId, key: string, wait: Wait): void {
    let waits = this.#waits.get(broker);
    if (waits === undefined) this.#waits.set(broker, (waits = new Map()));
    if (!waits.has(key)) waits.set(key, wait);
  }

  #end(broker: BrokerId, key: string): void {
    const waits = this.#waits.get(broker);
    if (waits?.delete(key) === true && waits.size === 0) this.#waits.delete(broker);
  }
}
