import { assert } from "#base/assert.ts";
import type { BrokerId, LeaderEpoch, PartitionEpoch } from "#base/ids.ts";
import type { BackupProgress, BackupRow } from "#contract/backup.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import type { BrokerPorts } from "../../../broker-setup.ts";
import type { Replica } from "../../../replication/replica.ts";
import { idOf, partitionRow } from "../../../testing/test-broker.ts";
import type { PlayedOptions } from "../../../tiering/testing/played-cluster.ts";
import { TieredScene } from "../../../tiering/testing/tiered-scene.ts";
import type { AskBroker } from "#protocol/question.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { StoredBackup } from "../../catalog/stored-backup.ts";
import type { RestorePoint } from "../../format/restore-point.ts";
import { decodeMessage, type RoundRequest, type Step } from "../round-messages.ts";

export const INTERVAL_MS = 1000;
export const ORDERS = "orders";
const TOPICS = [ORDERS, OFFSETS_TOPIC, TRANSACTIONS_TOPIC];
const BROKERS = [1, 2, 3];

/**
 * Three brokers with backup enabled. Each leads one partition: broker 1 of `orders`, broker 2 of `__consumer_offsets`,
 * and broker 3 of `__transaction_state`.
 */
export class PointsScene extends TieredScene {
  backup: BackupRow;
  /** Runs before the coordinator sends a request, and may delay it. */
  beforeStep: (step: Step, broker: BrokerId) => Promise<unknown> | void = () => {};

  static override async start(options: PlayedOptions = {}): Promise<PointsScene> {
    const scene = new PointsScene(options);
    for (const id of BROKERS) await scene.start(id);
    await scene.run(100);
    await scene.setBackup({ isEnabled: true });
    await scene.run(INTERVAL_MS);
    return scene;
  }

  constructor(options: PlayedOptions) {
    // As by default, leaders check their objects once a day.
    const config = { "remote.log.orphan.check.interval.ms": "86400000", ...options.config };
    super({ ...options, config, brokers: BROKERS });
    const topics = TOPICS.map(
      (name, index): TopicRow => ({
        topicId: idOf(index + 1),
        name,
        config: { "retention.ms": "-1" },
        partitionCount: 1,
      }),
    );
    const row = { minIsr: 1, leaderEpoch: 1 as LeaderEpoch };
    this.rows = TOPICS.map((name, index) => partitionRow({ name, id: index + 1, leader: index + 1, row }, 0));
    this.topic = null;
    this.backup = {
      ...{ name: "log", ancestors: [], generation: "b1", location: this.bucket.location, producerIdBound: 1000 },
      ...{ isEnabled: false, windowMs: 3_600_000, intervalMs: INTERVAL_MS },
    };
    this.otherRows = { topics, backup: this.backup };
  }

  get stored(): StoredBackup {
    return new StoredBackup(this.bucket, { clusterId: "c", generation: this.backup.generation });
  }

  get progress(): BackupProgress | undefined {
    return this.reports("backupProgress").at(-1)?.progress;
  }

  async setBackup(change: Partial<BackupRow>): Promise<void> {
    this.backup = { ...this.backup, ...change };
    this.otherRows = { ...this.otherRows, backup: this.backup };
    this.commit({ backup: this.backup });
    await this.run(0);
  }

  rowOf(topic: string): PartitionRow {
    return this.rows[TOPICS.indexOf(topic)]!;
  }

  /** A leader of −1 takes the partition offline. */
  setLeader(topic: string, leader: number, isr: readonly number[]): void {
    const before = this.rowOf(topic);
    const row = {
      ...before,
      leader: leader as BrokerId,
      isr: isr as BrokerId[],
      leaderEpoch: (before.leaderEpoch + Number(leader !== before.leader)) as LeaderEpoch,
      partitionEpoch: (before.partitionEpoch + 1) as PartitionEpoch,
    };
    this.rows = this.rows.with(TOPICS.indexOf(topic), row);
    this.commit({ partitions: [row] });
  }

  /** Kills the broker, and elects other leaders as the controller would. */
  lose(id: number): void {
    this.kill(id);
    for (const topic of TOPICS) {
      const isr = this.rowOf(topic).isr.filter((broker) => broker !== id);
      const { leader } = this.rowOf(topic);
      this.setLeader(topic, leader === id ? (isr[0] ?? -1) : leader, isr);
    }
  }

  leaderOf(topic: string): Replica {
    const { leader, topicId, partition } = this.rowOf(topic);
    return this.processes.get(leader)!.host.replica(topicId, partition)!;
  }

  /** Appends one record, and resolves when it is committed. Like a coordinator, it waits while appends are paused. */
  write(topic: string): Promise<void> {
    const replica = this.leaderOf(topic);
    const nowMs = this.clock.now();
    return new Promise((resolve) => {
      const append = (): void => {
        const result = replica.writes.append(buildBatch([{ value: "record", timestamp: nowMs }]), { acks: -1, nowMs });
        if (result.kind === "held") return replica.writes.whenReleased(append);
        assert(result.kind === "appended", `the leader appends, instead of ${result.kind}`);
        replica.writes.whenCommitted(result.lastOffset, { timeoutMs: 60_000 }, () => resolve());
      };
      append();
    });
  }

  /** Oldest first. */
  async points(): Promise<RestorePoint[]> {
    const listed = await Array.fromAsync(this.stored.points());
    return await Promise.all(listed.reverse().map(async (one) => (await this.stored.readListed(one))!));
  }

  async newest(): Promise<RestorePoint> {
    return (await this.points()).at(-1)!;
  }

  /** The requests of all running brokers to the object store. */
  get requestCount(): number {
    return this.processes.values().reduce((sum, { store }) => sum + store.calls.length, 0);
  }

  protected override portsOf(ports: BrokerPorts): BrokerPorts {
    const observed =
      (ask: AskBroker): AskBroker =>
      async (broker, question) => {
        const { message } = question.body as unknown as { message: Uint8Array };
        await this.beforeStep((decodeMessage(message) as RoundRequest).step, broker);
        return await ask(broker, question);
      };
    return { ...ports, newRemoteServices: (host) => ports.newRemoteServices!({ ...host, ask: observed(host.ask) }) };
  }
}

/** The end offsets of `orders`, `__consumer_offsets` and `__transaction_state`. */
export const endsOf = ({ partitions }: RestorePoint): (number | undefined)[] =>
  TOPICS.map((_, index) => partitions.find(({ topicId }) => topicId === idOf(index + 1))?.endOffset);
