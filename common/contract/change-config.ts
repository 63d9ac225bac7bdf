import type { ConfigKey } from "./config-key.ts";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "./config-keys.ts";
import { listElements } from "./config-text.ts";
import {
  canonicalBrokerConfig,
  canonicalGroupConfig,
  canonicalTopicConfig,
  lagProblem,
  validateDynamicBrokerConfig,
  validateGroupConfig,
  validateTopicConfig,
} from "./config-validation.ts";
import type { BrokerConfigLayers, ConfigMap } from "./config-values.ts";
import type { ConfigChange, ConfigResource } from "./admin-calls.ts";
import { groupLimitProblem } from "./group-limits.ts";
import { fixedConfigOf } from "./internal-topics.ts";

/** The new configuration, or one line that says what is wrong with the changes. */
export type ConfigOutcome =
  { readonly kind: "changed"; readonly config: ConfigMap } | { readonly kind: "refused"; readonly reason: string };

const keysOf: Readonly<Record<ConfigResource["kind"], ReadonlyMap<string, ConfigKey>>> = {
  topic: topicConfigKeys,
  broker: brokerConfigKeys,
  group: groupConfigKeys,
};

/**
 * Applies incremental changes (KIP-339) to the configuration of a topic or of brokers, and validates the changed keys.
 * Only lists have append and subtract, which begin with the key's default when it is not set. Unknown keys may be
 * deleted, like in Kafka: tools that copy settings delete every key that the original does not set.
 */
export function changeConfig(
  current: ConfigMap,
  changes: readonly ConfigChange[],
  resource: { readonly kind: "topic" | "broker"; readonly name: string; readonly isUserTopic?: boolean },
): ConfigOutcome {
  const isTopic = resource.kind === "topic";
  const applied = withChanges(current, changes, resource.kind);
  if (typeof applied === "string") return refused(applied);
  const { next, changed } = applied;
  const problem = isTopic
    ? (validateTopicConfig(changed) ?? lagProblem(next))
    : validateDynamicBrokerConfig(changed, resource.name);
  if (problem !== null) return refused(problem);
  Object.assign(next, isTopic ? canonicalTopicConfig(changed) : canonicalBrokerConfig(changed));
  if (!isTopic || resource.isUserTopic === true) return { kind: "changed", config: next };
  const fixed = fixedConfigOf(resource.name);
  const other = Object.keys(fixed).find((name) => changed[name] !== undefined && next[name] !== fixed[name]);
  if (other !== undefined) {
    return refused(
      `${other} of ${resource.name} must remain ${fixed[other]}: the coordinators delete outdated records themselves`,
    );
  }
  return { kind: "changed", config: { ...next, ...fixed } };
}

/** The same for a group, whose settings keep to the limits of the brokers. */
export function changeGroupConfig(
  current: ConfigMap,
  changes: readonly ConfigChange[],
  layers: BrokerConfigLayers,
): ConfigOutcome {
  const applied = withChanges(current, changes, "group");
  if (typeof applied === "string") return refused(applied);
  const { next, changed } = applied;
  const problem = validateGroupConfig(changed) ?? groupLimitProblem({ changed, all: next }, layers);
  if (problem !== null) return refused(problem);
  return { kind: "changed", config: Object.assign(next, canonicalGroupConfig(changed)) };
}

const refused = (reason: string): ConfigOutcome => ({ kind: "refused", reason });

interface Changed {
  readonly next: Record<string, string>;
  /** The keys that have a value by one of the changes. */
  readonly changed: ConfigMap;
}

function withChanges(
  current: ConfigMap,
  changes: readonly ConfigChange[],
  kind: ConfigResource["kind"],
): Changed | string {
  const next: Record<string, string> = { ...current };
  const seen = new Set<string>();
  for (const change of changes) {
    if (seen.has(change.key)) return `config ${change.key} is specified twice`;
    seen.add(change.key);
    if (change.operation === "delete") {
      delete next[change.key];
      continue;
    }
    const key = keysOf[kind].get(change.key);
    if (key === undefined) return `unknown ${kind} config ${change.key}`;
    const problem = changeOne(next, key, change);
    if (problem !== null) return problem;
  }
  return { next, changed: Object.fromEntries(Object.entries(next).filter(([name]) => seen.has(name))) };
}

function changeOne(config: Record<string, string>, key: ConfigKey, change: ConfigChange): string | null {
  if (change.value === null) return `no value given for ${key.name}`;
  if (change.operation === "set") {
    config[key.name] = change.value;
    return null;
  }
  if (key.type !== "list") return `${key.name} is not a list: it supports only SET and DELETE`;
  const before = listElements(config[key.name] ?? key.defaultValue ?? "");
  const given = listElements(change.value);
  const after =
    change.operation === "append"
      ? [...before, ...given.filter((element) => !before.includes(element))]
      : before.filter((element) => !given.includes(element));
  config[key.name] = after.join(",");
  return null;
}
