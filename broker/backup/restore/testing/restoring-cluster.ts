import { type BrokerId, type LeaderEpoch, partitionKey } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { Problem, TopicRestore } from "#contract/backup.ts";
import type { BackupReport } from "#contract/backup-control.ts";
import type { MetadataRows, TopicRow } from "#contract/rows.ts";
import type { RemoteTier } from "../../../replication/remote-tier.ts";
import type { Replica } from "../../../replication/replica.ts";
import { DiskStore } from "../../../replication/testing/disk-store.ts";
import { TestCluster, TOPIC } from "../../../replication/testing/test-cluster.ts";
import { TIERING } from "../../../replication/testing/tiered-cluster.ts";
import { shownOf } from "../../../storage/testing/committed-reader.ts";
import { endOf } from "../../../storage/testing/log-fixture.ts";
import { Scheduler } from "../../../tasks/scheduler.ts";
import { Services } from "../../../tasks/services.ts";
import { openPoint } from "../../catalog/resolve.ts";
import { checkRestorable } from "../../catalog/restorable.ts";
import { TOPIC_ID, WrittenBackup } from "../../catalog/testing/written-backup.ts";
import { intactPartOf } from "../../format/intact-entry.ts";
import type { RestorePoint } from "../../format/restore-point.ts";
import { restartPointOf } from "../../history/restart-point.ts";
import { RestoreLoader } from "../restore-loader.ts";

const BROKERS = [1, 2, 3];
const NOTHING: MetadataRows = { brokers: [], topics: [], partitions: [], deletions: [], brokerConfigs: [] };

/** Three brokers with real logs that restore partition 0 of `source`. The test plays the controller. */
export class RestoringCluster {
  readonly source = new WrittenBackup();
  readonly cluster = new TestCluster(BROKERS, { minIsr: 2, newStore: (clock) => new DiskStore(clock) });
  readonly reports: BackupReport[] = [];
  readonly #loaders = new Map<number, Services>();
  #topic: TopicRow | null = null;

  /** The leader epochs in which a leader has reported the partition as loaded. */
  get loadedEpochs(): number[] {
    const loaded = this.reports.flatMap((report) => (report.type === "restoreLoaded" ? report.partitions : []));
    return [...new Set(loaded.map(({ leaderEpoch }) => leaderEpoch))];
  }

  get failure(): Problem | undefined {
    return this.reports.findLast((report) => report.type === "restoreProgress")?.failure;
  }

  get leader(): Replica {
    return this.cluster.replica(this.cluster.row.leader);
  }

  /** Creates the topic, with broker 1 as the leader in epoch 100. */
  async start(
    point: RestorePoint,
    {
      scope = "cluster" as TopicRestore["scope"],
      isTiered = false,
      allowPartial = false,
      row = {} as Partial<TopicRow>,
    } = {},
  ) {
    const { cluster, source } = this;
    const ref = source.backup.refOf(point);
    const checked = allowPartial
      ? await checkRestorable(await openPoint(source.backup, point.id), { allowPartial })
      : null;
    const lost = checked?.lost?.filter(({ topicId }) => topicId === TOPIC_ID);
    const restore: TopicRestore = { point: ref, topicId: TOPIC_ID, partitionCount: 1, scope, history: "store", lost };
    const tiering = isTiered ? { tiering: { ...TIERING, generation: "cc" } } : {};
    const topic: TopicRow = {
      topicId: TOPIC,
      name: "orders",
      config: {},
      partitionCount: 1,
      restore,
      ...tiering,
      ...row,
    };
    this.#topic = topic;
    if (topic.tiering !== undefined) for (const id of BROKERS) cluster.tierings.set(id, topic.tiering);
    const stored = point.partitions.find((one) => partitionKey(one) === partitionKey(source.partition))!;
    const entry = stored && intactPartOf(stored, lost ?? []);
    const restartPoint = async () => (await restartPointOf(source.backup, { topic, entry }))!;
    cluster.remoteTier = { restartPoint } as Partial<RemoteTier<Replica>> as RemoteTier<Replica>;
    cluster.row = { ...cluster.row, leaderEpoch: 100 as LeaderEpoch, awaitsRestore: true };
    await cluster.start();
    for (const id of BROKERS) this.#startLoader(id);
    await this.wait();
  }

  async wait(ms = 1000): Promise<void> {
    for (let at = 0; at < ms; at += 50) await this.cluster.clock.advance(50);
  }

  async elect(leader: number, isr: readonly number[]): Promise<void> {
    await this.cluster.elect(leader, isr);
    for (const loader of this.#loaders.values()) loader.onRows({ ...NOTHING, partitions: [this.cluster.row] });
    await this.wait();
  }

  async kill(id: number): Promise<void> {
    this.#loaders.get(id)!.stop();
    await this.cluster.kill(id);
  }

  async restart(id: number): Promise<void> {
    await this.cluster.startBroker(id);
    this.#startLoader(id);
  }

  async serve(): Promise<void> {
    await this.cluster.commit({ awaitsRestore: undefined });
    await this.wait(200);
  }

  /** Log start and log end of each running broker. */
  bounds(): number[][] {
    return [...this.cluster.managers.keys()]
      .toSorted((one, other) => one - other)
      .map((id) => {
        const { logStart, logEnd } = this.cluster.replica(id).log;
        return [logStart, logEnd];
      });
  }

  /** What a `read_committed` consumer gets of the leader's local records, as "offset:value". */
  async consumed(): Promise<string[]> {
    const shown: string[] = [];
    for (let from = this.leader.log.localStart; ;) {
      const read = await this.leader.read(from, { maxBytes: 100_000, upTo: "stable" });
      if (read.kind === "refused") return [`error ${read.errorCode}`];
      if (read.chunks.length === 0) return shown;
      shown.push(...shownOf(read.chunks, read.aborted));
      from = endOf(read.chunks.at(-1)!);
    }
  }

  #startLoader(id: number): void {
    const { cluster, source } = this;
    const tasks = new Scheduler(cluster.clock);
    const loader = new RestoreLoader({
      ...{ me: id as BrokerId, clock: cluster.clock, tasks, logger: silent },
      ...{ store: source.store, restore: { store: source.store, target: {} } },
      replica: (topicId, partition) => cluster.managers.get(id)?.get(topicId, partition),
      onBug: (error) => cluster.failures.push(error),
      cluster: {
        ...{ coordinatingBroker: undefined, backup: null, restore: null },
        ...{ topics: () => [this.#topic!], partitions: () => [cluster.row] },
      },
      session: {
        ...{ clusterId: "new", isRegistered: true },
        admin: () => Promise.reject(new Error("a loader sends no request")),
        sendBackup: (report) => this.reports.push(report),
      },
    });
    this.#loaders.set(id, new Services([loader, tasks]));
    loader.onSession();
  }
}
