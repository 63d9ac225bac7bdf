import type { BrokerState, ClusterState } from "./cluster-state.ts";

/** A broker with its share of the visible partitions. */
export interface BrokerLoad extends BrokerState {
  readonly leaders: number;
  /** The partitions of which it is the first replica. */
  readonly preferred: number;
  /** Those of them that it does not lead although it is in sync: a preferred leader election gives them back. */
  readonly electable: number;
  readonly replicas: number;
  /** Without the replicas that a reassignment is adding. */
  readonly outOfSync: number;
  readonly damaged: number;
}

export function brokerLoads({ brokers, topics }: Pick<ClusterState, "brokers" | "topics">): BrokerLoad[] {
  const none = { leaders: 0, preferred: 0, electable: 0, replicas: 0, outOfSync: 0, damaged: 0 };
  const loads = new Map(brokers.map((broker) => [broker.id, { ...broker, ...none }]));
  for (const { leader, replicas, isr, adding = [], damaged = [] } of topics.flatMap((topic) => topic.partitions)) {
    for (const id of replicas) {
      const load = loads.get(id);
      if (load === undefined) continue;
      const isInSync = load.isAlive && isr.includes(id);
      load.replicas++;
      if (id === leader) load.leaders++;
      if (id === replicas[0]) load.preferred++;
      if (id === replicas[0] && id !== leader && isInSync && load.degradation?.state !== "demoted") load.electable++;
      if (!isInSync && !adding.includes(id)) load.outOfSync++;
      if (damaged.includes(id)) load.damaged++;
    }
  }
  return [...loads.values()];
}
