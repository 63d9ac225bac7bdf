import type { Able } from "#contract/abilities.ts";
import { isInternalTopic, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import type { LedgerRecord } from "./ledger.ts";

/* The documented names and precedence. The oracle does not take them from the product. */
const TOPIC_KEY = "flush.messages";
const BROKER_KEY = "log.flush.interval.messages";
const ABILITY = "syncs-by-default";

interface Partition {
  readonly topicId: string;
  readonly name: string;
  readonly row: PartitionRow | null;
  readonly isDeleted: boolean;
}

/** The part of `Facts` that the promises follow from. */
interface Metadata {
  readonly nowMs: number;
  readonly config: Readonly<Record<string, string>>;
  readonly registry: ReadonlyMap<number, Able>;
  readonly topics: ReadonlyMap<string, TopicRow>;
  readonly volatileTopics: ReadonlySet<string>;
  readonly partitions: ReadonlyMap<string, Partition>;
  readonly counters: { syncingStarts: number; syncingEnds: number };
  nameOf(topicId: string): string;
  fail(invariant: number, text: string): void;
}

/** A time in which the cluster syncs every topic that has no setting of its own. */
interface SyncedPeriod {
  toMs: number;
  /**
   * When each partition was created, or was marked as synced, since the replicas need time to follow a change.
   * Null: the period began with the run.
   */
  readonly startsMs: Map<Partition, number> | null;
}

/** Which acknowledgements promise that the record survives a power loss. */
export class SyncPromises {
  readonly #facts: Metadata;
  /** Oldest first. */
  readonly #periods: SyncedPeriod[] = [];
  readonly #knownPartitions = new Set<Partition>();
  #dynamicValue: string | undefined;

  constructor(facts: Metadata) {
    this.#facts = facts;
    if (this.#clusterSyncs()) this.#periods.push({ toMs: Number.POSITIVE_INFINITY, startsMs: null });
  }

  /** Must be called once the facts have the commit's rows. */
  committed(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "brokerConfig" && change.row.broker === "")
        this.#dynamicValue = change.row.config[BROKER_KEY];
    }
    this.#followCluster();
    for (const partition of this.#facts.partitions.values()) {
      if (partition.row === null || partition.isDeleted) continue;
      const isNew = !this.#knownPartitions.has(partition);
      this.#knownPartitions.add(partition);
      if (isNew || partition.row.synced) this.#current?.startsMs?.getOrInsert(partition, this.#facts.nowMs);
      if (partition.row.synced && !this.#maySync(partition.topicId)) {
        this.#facts.fail(1, `${partition.name} is marked as synced, although its brokers need not sync it`);
      }
    }
  }

  /** Whether the in-sync replicas must have synced every committed record of the partition now. */
  syncsEveryRecord(partition: Partition): boolean {
    const period = this.#current;
    return this.#settingOf(partition.topicId) ?? (period !== undefined && startOf(period, partition) !== undefined);
  }

  /** A mark covers earlier records too. A record stays synced when syncing ends, unless it was still in flight. */
  mustBeSynced(partition: Partition, record: Pick<LedgerRecord, "committedAtMs">): boolean {
    const { committedAtMs = this.#facts.nowMs } = record;
    const covers = (period: SyncedPeriod): boolean =>
      startOf(period, partition) !== undefined && committedAtMs < period.toMs;
    return this.#settingOf(partition.topicId) ?? this.#periods.some(covers);
  }

  /** Whether offsets, transaction state and share state had to be synced from the start of the run to that time. */
  syncsOffsets(untilMs: number): boolean {
    const [first] = this.#periods;
    return this.#hasLastingSyncedTopic() || (first?.startsMs === null && untilMs < first.toMs);
  }

  /** A cluster cannot put its promise off forever. */
  isOverdue(partition: Partition): boolean {
    return (this.#settingOf(partition.topicId) ?? this.#current !== undefined) && !this.syncsEveryRecord(partition);
  }

  get #current(): SyncedPeriod | undefined {
    const last = this.#periods.at(-1);
    return last?.toMs === Number.POSITIVE_INFINITY ? last : undefined;
  }

  #clusterSyncs(): boolean {
    const { config, registry } = this.#facts;
    const value = this.#dynamicValue ?? config[BROKER_KEY];
    return value === undefined ? registry.values().every((row) => row.abilities?.includes(ABILITY)) : value === "1";
  }

  #followCluster(): void {
    const [{ counters, nowMs }, current] = [this.#facts, this.#current];
    if (this.#clusterSyncs() === (current !== undefined)) return;
    counters[current === undefined ? "syncingStarts" : "syncingEnds"]++;
    if (current === undefined) this.#periods.push({ toMs: Number.POSITIVE_INFINITY, startsMs: new Map() });
    else current.toMs = nowMs;
  }

  /**
   * Undefined: the topic follows the cluster. No run changes a topic's own setting. The state topics follow the
   * user topics, and not their own rows, which a faulty controller would leave unsynced.
   */
  #settingOf(topicId: string): boolean | undefined {
    const topic = this.#facts.topics.get(topicId);
    if (topic === undefined) return false;
    if (isStateTopic(topic.name)) return this.#hasLastingSyncedTopic() ? true : undefined;
    return TOPIC_KEY in topic.config ? setsSyncing(topic) : undefined;
  }

  #hasLastingSyncedTopic(): boolean {
    const { topics, volatileTopics } = this.#facts;
    return topics.values().some((topic) => isSyncedUserTopic(topic) && !volatileTopics.has(topic.name));
  }

  /** A topic that comes and goes syncs the state topics too, for a while. */
  #maySync(topicId: string): boolean {
    if (this.#settingOf(topicId) ?? this.#current !== undefined) return true;
    return isStateTopic(this.#facts.nameOf(topicId)) && this.#facts.topics.values().some(isSyncedUserTopic);
  }
}

const startOf = ({ startsMs }: SyncedPeriod, partition: Partition): number | undefined =>
  startsMs === null ? 0 : startsMs.get(partition);

const setsSyncing = ({ config }: TopicRow): boolean => config[TOPIC_KEY] === "1";

const isSyncedUserTopic = (topic: TopicRow): boolean => !isInternalTopic(topic.name) && setsSyncing(topic);

/** It has offsets, transaction state or share state. */
const isStateTopic = (name: string): boolean => isInternalTopic(name) && name !== SCHEMAS_TOPIC;
