import type { BrokerId } from "#base/ids.ts";
import { SegmentCleaner } from "../../storage/compaction/segment-cleaner.ts";
import { defaultLogConfig } from "../../storage/log-config.ts";
import { DiskStore } from "./disk-store.ts";
import { TestCluster } from "./test-cluster.ts";

export const REPLICAS = [1, 2, 3];

/** Three replicas of a compacted partition with real logs, which can be killed, and compacted each by itself. */
export class CompactedReplicas {
  readonly cluster: TestCluster;
  /** Runs that made a log smaller. */
  compactions = 0;

  constructor() {
    this.cluster = new TestCluster(REPLICAS, { minIsr: 2, newStore: (clock) => new DiskStore(clock) });
    this.cluster.config = { ...defaultLogConfig, segmentBytes: 400, indexIntervalBytes: 100, isCompacted: true };
  }

  get alive(): number[] {
    return [...this.cluster.managers.keys()];
  }

  async kill(id: number): Promise<void> {
    const { row } = this.cluster;
    const left = row.isr.filter((one) => one !== id);
    // The last in-sync replica lives on: losing it is not what this is about.
    if (left.length === 0) return;
    await this.cluster.kill(id);
    if (row.leader === id) await this.cluster.elect(left[0]!, left);
    else if (left.length < row.isr.length) await this.cluster.commit({ isr: left });
    await this.wait(20);
  }

  async compact(id: number, nowMs: number): Promise<void> {
    const { log, lastStableOffset } = this.cluster.replica(id);
    log.setTailBytesMax(0);
    const compactor = new SegmentCleaner((this.cluster.stores.get(id) as DiskStore).disk, this.cluster.clock);
    const limits = { nowMs, keyBytesMax: 1 << 12, hashKey: [1, 2, 3, 4], bytesPerSecond: 1e15 } as const;
    let isOver = false;
    const running = log.compaction.run(compactor, { ...limits, lastStableOffset }).finally(() => {
      isOver = true;
    });
    // What is still to be written before it, time brings about.
    while (!isOver) await this.cluster.clock.advance(1);
    const { bytesBefore, bytesAfter } = await running;
    if (bytesAfter < bytesBefore) this.compactions++;
  }

  /** Time passes, and the controller takes what leaders propose. */
  async wait(ms: number): Promise<void> {
    await this.cluster.clock.advance(ms);
    const { row } = this.cluster;
    const proposal = this.cluster.proposals().at(-1);
    const isCurrent = proposal?.leaderEpoch === row.leaderEpoch && proposal.partitionEpoch === row.partitionEpoch;
    if (proposal === undefined || !isCurrent) return;
    const isr = proposal.isr.map(({ broker }) => broker).filter((id) => this.alive.includes(id));
    await this.cluster.commit({ isr: isr as BrokerId[] });
  }
}
