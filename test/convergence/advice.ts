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
    const isAdvised = world.state("Degraded").includes(`replace-broker="${broker}@`);
    if (isAdvised && abandonVolume(world, broker)) administrator.replaceVolume(broker);
  }
  for (const { name } of unusedClaimsOf(state)) {
    if (status.includes(`${name} belongs to no broker`)) nodes.deleteClaim(ordinalOf(name)!);
  }
  if (isSpreadDisturbed(state)) keepSpread(state, status);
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
