import type { BrokerId, TopicId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import { isUnderReplicated, targetFactor } from "#contract/assignments.ts";
import type { RegisteredBroker } from "#contract/controller-status.ts";
import { misplacedReplica, shareNode } from "#contract/failure-domains.ts";
import { type LossResult, lossResultOf } from "#contract/loss-check.ts";
import { removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { StopLimit } from "../ports/cluster-overview.ts";
import { mark, type Step } from "./counts.ts";
import { isUnsettled } from "./partition-health.ts";
import { SharedNodeCensus } from "./shared-nodes.ts";

/** The brokers' fields that a census depends on. Empty if it has nothing to count by node. */
function locationsOf(brokers: readonly RegisteredBroker[], countsByNode: boolean): string {
  if (!countsByNode) return shareNode(brokers) ? JSON.stringify(brokers.map(({ id, node }) => [id, node])) : "";
  if (brokers.every(({ node }) => node === undefined)) return "";
  return JSON.stringify(brokers.map(({ id, rack, node, isDraining }) => [id, rack, node, isDraining]));
}

const demotedIdsOf = (brokers: readonly RegisteredBroker[]): BrokerId[] =>
  brokers.filter(({ demotion }) => demotion !== undefined).map(({ id }) => id);

/**
 * Sums over all partitions of a cluster. A changed row is counted out and its successor in, so the work follows what
 * was committed. The rows are the controller's own, not copies.
 */
export class Census {
  partitionCount = 0;
  readonly leads = new Map<BrokerId, number>();
  readonly assigned = new Map<BrokerId, number>();
  readonly unconfirmed = new Map<BrokerId, number>();
  readonly retained = new Map<BrokerId, number>();
  readonly onlyCopies = new Map<BrokerId, number>();
  readonly factors = new Map<number, number>();
  readonly lossResults = new Map<LossResult, number>();
  readonly possibleLosses = new Set<PartitionRow>();
  readonly unsettled = new Set<PartitionRow>();
  readonly misplaced = new Set<PartitionRow>();
  readonly crowded = new Set<PartitionRow>();
  /** For each demoted broker, the partitions that have it in their ISR. */
  readonly affected: ReadonlyMap<BrokerId, Set<PartitionRow>>;
  /** By their JSON. */
  readonly #stopLimits = new Map<string, number>();
  readonly #counted = new Map<TopicId, readonly PartitionRow[]>();
  readonly #brokers: ReadonlyMap<BrokerId, RegisteredBroker>;
  readonly #staying: readonly RegisteredBroker[];
  readonly #locations: string;
  readonly #countsByNode: boolean;
  #shared: { readonly groups: string; readonly census: SharedNodeCensus } | null = null;

  /** @param countsByNode  false omits `misplaced` and the stop limits. */
  constructor(brokers: readonly RegisteredBroker[], countsByNode = true) {
    this.#brokers = new Map(brokers.map((broker) => [broker.id, broker]));
    this.affected = new Map(demotedIdsOf(brokers).map((id) => [id, new Set()]));
    this.#staying = brokers.filter(({ isDraining }) => !isDraining);
    this.#locations = locationsOf(brokers, countsByNode);
    this.#countsByNode = countsByNode;
  }

  /** False when a broker has moved to another node, or a demotion has started or ended. A new census is needed then. */
  holdsFor(brokers: readonly RegisteredBroker[], countsByNode: boolean): boolean {
    const hasSameDemotions = [...this.affected.keys()].join() === demotedIdsOf(brokers).join();
    return hasSameDemotions && this.#locations === locationsOf(brokers, countsByNode);
  }

  stopLimits(): StopLimit[] {
    return [...this.#stopLimits.keys()].sort().map((text) => JSON.parse(text) as StopLimit);
  }

  /** Counts all rows again only when the groups differ from those of the last call. */
  sharedNodes(groups: readonly (readonly number[])[]): SharedNodeCensus {
    const text = JSON.stringify(groups);
    if (this.#shared?.groups === text) return this.#shared.census;
    const census = new SharedNodeCensus(groups);
    for (const rows of this.#counted.values()) for (const row of rows) census.step(row, 1);
    this.#shared = { groups: text, census };
    return census;
  }

  /** @param rows  all that the topic has now; none when it was deleted. */
  count(topicId: TopicId, rows: readonly PartitionRow[]): void {
    const before = this.#counted.get(topicId) ?? [];
    for (const [index, row] of before.entries()) if (rows[index] !== row) this.#step(row, -1);
    for (const [index, row] of rows.entries()) if (before[index] !== row) this.#step(row, 1);
    if (rows.length === 0) this.#counted.delete(topicId);
    else this.#counted.set(topicId, rows);
  }

  #step(row: PartitionRow, step: Step): void {
    this.partitionCount += step;
    addCount(this.leads, row.leader, step);
    for (const broker of row.replicas) addCount(this.assigned, broker, step);
    for (const broker of removedBrokersOf(row)) addCount(this.unconfirmed, broker, step);
    if (row.lossyEpoch !== undefined || row.awaitsSync !== undefined) {
      for (const broker of removedBrokersOf(row)) addCount(this.retained, broker, step);
    }
    // A new replica may have its records only in the page cache until its reassignment is complete.
    const holders = row.adding.length === 0 ? row.isr : row.isr.filter((id) => !row.adding.includes(id));
    if (holders.length <= 1) {
      for (const broker of holders.length === 0 ? row.replicas : holders) addCount(this.onlyCopies, broker, step);
    }
    addCount(this.factors, targetFactor(row), step);
    const lossResult = lossResultOf(row);
    if (lossResult !== null) addCount(this.lossResults, lossResult, step);
    if (lossResult === "possible") mark(this.possibleLosses, row, step);
    if (isUnsettled(row)) mark(this.unsettled, row, step);
    for (const [broker, rows] of this.affected) if (row.isr.includes(broker)) mark(rows, row, step);
    if (this.#locations !== "") this.#stepNodes(row, step);
    this.#shared?.census.step(row, step);
  }

  #stepNodes(row: PartitionRow, step: Step): void {
    const hosts = row.replicas.map((id) => this.#brokers.get(id)).filter((host) => host !== undefined);
    // A new replica counts once its reassignment is complete.
    const holders = hosts.filter(({ id }) => !row.adding.includes(id));
    if (shareNode(holders)) mark(this.crowded, row, step);
    if (!this.#countsByNode) return;
    if (misplacedReplica(holders, this.#staying) !== null) mark(this.misplaced, row, step);
    // A reassignment may end while the brokers shut down, and leaves no more replicas in sync than its target has.
    const inSync = Math.min(row.isr.length, targetFactor(row));
    const spare = isUnderReplicated(row) ? 0 : Math.max(0, inSync - row.minIsr);
    if (spare > 0 && !shareNode(hosts)) return;
    for (const mates of Map.groupBy(hosts, ({ node, id }) => node ?? id).values()) {
      const limit: StopLimit = { brokers: mates.map(({ id }) => id).sort((a, b) => a - b), spare };
      if (mates.length > spare) addCount(this.#stopLimits, JSON.stringify(limit), step);
    }
  }
}
