import { parseJson } from "#base/shape.ts";
import { canonicalBrokerConfig, validateClusterConfig, validateStaticConfig } from "#contract/config-validation.ts";
import { effectiveBrokerConfig, NO_BROKER_CONFIG } from "#contract/config-values.ts";
import type { ConfigChange } from "#contract/admin-calls.ts";
import { withoutIgnoredKeys } from "#contract/ignored-keys.ts";
import type { ClusterOverview } from "../../ports/cluster-overview.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import { configTexts } from "../../resources/kafka-config.ts";
import { dynamicConfig, startConfig } from "../../specs/broker-json.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { ACCEPTED_CONFIG_ANNOTATION, DYNAMIC_CONFIG_ANNOTATION } from "../../specs/naming.ts";

type Config = Readonly<Record<string, string>>;

/** What is set for all brokers while they run. */
const sharedConfig = (status: ClusterOverview | null): Config =>
  status?.brokerConfigs.find(({ broker }) => broker === "")?.config ?? {};

/** Brokers without a certificate cannot register. */
export const isPlaintextRefused = (status: ClusterOverview | null): boolean =>
  effectiveBrokerConfig({ ...NO_BROKER_CONFIG, cluster: sharedConfig(status) }).isPlaintextRefused;

export interface AcceptedConfig {
  readonly config: Config;
  /** One line for each key that is wrong. */
  readonly problems: readonly string[];
}

const annotation = (configMap: KubernetesObject | null, name: string): string =>
  configMap?.metadata.annotations?.[name] ?? "";

/** What an annotation of the ConfigMap holds as JSON; null when it is not there, or was edited by hand into no JSON. */
export function noted(configMap: KubernetesObject | null, name: string): unknown {
  const text = annotation(configMap, name);
  return text === "" ? null : (parseJson(text) ?? null);
}

function acceptedBefore(configMap: KubernetesObject | null): Config {
  const before = noted(configMap, ACCEPTED_CONFIG_ANNOTATION);
  return typeof before === "object" && before !== null ? (before as Config) : {};
}

/** Brokers start with a subset of the keys, which must be valid without the others too. */
const problemOf = (config: Config): string | null =>
  validateClusterConfig(config) ?? validateStaticConfig(startConfig(config));

/**
 * The part of a Cluster's config that is applied. A key whose change would make the configuration invalid, alone or
 * together with other keys, keeps its last accepted value.
 */
export function acceptConfig(cluster: ClusterResource, configMap: KubernetesObject | null): AcceptedConfig {
  const before = changedTowards({}, acceptedBefore(configMap)).config;
  return changedTowards(before, withoutIgnoredKeys(configTexts(cluster.spec.config)));
}

/** Changes a valid configuration key by key, as far as it stays valid. One change may make another possible. */
function changedTowards(valid: Config, desired: Config): AcceptedConfig {
  if (problemOf(desired) === null) return { config: desired, problems: [] };
  let config = valid;
  const problems = new Set<string>();
  for (const key of new Set([...Object.keys(desired), ...Object.keys(valid)])) {
    const value = desired[key];
    if (config[key] === value) continue;
    const { [key]: _, ...others } = config;
    const changed = value === undefined ? others : { ...others, [key]: value };
    const problem = problemOf(changed);
    if (problem === null) config = changed;
    else problems.add(problem);
  }
  return config === valid ? { config, problems: [...problems] } : changedTowards(config, desired);
}

/** What is to change on running brokers, and which of their keys this Cluster has set by then. */
export function planDynamicConfig(
  config: Config,
  at: { configMap: KubernetesObject | null; status: ClusterOverview | null },
): { changes: readonly ConfigChange[]; ownedKeys: readonly string[] } {
  const wanted = canonicalBrokerConfig(dynamicConfig(config));
  const owned = annotation(at.configMap, DYNAMIC_CONFIG_ANNOTATION)
    .split(",")
    .filter((key) => key !== "");
  if (at.status === null) return { changes: [], ownedKeys: [...new Set([...owned, ...Object.keys(wanted)])] };
  const present = sharedConfig(at.status);
  const stale = owned.filter((key) => !Object.hasOwn(wanted, key) && Object.hasOwn(present, key));
  const changes = [
    ...Object.entries(wanted)
      .filter(([key, value]) => present[key] !== value)
      .map(([key, value]): ConfigChange => ({ key, operation: "set", value })),
    ...stale.map((key): ConfigChange => ({ key, operation: "delete", value: null })),
  ];
  return { changes, ownedKeys: [...new Set([...Object.keys(wanted), ...stale])] };
}
