import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { FULL_FACTOR } from "#contract/size-defaults.ts";
import { counted } from "../terminal/units.ts";
import { HEALING_SETTING, healingIsOff, topicNames } from "./broker-checks.ts";
import { type Findings, failed, known, Unknown, warning } from "./check.ts";
import { currentCondition, expectTrue, findingOf, rejectStatus } from "./conditions.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";

/* The checks of how a Cluster's brokers and replicas are spread over nodes and zones. */

const RACK_AWARE_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
const NOT_HEALED = "After the loss of a node and its volumes, partitions stay under-replicated until you act.";

/** Otherwise a rack is at most a node, and all nodes can be in one zone. */
const racksAreZones = ({ cluster: { spec } }: KubernetesFacts): boolean =>
  spec.rack !== undefined && spec.rack.topologyKey !== "kubernetes.io/hostname";

/** Null if the racks are not zones. */
export function zonesOf(facts: KubernetesFacts, brokers?: readonly number[]): Set<string> | null {
  if (!racksAreZones(facts)) return null;
  const byBroker = known(facts.racks);
  const down = brokers?.find((broker) => !byBroker.has(broker));
  if (down !== undefined) throw new Unknown(`the zone of broker ${down} is unknown while it is down`);
  const zoneOf = (broker: number): string => known(byBroker.get(broker) ?? new Unknown(`broker ${broker} has no rack`));
  return new Set((brokers ?? [...byBroker.keys()]).map(zoneOf));
}

export function* spareBroker(facts: KubernetesFacts): Findings {
  const { spec, status } = facts.cluster;
  const factor = Math.max(FULL_FACTOR, Number(status?.["minimumReplicas"] ?? 0));
  const nodes = new Set(known(facts.brokerPods).flatMap((pod) => pod.spec?.nodeName ?? [])).size;
  const replacesVolumes = spec.storage?.replaceLostVolumes === true;
  const layout = `Brokers run on ${counted(nodes, "node")}`;
  if (nodes < (replacesVolumes ? factor : factor + 1)) {
    const brokers = (factor + 1) * (spec.brokersPerNode ?? 1);
    const alternative = `${factor} nodes with local volumes and spec.storage.replaceLostVolumes: true`;
    yield failed(
      `${layout}, so ${factor} replicas have no spare node.`,
      NOT_HEALED,
      `Run at least ${brokers} brokers (spec.replicas) on ${factor + 1} nodes, or use ${alternative}.`,
    );
  }
  const healing = currentCondition(facts, "Healing");
  if (healing?.reason === "VolumesNotReadable") yield findingOf(healing, NOT_HEALED);
  if (healing?.reason === "NotOptedIn" || known(facts.config).get(REASSIGN_AFTER_KEY) === "-1") {
    yield healingIsOff(`Set ${HEALING_SETTING} in spec.config, or with \`tidemark configs set --broker all\`.`);
  }
  return nodes > factor ? `${layout}, for at most ${factor} replicas.` : `${layout}, with replaceLostVolumes.`;
}

export function* zones(facts: KubernetesFacts): Findings {
  const consequence = "The loss of one zone can take partitions offline.";
  if (!racksAreZones(facts)) {
    const fix = "Set spec.rack.topologyKey: topology.kubernetes.io/zone, unless all nodes are in one zone.";
    yield warning("Replicas are placed without regard to zones.", consequence, fix);
  }
  const sharedFailure = "One failure can take down several replicas of a partition.";
  yield* rejectStatus(facts, "ReplicasSpread", { status: "False", consequence: sharedFailure });
  if (!racksAreZones(facts)) return "";
  if ((yield* expectTrue(facts, "RacksKnown", { consequence })).status === "False") return "";
  const count = zonesOf(facts)!.size;
  const crowded = known(facts.topics).filter(({ assignments }) =>
    assignments.some((replicas) => zonesOf(facts, replicas)!.size < Math.min(count, replicas.length)),
  );
  if (crowded.length > 0) {
    yield failed(
      `Replicas share a zone although another is available: ${topicNames(crowded)}.`,
      consequence,
      "Set spec.balancing.enabled: true, or move the replicas with `tidemark reassign plan`.",
    );
  }
  if (count < FULL_FACTOR) {
    yield warning(
      `The live brokers are in ${counted(count, "zone")}.`,
      "The loss of one zone can block writes with acks=all.",
      `Spread the brokers over ${FULL_FACTOR} zones with spec.topologySpreadConstraints.`,
    );
  }
  return `Replicas are spread over ${count} zones.`;
}

export function* followerFetching(facts: KubernetesFacts): Findings {
  if ((zonesOf(facts)?.size ?? 0) < 2) return "Not needed: the brokers are not known to be in several zones.";
  if (known(facts.config).get("replica.selector.class") !== RACK_AWARE_SELECTOR) {
    yield warning(
      "Consumers fetch only from leaders.",
      "Traffic between zones can be most of the bill.",
      `Set replica.selector.class: ${RACK_AWARE_SELECTOR} in spec.config, and client.rack in consumers.`,
    );
  }
  return "Consumers that set client.rack fetch from their own zone.";
}
