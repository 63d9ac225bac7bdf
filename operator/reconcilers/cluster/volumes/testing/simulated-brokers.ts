import type { Incarnation, StorageId } from "#base/ids.ts";
import { DEFAULT_MOVE_OPTIONS } from "#contract/balancing.ts";
import { isExcludedByDemotion } from "#contract/demoted-replicas.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { LoadReport } from "#contract/load.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { WaitReport } from "#contract/wait-report.ts";
import { FakeBroker, TestCluster } from "../../../../../controller/testing/cluster.ts";
import type { StoreFaults } from "../../../../../controller/testing/memory-store.ts";
import { Inspector } from "../../../../inspection/inspector.ts";
import { PendingUpdate } from "../../../../inspection/pending-update.ts";
import type { ClusterControl, ClusterControlOptions, ClusterControls } from "../../../../ports/cluster-control.ts";
import type { ClusterUpdate } from "../../../../ports/cluster-overview.ts";
import type { RunningPod } from "./simulated-nodes.ts";

const NO_WAITS: WaitReport = { peers: [], diskWaitMs: 0, pausedMs: 0, cpuMs: 0, trafficBytes: 0 };

/** A real controller, and a simulated broker in each running pod. */
export class SimulatedBrokers implements ClusterControls {
  readonly isMemoryShort = false;
  readonly cluster: TestCluster;
  readonly inspector: Inspector;
  partitionBytes = 2 ** 20;
  /** Whether followers catch up. */
  isCopying = true;
  /** The volumes on which brokers have paused their copies for lack of space. */
  readonly fullVolumes = new Set<string>();
  /** How long each broker's writes take. While this is empty, brokers report no waits. */
  readonly diskWaitsMs = new Map<number, number>();
  /** The disk usage in each broker's last report. */
  readonly reportedBytes = new Map<number, number>();
  /** Whether an update names the topics and ACLs that a commit has changed, which wakes Topics and Users. */
  reportsChangedRows = false;
  /** How long the metadata store takes for a write. */
  commitMs = 0;
  readonly #storeFaults: StoreFaults = { next: () => ({ kind: "none", delayMs: this.commitMs }) };
  onCommit: () => void = () => {};
  #options: Partial<ClusterControlOptions> = {};
  readonly #control: ClusterControl;
  readonly #running = new Map<number, FakeBroker>();
  readonly #listeners = new Set<(update: ClusterUpdate) => void>();

  constructor(healsAfterMs: number, config: Readonly<Record<string, string>> = {}) {
    const cluster: TestCluster = new TestCluster({
      config: { [REASSIGN_AFTER_KEY]: String(healsAfterMs), ...config },
      faults: this.#storeFaults,
      onChange: (rows) => {
        inspector.onChange(rows);
        this.onCommit();
        const pending = new PendingUpdate();
        if (this.reportsChangedRows) pending.add(rows);
        const update = pending.toUpdate(cluster.controller.view());
        for (const listener of this.#listeners) listener(update);
      },
    });
    const inspector = new Inspector(
      () => cluster.controller.view(),
      undefined,
      () => this.#options,
    );
    [this.cluster, this.inspector] = [cluster, inspector];
    this.#control = {
      cluster: { namespace: "apps", name: "shop" },
      condition: "active",
      hasStarted: true,
      breakdown: null,
      overview: async () => inspector.overview(),
      read: async (question, ...about) => inspector.answer(question, about),
      admin: (request) => cluster.admin(request),
      declareSchema: async () => ({ problem: null }),
      suspect: () => {},
      recover: async () => ({ kind: "notNeeded" }),
      subscribe: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
  }

  ensure(_: unknown, options: ClusterControlOptions): ClusterControl {
    this.#options = options;
    this.cluster.controller.configureMoves(options.moves ?? DEFAULT_MOVE_OPTIONS);
    this.cluster.controller.configureTenancy(options.tenancy ?? null);
    return this.#control;
  }

  get(): ClusterControl {
    return this.#control;
  }

  async settled(): Promise<void> {}

  async release(): Promise<void> {}

  get rows(): PartitionRow[] {
    return [...this.cluster.metadata.state.partitions.values()].flat();
  }

  /** A broker that is down cannot confirm the deletion of a copy that its partition has released. */
  hasNeededData(broker: number): boolean {
    const isFenced = this.inspector.overview().brokers.some(({ id, isFenced }) => id === broker && isFenced);
    return this.rows.some(({ replicas, removed, awaitsSync, lossyEpoch }) => {
      const isReleased = isFenced && awaitsSync === undefined && lossyEpoch === undefined;
      return [...replicas, ...(isReleased ? [] : removed)].some((id) => id === broker);
    });
  }

  /** @param meanwhile  runs before the next controller is active. */
  async failOver(meanwhile: () => Promise<void>): Promise<void> {
    const { cluster } = this;
    await cluster.controller.stop();
    cluster.controller = cluster.newController(this.#storeFaults);
    cluster.controller.configureTenancy(this.#options.tenancy ?? null);
    this.inspector.onChange(null);
    await meanwhile();
    await cluster.controller.start();
  }

  /** Starts and stops brokers with their pods, and lets each partition take one step. */
  run(pods: readonly RunningPod[]): void {
    for (const [id, broker] of this.#running) {
      if (pods.some(({ uid }) => uid === broker.registration.incarnation)) continue;
      broker.die();
      this.#running.delete(id);
    }
    for (const pod of pods) {
      const broker = this.#running.get(pod.broker) ?? this.#start(pod);
      broker.load = () => this.#loadOf(pod);
      if (this.diskWaitsMs.size > 0) broker.waits = { ...NO_WAITS, diskWaitMs: this.diskWaitsMs.get(pod.broker) ?? 0 };
      if (broker.isConnected) broker.heartbeat();
      else broker.dial(this.cluster.controller);
    }
    for (const row of this.rows) this.#replicate(row);
  }

  #start(pod: RunningPod): FakeBroker {
    const previous = this.cluster.brokers.findLast(({ registration }) => registration.storageId === pod.volume);
    const broker = new FakeBroker(pod.broker, {
      cleanStopOf: previous?.registration.incarnation ?? null,
      incarnation: pod.uid as Incarnation,
      storageId: pod.volume as StorageId,
      device: pod.volume,
    });
    this.#running.set(pod.broker, broker);
    this.cluster.add(broker);
    return broker;
  }

  #registered(id: number): FakeBroker | undefined {
    const broker = this.#running.get(id);
    return broker?.isRegistered === true ? broker : undefined;
  }

  #replicate(row: PartitionRow): void {
    const { topicId, partition, leaderEpoch, partitionEpoch: syncedEpoch } = row;
    const name = { topicId, partition, leaderEpoch };
    const leader = this.#registered(row.leader);
    const { brokers } = this.cluster.metadata.state;
    const isr = row.replicas.flatMap((broker) => {
      const brokerEpoch = this.#registered(broker)?.registered?.brokerEpoch;
      const isPaused = this.fullVolumes.has(this.#registered(broker)?.registration.storageId ?? "");
      const isExcluded =
        !row.isr.includes(broker) && (isPaused || isExcludedByDemotion(row, broker, (id) => brokers.get(id)));
      return brokerEpoch === undefined || isExcluded ? [] : { broker, brokerEpoch };
    });
    if (this.isCopying && isr.length > row.isr.length) leader?.propose(row, isr);
    else if (row.removing.length > 0 || row.awaitsSync === true) {
      leader?.say({ type: "copyProgress", partitions: [{ ...name, missing: [], syncedEpoch }] });
    } else for (const id of row.removed) this.#registered(id)?.say({ type: "replicaRemoved", ...name });
  }

  #loadOf({ broker: id, volume, capacityBytes }: RunningPod): LoadReport {
    const size = this.partitionBytes;
    const held = this.rows.filter(({ isr, removed }) => [...isr, ...removed].some((one) => one === id));
    const topics = held
      .filter(({ leader }) => leader === id)
      .map(({ topicId, partition }) => ({ topicId, partitions: [[partition, size, size, 0, 0] as const] }));
    const sizeBytes = held.length * size;
    this.reportedBytes.set(id, sizeBytes);
    const disk = { totalBytes: capacityBytes, usedBytes: sizeBytes };
    const pause = this.fullVolumes.has(volume) && { copySpace: { availableBytes: 0, isPaused: true } };
    const broker = { sizeBytes, disk, bytesIn: 0, bytesOut: 0, busyMs: 0, ...pause };
    return { type: "loadReport", periodMs: 1000, topics, broker };
  }
}
