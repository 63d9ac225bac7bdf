import { assert } from "../base/assert.ts";
import { saturated } from "./config-text.ts";
import { groupConfigKeys } from "./config-keys.ts";
import { type BrokerConfigLayers, brokerValue, type ConfigMap, NO_BROKER_CONFIG } from "./config-values.ts";
import { limitKeyOf } from "./keys/group-keys.ts";

/** Keys of groups that the brokers limit, with the broker's key that speaks for groups without a value. */
const limited = [...groupConfigKeys.values()].flatMap(({ name, synonyms: [ofBroker] }) =>
  ofBroker === undefined ? [] : [{ name, ofBroker: ofBroker.key }],
);

const intervals = ["consumer", "share"].map((kind) => ({
  session: `${kind}.session.timeout.ms`,
  heartbeat: `${kind}.heartbeat.interval.ms`,
}));

/**
 * The value in force for a group's key: its own, or else the broker's. The broker's limits may have changed since
 * either was set: what lies outside counts as the limit.
 */
export function groupValue(name: string, group: ConfigMap, layers: BrokerConfigLayers): string {
  const key = groupConfigKeys.get(name);
  assert(key !== undefined, `group key ${name} exists`);
  const ofBroker = key.synonyms[0]?.key;
  if (ofBroker === undefined) return group[name] ?? key.defaultValue!;
  const value = saturated(group[name] ?? brokerValue(ofBroker, layers));
  return String(Math.max(limitOf(name, "min", layers), Math.min(limitOf(name, "max", layers), value)));
}

const limitOf = (name: string, limit: "min" | "max", layers: BrokerConfigLayers): number =>
  saturated(brokerValue(limitKeyOf(name, limit), layers));

/** Null, or one line that says which of a group's changed settings goes beyond what the brokers allow. */
export function groupLimitProblem(
  { changed, all }: { readonly changed: ConfigMap; readonly all: ConfigMap },
  layers: BrokerConfigLayers,
): string | null {
  for (const { name } of limited) {
    const problem = changed[name] === undefined ? null : rangeProblem(name, { name, value: changed[name] }, layers);
    if (problem !== null) return problem;
  }
  const isTouched = intervals.some(({ session, heartbeat }) => session in changed || heartbeat in changed);
  return isTouched ? heartbeatProblem((name) => ({ name, value: groupValue(name, all, layers) })) : null;
}

/** The same for the settings that brokers are started with: those for all groups keep to the limits for single ones. */
export function startedLimitProblem(config: ConfigMap): string | null {
  // The operator validates at every reconcile, and the defaults are within their limits.
  if (!Object.keys(config).some((key) => key.startsWith("group."))) return null;
  const layers = { ...NO_BROKER_CONFIG, static: config };
  for (const { name, ofBroker } of limited) {
    const [least, most] = [limitKeyOf(name, "min"), limitKeyOf(name, "max")];
    if (limitOf(name, "min", layers) > limitOf(name, "max", layers)) {
      return invalid({ name: least, value: brokerValue(least, layers) }, `must be at most ${most}`);
    }
    const problem = rangeProblem(name, { name: ofBroker, value: brokerValue(ofBroker, layers) }, layers);
    if (problem !== null) return problem;
  }
  return heartbeatProblem((name) => {
    const { ofBroker } = limited.find((one) => one.name === name)!;
    return { name: ofBroker, value: brokerValue(ofBroker, layers) };
  });
}

interface Setting {
  readonly name: string;
  readonly value: string;
}

function rangeProblem(name: string, setting: Setting, layers: BrokerConfigLayers): string | null {
  const value = saturated(setting.value);
  const [least, most] = [limitOf(name, "min", layers), limitOf(name, "max", layers)];
  if (value < least) return invalid(setting, `must be at least ${limitKeyOf(name, "min")}, which is ${least}`);
  if (value > most) return invalid(setting, `must be at most ${limitKeyOf(name, "max")}, which is ${most}`);
  return null;
}

/** A member that sends heartbeats more rarely than its session lasts would be lost between two of them. */
function heartbeatProblem(settingOf: (name: string) => Setting): string | null {
  for (const names of intervals) {
    const [session, heartbeat] = [settingOf(names.session), settingOf(names.heartbeat)];
    if (saturated(session.value) > saturated(heartbeat.value)) continue;
    return invalid(session, `must be greater than ${heartbeat.name}, which is ${heartbeat.value}`);
  }
  return null;
}

const invalid = ({ name, value }: Setting, why: string): string =>
  `invalid value ${JSON.stringify(value)} for ${name}: ${why}`;
