import { withoutSecrets } from "../base/redaction.ts";
import type { ConfigKey } from "./config-key.ts";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "./config-keys.ts";
import { listElements, numbersOfAddresses, saturated } from "./config-text.ts";
import type { ConfigMap } from "./config-values.ts";
import { startedLimitProblem } from "./group-limits.ts";
import { FIELDS_OF_HTTP_KEYS } from "./keys/http-keys.ts";
import { isTuningKey, withoutIgnoredKeys } from "./ignored-keys.ts";
import { unsupportedKeyProblem } from "./moved-keys.ts";
import { offsetResetOf } from "./offset-reset.ts";

/** Null, or one line that says which setting of a topic is wrong and why. */
export const validateTopicConfig = (config: ConfigMap): string | null =>
  firstProblem(config, (name, value) => {
    const key = topicConfigKeys.get(name);
    return key === undefined ? `unknown topic config ${name}` : problemOf(key, value);
  }) ?? lagProblem(config);

/** Null, or one line that says that the two compaction lags of a topic contradict each other. */
export function lagProblem(config: ConfigMap): string | null {
  const [least, most] = [config["min.compaction.lag.ms"], config["max.compaction.lag.ms"]];
  if (least === undefined || most === undefined || saturated(least) <= saturated(most)) return null;
  return `invalid value "${least}" for min.compaction.lag.ms: must be at most max.compaction.lag.ms, which is ${most}`;
}

const unknownBrokerKey = (name: string): string => unsupportedKeyProblem(name) ?? `unknown broker config ${name}`;

/** Null, or one line that says which setting is wrong, for the static configuration that brokers are started with. */
export const validateStaticConfig = (config: ConfigMap): string | null =>
  firstProblem(config, (name, value) => {
    const key = brokerConfigKeys.get(name);
    return key === undefined ? unknownBrokerKey(name) : problemOf(key, value);
  }) ?? startedLimitProblem(config);

/** Like `validateStaticConfig`, for a Cluster's `spec.config`, which may also have keys without effect. */
export const validateClusterConfig = (config: ConfigMap): string | null =>
  firstProblem(config, (name) =>
    Object.hasOwn(FIELDS_OF_HTTP_KEYS, name) ? `${name} cannot be set here; use ${FIELDS_OF_HTTP_KEYS[name]}` : null,
  ) ?? validateStaticConfig(withoutIgnoredKeys(config));

/** Whether `validateClusterConfig` accepts or explains a key that brokers lack, so that it is not a typo. */
export const isKafkaOnlyKey = (name: string): boolean => isTuningKey(name) || unsupportedKeyProblem(name) !== null;

/** Null, or one line that says which setting of a group is wrong by itself. The brokers limit some of them further. */
export const validateGroupConfig = (config: ConfigMap): string | null =>
  firstProblem(config, (name, value) => {
    const key = groupConfigKeys.get(name);
    return key === undefined ? `unknown group config ${name}` : problemOf(key, value);
  });

/** The same for the dynamic configuration of running brokers: of all of them (`broker` is "") or of one. */
export const validateDynamicBrokerConfig = (config: ConfigMap, broker: string): string | null =>
  firstProblem(config, (name, value) => {
    const key = brokerConfigKeys.get(name);
    if (key === undefined) return `unknown broker config ${name}`;
    if (key.update === "readOnly") return `${name} cannot be changed dynamically; set it in the cluster's config`;
    if (key.update === "clusterWide" && broker !== "") {
      return `${name} can be set only cluster-wide (broker name "")`;
    }
    return problemOf(key, value);
  });

function firstProblem(config: ConfigMap, check: (name: string, value: string) => string | null): string | null {
  for (const name of Object.keys(config).sort()) {
    const problem = check(name, config[name]!);
    if (problem !== null) return problem;
  }
  return null;
}

const LONG_MIN = -(2n ** 63n);
const LONG_MAX = 2n ** 63n - 1n;

/** Kafka's limit. */
const VALUE_LENGTH_MAX = 32_767;

function problemOf(key: ConfigKey, value: string): string | null {
  if (value.length > VALUE_LENGTH_MAX) return `the value of ${key.name} is longer than ${VALUE_LENGTH_MAX} characters`;
  const invalid = (why: string): string =>
    `invalid value ${JSON.stringify(withoutSecrets(value))} for ${key.name}: ${why}`;
  const allowed = key.oneOf;
  switch (key.type) {
    case "boolean":
      return isBoolean(value) ? null : invalid("must be true or false");
    case "string":
      if (key.isOfAddresses === true && numbersOfAddresses(value) === null) {
        return invalid("must be ADDRESS:NUMBER,ADDRESS:NUMBER,…");
      }
      if (key.isOffsetReset === true && offsetResetOf(value) === null) {
        return invalid("must be latest, earliest or by_duration:PnDTnHnMn.nS");
      }
      if (key.forbiddenPrefix !== undefined && value.trim().startsWith(key.forbiddenPrefix)) {
        return invalid(`must not start with ${key.forbiddenPrefix}`);
      }
      return allowed?.includes(value.trim()) === false ? invalid(`must be one of ${allowed.join(", ")}`) : null;
    case "list":
      return listProblem(key, value, invalid);
    case "int":
    case "long":
      return numberProblem(key, value, invalid);
    case "double":
      return doubleProblem(key, value, invalid);
  }
}

const isBoolean = (value: string): boolean => /^(true|false)$/i.test(value.trim());

function listProblem(key: ConfigKey, value: string, invalid: (why: string) => string): string | null {
  const elements = listElements(value);
  if (elements.length === 0 && value.trim() !== "") return invalid("must not consist only of commas");
  const allowed = key.oneOf;
  if (allowed !== undefined && !elements.every((element) => allowed.includes(element))) {
    return invalid(`each element must be one of ${allowed.join(", ")}`);
  }
  const isOfReplicas = elements.every((element) => /^\d+:\d+$/.test(element)) || elements.join() === "*";
  return key.isOfReplicas !== true || isOfReplicas ? null : invalid("must be * or PARTITION:BROKER,PARTITION:BROKER,…");
}

function numberProblem(key: ConfigKey, value: string, invalid: (why: string) => string): string | null {
  const digits = value.trim();
  if (!/^[+-]?\d{1,19}$/.test(digits)) return invalid("must be an integer");
  const number = BigInt(digits);
  const typeLeast = key.type === "int" ? -(2n ** 31n) : LONG_MIN;
  const typeMost = key.type === "int" ? 2n ** 31n - 1n : LONG_MAX;
  const least = key.least === undefined ? typeLeast : BigInt(key.least);
  const most = key.most === undefined ? typeMost : BigInt(key.most);
  if (number < least) return invalid(`must be at least ${least}`);
  if (number > most) return invalid(`must be at most ${most}`);
  return key.except !== undefined && number === BigInt(key.except) ? invalid(`must not be ${key.except}`) : null;
}

function doubleProblem(key: ConfigKey, value: string, invalid: (why: string) => string): string | null {
  const number = Number(canonical(key, value));
  if (!/\d/.test(value) || !Number.isFinite(number)) return invalid("must be a number");
  if (key.least !== undefined && number < key.least) return invalid(`must be at least ${key.least}`);
  return key.most !== undefined && number > key.most ? invalid(`must be at most ${key.most}`) : null;
}

/** The form in which a value is stored, which is the one that Kafka shows. An invalid value stays as it is. */
function canonical(key: ConfigKey, value: string): string {
  const text = value.trim();
  switch (key.type) {
    case "boolean":
      return text.toLowerCase();
    case "int":
    case "long":
      return /^[+-]?\d+$/.test(text) ? BigInt(text.replace(/^\+/, "")).toString() : text;
    case "double":
      // Java takes a number that ends in its type: 0.5d.
      return text.replace(/(?<=[\d.])[dDfF]$/, "");
    case "list":
      return listElements(value).join(",");
    case "string":
      return text;
  }
}

const canonicalIn =
  (keys: ReadonlyMap<string, ConfigKey>) =>
  (config: ConfigMap): Record<string, string> =>
    Object.fromEntries(
      Object.entries(config).map(([name, value]) => {
        const key = keys.get(name);
        return [name, key === undefined ? value : canonical(key, value)];
      }),
    );

/** Settings of a topic in the form in which they are stored, so that they can be compared with stored ones. */
export const canonicalTopicConfig = canonicalIn(topicConfigKeys);

/** The same for settings of groups. */
export const canonicalGroupConfig = canonicalIn(groupConfigKeys);

/** The same for settings of brokers. */
export const canonicalBrokerConfig = canonicalIn(brokerConfigKeys);
