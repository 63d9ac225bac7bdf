import type { PartitionFacts } from "./oracle/facts.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { SeededRandom } from "../harness/random.ts";

/** A commit whose outcome the controller never learns reaches the simulated store within this time. */
const LATE_COMMIT_US = 1_000_000;

/** An administrator requests an unclean election for some of the offline partitions. */
export function forceElections(cluster: SimulatedCluster, random: SeededRandom): void {
  for (const partition of cluster.oracle.facts.partitions.values()) {
    if (isOffline(cluster, partition) && random.chance(0.6)) forceElection(cluster, partition);
  }
}

/** A leader that is only partitioned from the controller still serves clients, so the administrator leaves it alone. */
function isOffline({ brokers }: SimulatedCluster, { topicId, partition, row, isDeleted }: PartitionFacts): boolean {
  const replicas = brokers.map(({ life }) => life?.broker.gateway?.broker.replicas.get(topicId as never, partition));
  return !isDeleted && row?.leader === -1 && replicas.every((replica) => replica?.role !== "leader");
}

/** The request goes directly to the controller, so that the oracle knows for how long it can take effect. */
function forceElection(cluster: SimulatedCluster, partition: PartitionFacts): void {
  const { scheduler, oracle, activeController: slot } = cluster;
  const { life } = slot;
  if (life === null) return;
  const partitions = [{ topic: oracle.facts.nameOf(partition.topicId), partition: partition.partition }];
  const request = { kind: "electLeaders", election: "unclean", partitions } as const;
  const withdraw = (): void => void partition.electionRequests.delete(request);
  let hasResponse = false;
  const watch = (): void => {
    scheduler.after(LATE_COMMIT_US, null, hasResponse || slot.life !== life ? withdraw : watch);
  };
  scheduler.after(1000, life.process, () => {
    partition.electionRequests.add(request);
    watch();
    void life.controller.admin(request).then((response) => {
      cluster.say(`admin ${JSON.stringify(request)}: ${JSON.stringify(response)}`);
      hasResponse = true;
      if (response.kind === "electLeaders") withdraw();
    });
  });
}
