import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { type BrokerId, NO_BROKER, partitionKey } from "#base/ids.ts";
import { changesAssignment } from "#contract/assignments.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import type { BrokerRecord } from "../../../controller/machine/state.ts";
import type { SimulatedCluster } from "../world/cluster.ts";

export const targetOf = (row: PartitionRow): BrokerId[] => row.replicas.filter((id) => !row.removing.includes(id));

/**
 * Invariant 29: an automatic move starts only when it may. One commit can hold several decisions, so the metadata is
 * followed change by change.
 */
export class MoveGuards {
  lastMoveAtMs = 0;
  readonly #cluster: SimulatedCluster;
  readonly #fail: (text: string) => void;
  readonly #afterMs: number;
  readonly #rows = new Map<string, PartitionRow>();
  readonly #brokers = new Map<BrokerId, BrokerRecord>();
  /** By `BROKER PARTITION`: when the replica was added or left the ISR. */
  readonly #outOfSyncSinceMs = new Map<string, number>();
  #isRestoring = false;

  constructor(cluster: SimulatedCluster, fail: (text: string) => void) {
    this.#cluster = cluster;
    this.#fail = fail;
    this.#afterMs = Number(cluster.config[REASSIGN_AFTER_KEY]);
  }

  rows(): Iterable<PartitionRow> {
    return this.#rows.values();
  }

  onCommitted(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "partition") this.#onRow(change.row);
      else if (change.kind === "broker") this.#brokers.set(change.broker.id, change.broker);
      else if (change.kind === "restore") this.#isRestoring = change.row !== null && change.row.phase !== "done";
      else if (change.kind === "topicDeleted") {
        for (const [key, { topicId }] of this.#rows) if (topicId === change.row.topicId) this.#rows.delete(key);
      }
    }
  }

  /** Why the partition must not be healed, whatever the destination; null if it may be. */
  guardOf(row: PartitionRow, isDown: (broker: BrokerId) => boolean): string | null {
    if (this.#afterMs < 0) return "healing is disabled";
    if (this.#isRestoring) return "the cluster is being restored";
    const holders = [...new Set([...this.#rows.values()].flatMap(targetOf))];
    if (2 * holders.filter(isDown).length >= holders.length) return "half of the brokers are down";
    return this.#commonGuardOf(row);
  }

  /** Why the partition must not get this target; null if it may. */
  destinationGuardOf(row: PartitionRow, target: readonly BrokerId[]): string | null {
    const isFull = (id: BrokerId): boolean =>
      !row.replicas.includes(id) && this.#cluster.brokers[id]!.device.space !== null;
    if (target.some(isFull)) return "the disk is nearly full";
    const nodeCount = (ids: readonly BrokerId[]): number =>
      new Set(ids.map((id) => this.#brokers.get(id)?.node ?? id)).size;
    return nodeCount(target) < nodeCount(targetOf(row)) ? "two replicas then share a node" : null;
  }

  /** Whether `substitute` would share a node with a replica that was on another node than the lost one. */
  joinsNodes(row: PartitionRow, { lost, substitute }: { lost: BrokerId; substitute: BrokerId }): boolean {
    const nodeOf = (id: BrokerId): string | BrokerId => this.#brokers.get(id)?.node ?? id;
    return nodeOf(substitute) !== nodeOf(lost) && targetOf(row).some((id) => nodeOf(id) === nodeOf(substitute));
  }

  #commonGuardOf(row: PartitionRow): string | null {
    const { moves, oracle } = this.#cluster;
    if (moves.isPaused) return "the cluster is paused";
    if (moves.balancing.excludedTopics.includes(oracle.facts.nameOf(row.topicId))) return "the topic is excluded";
    if (row.leader === NO_BROKER) return "the partition has no leader";
    const isManual = changesAssignment(row) && row.moveCause === undefined;
    return isManual ? "an administrator is reassigning the partition" : null;
  }

  #onRow(row: PartitionRow): void {
    const key = partitionKey(row);
    const before = this.#rows.get(key);
    const { facts } = this.#cluster.oracle;
    for (const id of row.replicas) {
      const wasOut = before?.replicas.includes(id) === true && !before.isr.includes(id);
      if (!wasOut) this.#outOfSyncSinceMs.set(`${id} ${key}`, facts.nowMs);
    }
    if (before !== undefined && targetOf(before).join() !== targetOf(row).join()) {
      this.lastMoveAtMs = facts.nowMs;
      const problem = row.replicas.some((id) => !before.replicas.includes(id)) ? this.#judge(before, row) : null;
      const move = `${row.moveCause ?? "healing"} moves ${facts.partition(row.topicId, row.partition).name}`;
      if (problem !== null)
        this.#fail(`${move} from [${targetOf(before).join()}] to [${targetOf(row).join()}], although ${problem}`);
    }
    this.#rows.set(key, row);
  }

  #judge(before: PartitionRow, after: PartitionRow): string | null {
    const { moves, oracle } = this.#cluster;
    const target = targetOf(after);
    const departing = targetOf(before).filter((id) => !target.includes(id));
    const hasNewSubstitute = after.substitutes?.some(({ broker }) => !before.replicas.includes(broker)) === true;
    const isHealing = after.moveCause === "healing" || (after.moveCause === undefined && hasNewSubstitute);
    // An administrator has requested the move, or a drain, which may also redirect another move.
    if ((after.moveCause === undefined && !isHealing) || after.moveCause === "drain") return null;
    if (departing.some((id) => this.#brokers.get(id)?.isDraining === true)) return null;
    const destinationGuard = this.destinationGuardOf(before, target);
    if (!isHealing) {
      oracle.facts.counters[after.moveCause === "rebalance" ? "rebalancingMoves" : "balancingMoves"]++;
      if (after.moveCause !== "rebalance" && moves.isRolling) return "the brokers are being rolled";
      if (after.moveCause !== "rebalance" && !moves.balancing.isEnabled) return "balancing is disabled";
      return this.#commonGuardOf(before) ?? destinationGuard;
    }
    oracle.facts.counters.healingMoves++;
    const missingMs = (id: BrokerId): number =>
      oracle.facts.nowMs - this.#outOfSyncSinceMs.get(`${id} ${partitionKey(before)}`)!;
    // The oracle's clock is rounded to milliseconds.
    const early = departing.find((id) => missingMs(id) < this.#afterMs - 1);
    if (early !== undefined) return `broker ${early} has been out of sync for only ${missingMs(early)} ms`;
    return this.guardOf(before, (id) => this.#brokers.get(id)?.isFenced === true) ?? destinationGuard;
  }
}
