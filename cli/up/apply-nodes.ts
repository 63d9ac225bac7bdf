import { brokerId } from "#base/ids.ts";
import type { BrokerRack } from "#contract/admin-calls.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { requestController, type ControllerAt, controllerStanding } from "../local/controller-client.ts";
import type { Applied } from "./local-topics.ts";

/**
 * Groups consecutive brokers into nodes, as the operator does, and has the controller keep the replicas of a partition
 * on different ones. Without a Cluster the groups stay as they are.
 * @throws TidemarkError REFUSED, PEER_UNREACHABLE
 */
export async function applyNodes(controller: ControllerAt, spec: ClusterSpec | undefined): Promise<Applied[]> {
  if (spec === undefined) return [];
  const { brokersPerNode } = spec;
  const brokers = (await controllerStanding(controller))?.brokers ?? [];
  const racks = brokers.flatMap(({ id, node: before }): BrokerRack[] => {
    const node = brokersPerNode === undefined ? undefined : `node-${Math.floor(id / brokersPerNode)}`;
    if (node === before) return [];
    return [node === undefined ? { broker: brokerId(id), rack: null } : { broker: brokerId(id), rack: node, node }];
  });
  if (racks.length > 0) await requestController(controller, { kind: "setRacks", racks });
  if (brokersPerNode === undefined) return [];
  const answer = await requestController(controller, { kind: "rebalance" });
  const moving = answer.kind === "rebalance" && answer.remaining > 0 ? `, moving ${answer.remaining} partitions` : "";
  return [{ what: "nodes", did: `${Math.ceil(brokers.length / brokersPerNode)} × ${brokersPerNode} brokers${moving}` }];
}
