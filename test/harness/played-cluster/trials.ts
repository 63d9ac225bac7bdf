import type { PartitionRow } from "#contract/rows.ts";
import { rootName } from "../../../operator/adapters/kubernetes/shard-objects.ts";
import { RECOVER_ANNOTATION } from "../../../operator/specs/naming.ts";
import { until } from "../kubernetes/shell.ts";
import type { ControlPlane } from "./control-plane.ts";
import type { PlayedCluster } from "./played-cluster.ts";

/* What is done to a played cluster. Each trial leaves it whole. */

/** Kills a broker. @returns milliseconds until all new leaders are committed and every other broker is told. */
export async function loseBroker(cluster: PlayedCluster, id: number): Promise<number> {
  const broker = cluster.brokers[id]!;
  const diedAtMs = performance.now();
  await broker.die();
  const toldAtMs = await cluster.whenReplaced(broker);
  await cluster.bringBack(broker);
  return toldAtMs - diedAtMs;
}

export interface TakenOver {
  /** From the operator's death until the standby holds the Lease. */
  readonly leaseMs: number;
  /** From then until every broker is registered again, and knows the new leaders. */
  readonly electionMs: number;
  /** To all brokers together. */
  readonly sentBytes: number;
  /** Processor time of the new operator, from the Lease on. */
  readonly usedMs: number;
}

/** Kills the active operator together with a broker, so that the standby has to elect as soon as it can. */
export async function loseOperator(plane: ControlPlane, cluster: PlayedCluster, id: number): Promise<TakenOver> {
  const broker = cluster.brokers[id]!;
  await (await plane.active()).end("SIGKILL");
  const diedAtMs = performance.now();
  const { receivedBytes } = cluster;
  await broker.die();
  const next = await plane.active();
  const { cpuSeconds } = next;
  const heldAtMs = performance.now();
  const toldAtMs = await cluster.whenReplaced(broker);
  const usedMs = (next.cpuSeconds - cpuSeconds) * 1000;
  const sentBytes = cluster.receivedBytes - receivedBytes;
  await cluster.bringBack(broker);
  await plane.startOperator();
  return { leaseMs: heldAtMs - diedAtMs, electionMs: toldAtMs - heldAtMs, sentBytes, usedMs };
}

/**
 * Deletes the root of the metadata, and says to recover it.
 * @returns milliseconds from then until every partition has a leader again.
 */
export async function loseMetadata(plane: ControlPlane, cluster: PlayedCluster): Promise<number> {
  const { namespace, name } = cluster.shape;
  const at = `/apis/tidemark.dev/v1alpha1/namespaces/${namespace}`;
  const epoch = (): number => cluster.image.version?.controllerEpoch ?? 0;
  const [lostEpoch, count] = [epoch(), cluster.partitions().length];
  await plane.server.call({ method: "DELETE", path: `${at}/metadatashards/${rootName(name)}` });
  await until("the controller has noticed", () => !cluster.brokers.some(({ isRegistered }) => isRegistered));
  const body = { metadata: { annotations: { [RECOVER_ANNOTATION]: String(lostEpoch) } } };
  const contentType = "application/merge-patch+json";
  await plane.server.call({ method: "PATCH", path: `${at}/clusters/${name}`, contentType, body });
  const saidAtMs = performance.now();
  const isLed = (): boolean =>
    epoch() > lostEpoch && cluster.partitions().filter(({ leader }) => leader >= 0).length === count;
  await until("every partition has a leader again", isLed, { stepMs: 500, limitMs: 240_000 });
  // A recovery fences every broker until it has registered again.
  cluster.wronglyLost.clear();
  return performance.now() - saidAtMs;
}

/** Makes `count` changes of an ISR, each in a commit of its own: a follower leaves, and comes back. */
export async function changeIsrs(cluster: PlayedCluster, count: number): Promise<void> {
  const rows = cluster.partitions();
  let made = 0;
  while (made < count) {
    const { topicId, partition } = rows[Math.floor((made / count) * rows.length)]!;
    const current = (): PartitionRow => cluster.image.partition(topicId, partition)!;
    const row = current();
    const follower = row.isr.find((id) => id !== row.leader);
    const others = row.isr.filter((id) => id !== follower);
    cluster.leaders.propose(row, others);
    // The controller rejects the proposal if leadership returns to the preferred leader first. It is then repeated.
    const hasMoved = (): boolean => current().leaderEpoch !== row.leaderEpoch;
    const isBack = (): boolean => current().partitionEpoch >= row.partitionEpoch + 2;
    await until("a follower has left an ISR and is back", () => hasMoved() || isBack(), { stepMs: 5 });
    if (!hasMoved()) made += 2;
  }
}

/** A rolling restart: each broker shuts down gracefully, restarts, rejoins its ISRs and leads again. */
export async function restartBrokers(cluster: PlayedCluster, count: number): Promise<void> {
  for (let made = 0; made < count; made++) {
    const broker = cluster.brokers[made % cluster.brokers.length]!;
    await broker.stop();
    await cluster.whenReplaced(broker);
    await cluster.bringBack(broker);
    await until(`broker ${broker.id} leads again`, async () => {
      await broker.admin({ kind: "electLeaders", election: "preferred", partitions: null });
      return cluster.partitions().every(({ leader, replicas }) => leader === replicas[0]);
    });
  }
}
