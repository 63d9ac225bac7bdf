import { shellCommand } from "#base/shell-command.ts";
import { type ConfigSource, configSources } from "#contract/config-description.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import { FLUSH_INTERVAL_KEY } from "#contract/sync-default.ts";
import { isStoredSettings } from "../local/stored-settings.ts";
import { topicNames } from "./broker-checks.ts";
import type { TopicFacts } from "./broker-facts.ts";
import { type Finding, type Findings, failed, known, Unknown } from "./check.ts";
import { type ClientEffect, type Fix, fixOf, LOCAL_RESTART } from "./fix.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";
import { patchCluster, topicConfigOn } from "./kubernetes-steps.ts";
import type { LocalFacts } from "./local-facts.ts";
import { zonesOf } from "./placement-checks.ts";
import { type SetTopicConfig, setLocalTopicConfig } from "./topic-steps.ts";

/* The check for topics that acknowledge records before they are synced. */

type Risk = Pick<Finding, "severity" | "consequence">;

interface Cause {
  readonly text: string;
  readonly fix: (topics: readonly TopicFacts[]) => Fix;
}

interface Platform {
  readonly setTopicConfig: SetTopicConfig;
  readonly staticCause: Cause;
  readonly clusterWideCause: Cause;
  readonly riskOf: (topic: TopicFacts) => Risk;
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

const SLOWER_WRITES: ClientEffect = {
  kind: "latency",
  text: "Writes wait for the disks, so latency rises and throughput can fall (docs/how-to/sizing.md#cost-of-syncing).",
};
const RESTART: ClientEffect = { ...LOCAL_RESTART, text: `${LOCAL_RESTART.text} ${SLOWER_WRITES.text}` };
const SETS_KEY = `the Cluster sets ${FLUSH_INTERVAL_KEY} above 1`;

const ownSetting = (setTopicConfig: SetTopicConfig): Cause => ({
  text: `the topic sets ${FLUSH_MESSAGES_KEY} above 1`,
  fix: (topics) =>
    fixOf(
      SLOWER_WRITES,
      setTopicConfig(`Set ${FLUSH_MESSAGES_KEY}=1.`, topics, { key: FLUSH_MESSAGES_KEY, value: "1" }),
    ),
});
const ONE_BROKER: Cause = {
  text: `a broker's own ${FLUSH_INTERVAL_KEY} is above 1`,
  fix: () => fixOf(SLOWER_WRITES, `For each broker, run \`tidemark configs unset --broker ID ${FLUSH_INTERVAL_KEY}\`.`),
};
const CLUSTER_WIDE: Cause = {
  text: `the cluster-wide ${FLUSH_INTERVAL_KEY} is above 1`,
  fix: () =>
    fixOf(SLOWER_WRITES, {
      text: "Unset the key.",
      commands: [shellCommand(["configs", "unset", "--broker", "all", FLUSH_INTERVAL_KEY])],
    }),
};
const IN_FILE: Cause = {
  text: SETS_KEY,
  fix: () =>
    fixOf(RESTART, `Remove ${FLUSH_INTERVAL_KEY} from the Cluster's spec.config. Then restart with that file in -f.`),
};
const IN_VARIABLE: Cause = {
  text: "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES is above 1",
  fix: () => fixOf(RESTART, "Restart the container without that variable, and with the same data volume."),
};
const TEMPORARY: Cause = {
  text: "the cluster is temporary",
  fix: () =>
    fixOf(
      { kind: "disconnect", text: "They must connect to the new cluster, which has none of these records." },
      "Start a lasting cluster with `tidemark up`.",
    ),
};
/** The brokers report the same for a cluster of 0.7.0, and for one with a single such broker. */
const OLD_BROKER: Cause = {
  text: "a broker runs 0.7.0, or did before it stopped",
  fix: () =>
    fixOf(SLOWER_WRITES, {
      text: "Turn syncing on. It is the default once every such broker is upgraded or removed.",
      commands: [shellCommand(["configs", "set", "--broker", "all", `${FLUSH_INTERVAL_KEY}=1`])],
    }),
};

function causeOf(source: ConfigSource, { setTopicConfig, staticCause, clusterWideCause }: Platform): Cause {
  if (source === configSources.topic) return ownSetting(setTopicConfig);
  if (source === configSources.dynamicBroker) return ONE_BROKER;
  if (source === configSources.staticBroker) return staticCause;
  return source === configSources.default ? OLD_BROKER : clusterWideCause;
}

/** One finding for each cause and risk. A topic with several causes is in the finding of each. */
function* syncing(topics: readonly TopicFacts[], platform: Platform): Findings {
  const sources = new Set(topics.flatMap(({ unsyncedBy }) => unsyncedBy));
  for (const source of [...sources].sort((a, b) => a - b)) {
    const { text, fix } = causeOf(source, platform);
    const affected = topics.filter(({ unsyncedBy }) => unsyncedBy.includes(source));
    for (const [{ severity, consequence }, some] of Map.groupBy(affected, platform.riskOf)) {
      const message = `Records are acknowledged before they are synced in ${topicNames(some)}: ${text}.`;
      yield { ...failed(message, consequence, fix(some)), severity };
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
  return yield* syncing(known(facts.topics), {
    setTopicConfig: setLocalTopicConfig,
    staticCause: staticCauseOf(facts),
    clusterWideCause: CLUSTER_WIDE,
    riskOf: () => ONE_MACHINE,
  });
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
  const removal = `Remove ${FLUSH_INTERVAL_KEY} from the Cluster's spec.config.`;
  const inSpec: Cause = {
    text: SETS_KEY,
    fix: () => fixOf(SLOWER_WRITES, patchCluster(facts, removal, { config: { [FLUSH_INTERVAL_KEY]: null } })),
  };
  // The operator applies this key of spec.config as the cluster-wide setting, and reverts `tidemark configs unset`.
  const clusterWideCause = FLUSH_INTERVAL_KEY in (facts.cluster.spec.config ?? {}) ? inSpec : CLUSTER_WIDE;
  const platform = { setTopicConfig: topicConfigOn(facts), staticCause: inSpec, clusterWideCause, riskOf };
  const message = yield* syncing(known(facts.topics), platform);
  // The topics are named in any case, but a warning may have been a failure.
  return known(unknowns[0] ?? message);
}
