import { brokerId } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { Demotion, DemotionRequest } from "#contract/demotion.ts";
import type { WaitReport } from "#contract/wait-report.ts";
import { FakeBroker, TestCluster } from "./cluster.ts";

const NO_WAITS: WaitReport = { peers: [], diskWaitMs: 0, pausedMs: 0, cpuMs: 0, trafficBytes: 0 };

export const waitsFor = (peers: readonly number[], waitMs: number = 2000): Partial<WaitReport> => ({
  peers: peers.map((id) => ({ broker: brokerId(id), waitMs })),
});

/** The same waits, behind the reporter's own bulk data. */
export const saturating = (peers: readonly number[], waitMs: number = 2000): Partial<WaitReport> => ({
  peers: peers.map((id) => ({ broker: brokerId(id), waitMs, isSaturated: true })),
});

export function reportingBroker(id: number, different: Partial<FakeBroker["registration"]> = {}): FakeBroker {
  const broker = new FakeBroker(id, different);
  broker.waits = NO_WAITS;
  return broker;
}

/** Brokers that report their waits. Broker N leads partition N − 1 of a topic with three replicas and min ISR 2. */
export class DegradedCluster extends TestCluster {
  static async started(brokerCount: number = 3, config: Record<string, string> = {}): Promise<DegradedCluster> {
    const cluster = new DegradedCluster({ config: { "auto.leader.rebalance.enable": "false", ...config } });
    await cluster.controller.start();
    for (let id = 1; id <= brokerCount; id++) await cluster.join(reportingBroker(id));
    const assignments = [0, 1, 2].map((first) => [0, 1, 2].map((step) => ((first + step) % 3) + 1));
    await cluster.createTopic("t", assignments, { "min.insync.replicas": "2" });
    await cluster.pass(6000);
    return cluster;
  }

  /** The listed brokers report these waits from now on, and the other brokers report none. */
  async report(waits: Readonly<Record<number, Partial<WaitReport>>>, forMs: number): Promise<void> {
    for (const broker of this.brokers) broker.waits = { ...NO_WAITS, ...waits[broker.registration.brokerId] };
    await this.pass(forMs);
  }

  /** The brokers' sessions expire, and the same processes return. */
  async freeze(...ids: number[]): Promise<void> {
    for (const id of ids) this.broker(id).process = "silent";
    await this.pass(7000);
    for (const id of ids) {
      this.broker(id).process = "answers";
      this.broker(id).dial(this.controller);
      await this.pass(500);
    }
  }

  async demote(id: number, options: Partial<DemotionRequest> = {}): Promise<AdminResponse> {
    const response = await this.admin({ kind: "demoteBroker", broker: brokerId(id), isDemoted: true, ...options });
    await this.pass(500);
    return response;
  }

  async proposeIsr(partition: number, isr: readonly number[]): Promise<void> {
    const row = this.row(partition);
    const members = isr.map((broker) => ({ broker, brokerEpoch: this.broker(broker).registered!.brokerEpoch }));
    this.broker(row.leader).propose(row, members);
    await this.pass(500);
  }

  get demotions(): Record<number, Demotion> {
    const brokers = [...this.metadata.state.brokers.values()];
    return Object.fromEntries(brokers.flatMap(({ id, demotion }) => (demotion === undefined ? [] : [[id, demotion]])));
  }

  get demotedIds(): number[] {
    return Object.keys(this.demotions).map(Number);
  }
}
