import {
  type BalancingStatus,
  DEFAULT_BALANCING,
  DEFAULT_MOVE_OPTIONS,
  type MoveOptions,
} from "#contract/balancing.ts";
import type { LoadReport } from "#contract/load.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { FakeBroker, TestCluster } from "./cluster.ts";

export const MB = 1_000_000;
/** The window is 5 s. */
export const BALANCING: MoveOptions = {
  ...DEFAULT_MOVE_OPTIONS,
  balancing: { ...DEFAULT_BALANCING, isEnabled: true, cooldownMs: 10_000 },
};

/** A cluster whose brokers report load. Topic `t0`, `t1`, … has one partition. */
export class LoadedCluster extends TestCluster {
  /** Bytes per second from the producers of a topic. */
  rateOf: (topic: number) => number = () => MB;
  /** Of a disk of 1000 MB. Each partition has 10 MB. */
  usedBytesOf: (broker: number) => number = () => 100 * MB;
  /** The utilization of a broker's event loop, 0 to 1. */
  utilization = 0.1;
  isDiskShared = false;

  /** Starts three brokers. */
  async startWith(assignments: readonly number[][]): Promise<this> {
    await this.controller.start();
    for (const id of [1, 2, 3]) {
      const broker = new FakeBroker(id, this.isDiskShared ? {} : { device: `disk-${id}` });
      let reportedAtMs = this.clock.monotonic();
      broker.load = (): LoadReport => {
        const periodMs = this.clock.monotonic() - reportedAtMs;
        reportedAtMs += periodMs;
        return this.#report(id, periodMs);
      };
      await this.join(broker);
    }
    for (const [index, replicas] of assignments.entries()) await this.createTopic(`t${index}`, [replicas]);
    return this;
  }

  get rows(): PartitionRow[] {
    return [...this.metadata.state.partitions.values()].flat();
  }

  get assignments(): (readonly number[])[] {
    return this.rows.map(({ replicas }) => replicas);
  }

  get balancing(): BalancingStatus {
    return this.controller.status().balancing!;
  }

  #report(id: number, periodMs: number): LoadReport {
    const disk = { totalBytes: 1000 * MB, usedBytes: this.usedBytesOf(id) };
    const broker = { sizeBytes: 0, disk, bytesIn: 0, bytesOut: 0, busyMs: Math.round(periodMs * this.utilization) };
    const topics = this.rows.flatMap(({ topicId, leader, replicas }, index) => {
      if (!replicas.some((replica) => replica === id)) return [];
      const bytesIn = Math.round((this.rateOf(index) * periodMs) / 1000);
      broker.sizeBytes += 10 * MB;
      broker.bytesIn += bytesIn;
      if (leader !== id) return [];
      broker.bytesOut += bytesIn * (replicas.length - 1);
      return [{ topicId, partitions: [[0, 10 * MB, 10 * MB, bytesIn, 0] as const] }];
    });
    return { type: "loadReport", periodMs, topics, broker };
  }
}
