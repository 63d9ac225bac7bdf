import { amount } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import { ordinalOf } from "../../operator/specs/naming.ts";
import type { Administrator } from "./administrator.ts";
import { abandonVolume, deleteClaimAndPod } from "./lost-disks.ts";
import { type State, unusedClaimsOf } from "./properties.ts";
import {
  displacedBrokersOf,
  fullZonesOf,
  hasOutgrownSpec,
  isSpreadDisturbed,
  shutOutNodesOf,
  statusOf,
} from "./status-checks.ts";

/** Keeps a node free in each zone, and follows the advice in the status if its cause is real. */
export function followAdvice(state: State, administrator: Administrator): void {
  const { world, setup, manifest } = state;
  const { nodes, brokers } = world;
  const status = statusOf(world);
  if (setup.hasAutoscaler !== true) for (const zone of fullZonesOf(world)) nodes.addIn(zone);
  nodes.cordon(nodes.schedulable.filter((node) => manifest.retired.includes(node)));
  if (status.includes("uncordon")) nodes.add(shutOutNodesOf(world));
  if (status.includes("spec.storage.size") && hasOutgrownSpec(state)) {
    const dataBytes = brokers.rows.length * brokers.partitionBytes;
    administrator.edit({ storage: { size: `${Math.ceil(dataBytes / 0.75 / amount("1Gi"))}Gi` } });
  }
  for (const broker of displacedBrokersOf(state)) {
    if (status.includes(`also delete PVC data-shop-broker-${broker} `) && abandonVolume(world, broker)) {
      deleteClaimAndPod(world, broker);
    }
  }
  endDisplacement(state);
  for (const { name } of unusedClaimsOf(state)) {
    if (status.includes(`${name} belongs to no broker`)) nodes.deleteClaim(ordinalOf(name)!);
  }
  if (isSpreadDisturbed(state)) keepSpread(state, status);
}

/** Takes the step that Stalled names for a displaced broker. */
function endDisplacement(state: State): void {
  const { world } = state;
  const stalled = world.state("Stalled");
  const broker = Number(/Broker (\d+) is displaced/.exec(stalled)?.[1]);
  if (!displacedBrokersOf(state).includes(broker)) return;
  if (stalled.includes(`delete PVC data-shop-broker-${broker} and its pod`) && abandonVolume(world, broker)) {
    deleteClaimAndPod(world, broker);
  }
  const closedNode = /uncordon node (\w+)/.exec(stalled)?.[1];
  if (closedNode !== undefined) world.nodes.add([closedNode]);
  const neighbor = /Delete pod shop-broker-(\d+)/.exec(stalled)?.[1];
  if (neighbor === undefined) return;
  world.nodes.deletePod(Number(neighbor));
  // The pending pod is in the scheduler's queue before the StatefulSet controller recreates the deleted pod.
  world.nodes.run();
}

/** Cordons the nodes that would lower the spread, except while a broker needs one for its local volume. */
function keepSpread({ world, manifest }: State, status: string): void {
  const { nodes } = world;
  const attractive = /Until the volumes are replaced, cordon ([\w, ]+)\./.exec(status)?.[1]?.split(", ") ?? [];
  const [, broker, node] = /Broker (\d+) has restarted on node (\w+), which lowers the spread/.exec(status) ?? [];
  const isAstray = nodes.pods.some((pod) => pod.broker === Number(broker) && pod.node === node);
  if (isAstray && abandonVolume(world, Number(broker))) {
    attractive.push(node!);
    deleteClaimAndPod(world, Number(broker));
  }
  nodes.cordon(nodes.schedulable.filter((name) => attractive.includes(name)));
  nodes.add(shutOutNodesOf(world).filter((name) => !manifest.retired.includes(name)));
}
