import type { V1PersistentVolume } from "@kubernetes/client-node";
import { shellCommand } from "#base/shell-command.ts";
import { FULL_FACTOR } from "#contract/size-defaults.ts";
import { fieldsOf, type KubernetesObject } from "../../operator/ports/kubernetes.ts";
import { namesOf, ordinalOf } from "../../operator/specs/naming.ts";
import { acceptsBroker, isVolumeOn } from "../../operator/specs/node-matching.ts";
import { counted } from "../terminal/units.ts";
import type { TopicFacts } from "./broker-facts.ts";
import { ifKnown, known } from "./check.ts";
import { type ClientEffect, DATA_MOVEMENT, type Fix, fixOf, NO_EFFECT, ROLLING_RESTART, type Step } from "./fix.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";
import { awaited, changeStep, onCluster, patchCluster, permissionSteps } from "./kubernetes-steps.ts";

/* The fixes for the spread over nodes and zones. They have commands only for what the existing nodes allow. */

const ZONE_KEY = "topology.kubernetes.io/zone";
const THROTTLE_BYTES = 50_000_000;
const ROLL_AND_MOVEMENT: ClientEffect = {
  kind: "dataMovement",
  text: "A rolling restart, and replicas are copied between brokers: clients see leader changes, and retry.",
  rollsBrokers: true,
};

const usableNodes = ({ nodes, cluster }: KubernetesFacts): KubernetesObject[] | undefined =>
  ifKnown(nodes)?.filter((node) => acceptsBroker(node, cluster.spec));

/** Undefined if unknown. The brokers' volumes have one class, so the first stands for all. */
function hasLocalVolumes(facts: KubernetesFacts): boolean | undefined {
  const [object, nodes] = [ifKnown(facts.firstVolume), ifKnown(facts.nodes)];
  if (object === undefined || nodes === undefined) return undefined;
  const { metadata, spec } = facts.cluster;
  const pod = known(facts.brokerPods).find((one) => one.metadata?.name === namesOf(metadata.name).pod(0));
  const { storageClassName = "" } = fieldsOf<V1PersistentVolume>(object).spec ?? {};
  const isDeclaredLocal = spec.storage?.localStorageClasses?.includes(storageClassName) === true;
  return isVolumeOn({ object, isDeclaredLocal, usedOn: pod?.spec?.nodeName }, nodes);
}

/** @param layout  the highest replication factor, and the number of nodes that have brokers. */
export function spareNodeFix(facts: KubernetesFacts, { factor, nodes }: { factor: number; nodes: number }): Fix {
  const { replicas, brokersPerNode = 1, storage } = facts.cluster.spec;
  if (known(facts.brokerPods).filter((pod) => pod.spec?.nodeName !== undefined).length < replicas) {
    const text = "Some brokers have no node yet. Add nodes for them; the Events of their pods say what they need.";
    return fixOf(DATA_MOVEMENT, text);
  }
  const replacesVolumes = storage?.replaceLostVolumes === true;
  const needed = replacesVolumes ? factor : factor + 1;
  const wanted = replicas + (needed - nodes) * brokersPerNode;
  const scale = `spec.replicas to ${wanted}. Each new broker needs the CPU, memory and volume of an existing one.`;
  const usable = usableNodes(facts)?.length;
  if (usable !== undefined && usable >= needed) {
    const command = onCluster(facts, "scale", `--current-replicas=${replicas}`, `--replicas=${wanted}`);
    return fixOf(DATA_MOVEMENT, awaited(facts, changeStep(`Raise ${scale}`, command)));
  }
  const isLocal = replacesVolumes || nodes < factor ? false : hasLocalVolumes(facts);
  if (isLocal === true) {
    const text =
      "Set spec.storage.replaceLostVolumes: true. After a Node is deleted, the operator then deletes the PVCs of " +
      "its brokers, which need a new node.";
    const step = patchCluster(facts, text, { storage: { replaceLostVolumes: true } });
    return fixOf(NO_EFFECT, ...permissionSteps(facts, "lostVolumes"), step);
  }
  const add =
    usable === undefined
      ? `Make sure that ${needed} nodes accept brokers.`
      : `Add ${counted(needed - usable, "node")}: brokers can run on only ${usable}.`;
  const alternative =
    " With local volumes, you can instead set the chart value rbac.lostVolumes: true, and then " +
    "spec.storage.replaceLostVolumes: true.";
  return fixOf(DATA_MOVEMENT, `${add} Then raise ${scale}${isLocal === undefined ? alternative : ""}`);
}

/** Whether a partition has replicas in one zone, although one of the `count` zones has none. */
export const isCrowded = (
  { assignments }: TopicFacts,
  count: number,
  zonesOf: (brokers: readonly number[]) => ReadonlySet<unknown>,
): boolean => assignments.some((replicas) => zonesOf(replicas).size < Math.min(count, replicas.length));

export function reassignStep({ nowMs }: KubernetesFacts): Step {
  // `plan` rejects an existing file, and `start` would then run an earlier plan.
  const file = `plan-${Math.floor(nowMs / 1000)}.json`;
  return {
    text: "Move the replicas apart, at 50 MB/s per broker. The copies need disk space, and cross zones.",
    commands: [
      shellCommand(["reassign", "plan", "--file", file]),
      shellCommand(["reassign", "start", file, "--throttle", String(THROTTLE_BYTES)]),
      shellCommand(["reassign", "status", "--watch"]),
    ],
  };
}

/** By broker, according to the Nodes. Undefined if they cannot be read. */
function nodeZonesOf(facts: KubernetesFacts): Map<number | null, string | undefined> | undefined {
  const [nodes, pods] = [ifKnown(facts.nodes), ifKnown(facts.brokerPods)];
  if (nodes === undefined || pods === undefined) return undefined;
  const zones = new Map(nodes.map(({ metadata }) => [metadata.name, metadata.labels?.[ZONE_KEY]]));
  const placed = pods.filter(({ spec }) => spec?.nodeName !== undefined);
  if (placed.length === 0) return undefined;
  return new Map(placed.map((pod) => [ordinalOf(pod.metadata?.name ?? ""), zones.get(pod.spec!.nodeName!)]));
}

export function racksFix(facts: KubernetesFacts): Fix {
  const byBroker = nodeZonesOf(facts);
  const setting = `spec.rack.topologyKey: ${ZONE_KEY}`;
  const permission = permissionSteps(facts, "nodes");
  const permissionTexts = permission.map(({ text }) => text);
  if (byBroker === undefined) {
    const check = `Continue only if the brokers' nodes have the label ${ZONE_KEY}, with several values.`;
    const set = `Set ${setting}, and run doctor again: replicas may have to move.`;
    return fixOf(ROLL_AND_MOVEMENT, check, ...permissionTexts, set);
  }
  const zones = new Set(byBroker.values());
  if (zones.has(undefined)) {
    const label = "If they are in several zones, label them, and run doctor again.";
    return fixOf(NO_EFFECT, `Not all nodes of the brokers have the label ${ZONE_KEY}. ${label}`);
  }
  if (zones.size === 1) {
    const first = "All brokers are in one zone, so racks alone change nothing. Continue only to add zones.";
    return fixOf(ROLL_AND_MOVEMENT, first, ...permissionTexts, `Set ${setting}.`, moreZonesText(facts, ZONE_KEY));
  }
  const { brokersPerNode, topologySpreadConstraints } = facts.cluster.spec;
  const steps = [
    ...permission,
    awaited(facts, patchCluster(facts, `Set ${setting}.`, { rack: { topologyKey: ZONE_KEY } })),
  ];
  const zonesOf = (brokers: readonly number[]) => new Set(brokers.map((broker) => byBroker.get(broker)));
  const mustMove = ifKnown(facts.topics)?.some((topic) => isCrowded(topic, zones.size, zonesOf)) ?? true;
  // The rack is part of the pods' default spread constraints.
  const rolls = topologySpreadConstraints === undefined;
  if (!mustMove) return fixOf(rolls ? ROLLING_RESTART : NO_EFFECT, ...steps);
  // With brokersPerNode, the operator moves the replicas.
  const moves = brokersPerNode === undefined ? [reassignStep(facts)] : [];
  return fixOf(rolls ? ROLL_AND_MOVEMENT : DATA_MOVEMENT, ...steps, ...moves);
}

/** A spread constraint would not help: it leaves a pod pending whose volume is in another zone. */
export function moreZonesText(facts: KubernetesFacts, key: string): string {
  const zones = usableNodes(facts)?.flatMap(({ metadata }) => metadata.labels?.[key] ?? []);
  const hasZones = new Set(zones).size >= FULL_FACTOR;
  return (
    `A volume keeps its broker in its zone, so ${hasZones ? "" : `provide nodes in ${FULL_FACTOR} zones, and then `}` +
    "add brokers in the other zones with spec.replicas. Traffic between zones is often billed."
  );
}
