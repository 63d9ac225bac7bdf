import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { FULL_FACTOR } from "#contract/size-defaults.ts";
import { counted } from "../terminal/units.ts";
import { HEALING_DELAY_MS, healingIsOff, topicNames } from "./broker-checks.ts";
import { type Findings, failed, known, Unknown, warning } from "./check.ts";
import { type Advice, currentCondition, expectTrue, findingOf, followMessage, rejectStatus } from "./conditions.ts";
import { DATA_MOVEMENT, DEPENDS_ON_CAUSE, fixOf, NO_EFFECT, ROLLING_RESTART } from "./fix.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";
import { awaited, patchCluster, permissionSteps } from "./kubernetes-steps.ts";
import { isCrowded, moreZonesText, racksFix, reassignStep, spareNodeFix } from "./placement-fixes.ts";

/* The checks of how a Cluster's brokers and replicas are spread over nodes and zones. */

const RACK_AWARE_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
const SELECTOR_KEY = "replica.selector.class";
const NOT_HEALED = "After the loss of a node and its volumes, partitions stay under-replicated until you act.";

const LABEL_NODES = followMessage(
  { ...DEPENDS_ON_CAUSE, text: "Labelling nodes has no effect. A change of spec.rack causes a rolling restart." },
  "Then run doctor again: replicas may have to move.",
);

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

/** If the operator has the permissions, the message names another cause. */
const grant =
  (facts: KubernetesFacts, value: "nodes" | "lostVolumes"): Advice["fix"] =>
  (condition) => {
    const steps = permissionSteps(facts, value);
    return steps.length === 0 ? followMessage(NO_EFFECT)(condition) : fixOf(NO_EFFECT, ...steps);
  };

export function* spareBroker(facts: KubernetesFacts): Findings {
  const { spec, status } = facts.cluster;
  const factor = Math.max(FULL_FACTOR, Number(status?.["minimumReplicas"] ?? 0));
  const nodes = new Set(known(facts.brokerPods).flatMap((pod) => pod.spec?.nodeName ?? [])).size;
  const replacesVolumes = spec.storage?.replaceLostVolumes === true;
  const layout = `Brokers run on ${counted(nodes, "node")}`;
  if (nodes < (replacesVolumes ? factor : factor + 1)) {
    const fix = spareNodeFix(facts, { factor, nodes });
    yield failed(`${layout}, so ${factor} replicas have no spare node.`, NOT_HEALED, fix);
  }
  const healing = currentCondition(facts, "Healing");
  if (healing?.reason === "VolumesNotReadable") {
    yield findingOf(healing, { consequence: NOT_HEALED, fix: grant(facts, "lostVolumes") });
  }
  if (healing?.reason === "NotOptedIn" || known(facts.config).get(REASSIGN_AFTER_KEY) === "-1") {
    // The operator would revert `tidemark configs set` if spec.config has the key.
    const text = `Set ${REASSIGN_AFTER_KEY} in spec.config, to more than a node needs to reboot.`;
    yield healingIsOff(patchCluster(facts, text, { config: { [REASSIGN_AFTER_KEY]: HEALING_DELAY_MS } }));
  }
  return nodes > factor ? `${layout}, for at most ${factor} replicas.` : `${layout}, with replaceLostVolumes.`;
}

export function* zones(facts: KubernetesFacts): Findings {
  const consequence = "The loss of one zone can take partitions offline.";
  if (!racksAreZones(facts)) {
    yield warning("Replicas are placed without regard to zones.", consequence, racksFix(facts));
  }
  yield* rejectStatus(facts, "ReplicasSpread", {
    status: "False",
    consequence: "One failure can take down several replicas of a partition.",
    fix: followMessage(
      DATA_MOVEMENT,
      "Add a node first if none is free. Changing spec.brokersPerNode rolls the brokers.",
    ),
  });
  if (!racksAreZones(facts)) return "";
  const fix: Advice["fix"] = (condition) =>
    condition.reason === "NodesNotReadable" ? grant(facts, "nodes")(condition) : LABEL_NODES(condition);
  if ((yield* expectTrue(facts, "RacksKnown", { consequence, fix })).status === "False") return "";
  const count = zonesOf(facts)!.size;
  const crowded = known(facts.topics).filter((topic) => isCrowded(topic, count, (brokers) => zonesOf(facts, brokers)!));
  if (crowded.length > 0) {
    const message = `Replicas share a zone although another is available: ${topicNames(crowded)}.`;
    yield failed(message, consequence, fixOf(DATA_MOVEMENT, reassignStep(facts)));
  }
  if (count < FULL_FACTOR) {
    yield warning(
      `The live brokers are in ${counted(count, "zone")}.`,
      "The loss of one zone can block writes with acks=all.",
      fixOf(DATA_MOVEMENT, moreZonesText(facts, facts.cluster.spec.rack!.topologyKey)),
    );
  }
  return `Replicas are spread over ${count} zones.`;
}

export function* followerFetching(facts: KubernetesFacts): Findings {
  if ((zonesOf(facts)?.size ?? 0) < 2) return "Not needed: the brokers are not known to be in several zones.";
  if (known(facts.config).get(SELECTOR_KEY) !== RACK_AWARE_SELECTOR) {
    const text = `Set ${SELECTOR_KEY} in spec.config.`;
    const step = awaited(facts, patchCluster(facts, text, { config: { [SELECTOR_KEY]: RACK_AWARE_SELECTOR } }));
    yield warning(
      "Consumers fetch only from leaders.",
      "Traffic between zones can be most of the bill.",
      fixOf(
        ROLLING_RESTART,
        step,
        "Set client.rack in each consumer to its zone. Its records then arrive slightly later.",
      ),
    );
  }
  return "Consumers that set client.rack fetch from their own zone.";
}
