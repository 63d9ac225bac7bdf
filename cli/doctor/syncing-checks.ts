import { type ConfigSource, configSources } from "#contract/config-description.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import { FLUSH_INTERVAL_KEY } from "#contract/sync-default.ts";
import { isStoredSettings } from "../local/stored-settings.ts";
import { topicNames } from "./broker-checks.ts";
import type { TopicFacts } from "./broker-facts.ts";
import { type Finding, type Findings, known, Unknown } from "./check.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";
import type { LocalFacts } from "./local-facts.ts";
import { zonesOf } from "./placement-checks.ts";

/* The check for topics that acknowledge records before they are synced. */

type Risk = Pick<Finding, "severity" | "consequence">;

interface Cause {
  readonly text: string;
  readonly fix: string;
}

const LOSS = "can lose acknowledged records";
const ONE_MACHINE: Risk = {
  severity: "failed",
  consequence: `All replicas are on this machine, so a power loss ${LOSS}.`,
};
const ONE_ZONE: Risk = { severity: "failed", consequence: `The replicas are in one zone, where a power loss ${LOSS}.` };
const UNKNOWN_ZONES: Risk = {
  severity: "warning",
  consequence: `The replicas may be in one zone, where a power loss ${LOSS}.`,
};
const SEVERAL_ZONES: Risk = { severity: "warning", consequence: `A power loss on all in-sync replicas ${LOSS}.` };

const SYNC_ALL = `\`tidemark configs set --broker all ${FLUSH_INTERVAL_KEY}=1\``;

/** `tidemark up` does not reset a key that a Topic omits. */
const OWN_SETTING: Cause = {
  text: `the topic sets ${FLUSH_MESSAGES_KEY} above 1`,
  fix:
    `Remove ${FLUSH_MESSAGES_KEY} from the Topic's spec.config, if it is there, ` +
    `and run \`tidemark configs unset --topic NAME ${FLUSH_MESSAGES_KEY}\`.`,
};
const CLUSTER_WIDE: Cause = {
  text: `the cluster-wide ${FLUSH_INTERVAL_KEY} is above 1`,
  fix: `Run \`tidemark configs unset --broker all ${FLUSH_INTERVAL_KEY}\`.`,
};
const IN_SPEC: Cause = {
  text: `the Cluster sets ${FLUSH_INTERVAL_KEY} above 1`,
  fix: `Remove ${FLUSH_INTERVAL_KEY} from the Cluster's spec.config.`,
};
const IN_FILE: Cause = { ...IN_SPEC, fix: `${IN_SPEC.fix} Then restart with that file in -f.` };
const IN_VARIABLE: Cause = {
  text: "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES is above 1",
  fix: "Restart the container without that variable.",
};
const TEMPORARY: Cause = { text: "the cluster is temporary", fix: "Start a lasting cluster with `tidemark up`." };
/** The brokers report the same for a cluster of 0.7.0, and for one with a single such broker. */
const OLD_BROKER: Cause = {
  text: "a broker runs 0.7.0, or did before it stopped",
  fix: `Upgrade or remove every such broker. To sync before that, run ${SYNC_ALL}.`,
};

function causeOf(source: ConfigSource, staticCause: Cause): Cause {
  if (source === configSources.topic) return OWN_SETTING;
  if (source === configSources.staticBroker) return staticCause;
  return source === configSources.default ? OLD_BROKER : CLUSTER_WIDE;
}

/** One finding for each cause and risk. A topic with several causes is in the finding of each. */
function* syncing(
  topics: readonly TopicFacts[],
  { staticCause, riskOf }: { staticCause: Cause; riskOf: (topic: TopicFacts) => Risk },
): Findings {
  const sources = new Set(topics.flatMap(({ unsyncedBy }) => unsyncedBy));
  for (const source of [...sources].sort((a, b) => a - b)) {
    const { text, fix } = causeOf(source, staticCause);
    const affected = topics.filter(({ unsyncedBy }) => unsyncedBy.includes(source));
    for (const [{ severity, consequence }, some] of Map.groupBy(affected, riskOf)) {
      const message = `Records are acknowledged before they are synced in ${topicNames(some)}: ${text}.`;
      yield { severity, message, consequence, fix };
    }
  }
  return topics.length === 0 ? "There are no topics yet." : "Every topic is synced.";
}

function staticCauseOf({ identity }: LocalFacts): Cause {
  const settings = identity instanceof Unknown ? undefined : identity.settings;
  if (settings === undefined || !isStoredSettings(settings)) return IN_FILE;
  if (FLUSH_INTERVAL_KEY in settings.variables.config) return IN_VARIABLE;
  // `tidemark up` adds the setting by itself only to a temporary cluster.
  return FLUSH_INTERVAL_KEY in settings.cluster.config ? IN_FILE : TEMPORARY;
}

export function* localSyncing(facts: LocalFacts): Findings {
  return yield* syncing(known(facts.topics), { staticCause: staticCauseOf(facts), riskOf: () => ONE_MACHINE });
}

export function* kubernetesSyncing(facts: KubernetesFacts): Findings {
  const unknowns: Unknown[] = [];
  const riskOf = ({ assignments }: TopicFacts): Risk => {
    try {
      const counts = assignments.map((replicas) => zonesOf(facts, replicas)?.size);
      if (counts.includes(undefined)) return UNKNOWN_ZONES;
      return counts.includes(1) ? ONE_ZONE : SEVERAL_ZONES;
    } catch (error) {
      if (!(error instanceof Unknown)) throw error;
      unknowns.push(error);
      return UNKNOWN_ZONES;
    }
  };
  const message = yield* syncing(known(facts.topics), { staticCause: IN_SPEC, riskOf });
  // The topics are named in any case, but a warning may have been a failure.
  return known(unknowns[0] ?? message);
}
