import { isTrue, listElements, saturated } from "./config-text.ts";
import { type BrokerConfigLayers, type ConfigMap, topicValue } from "./config-values.ts";

export const REMOTE_STORAGE_KEY = "remote.storage.enable";

/** Whether a topic's own setting, or else the cluster-wide default, asks for tiering. */
export const wantsTiering = (topic: ConfigMap, layers: BrokerConfigLayers): boolean =>
  isTrue(topicValue(REMOTE_STORAGE_KEY, topic, layers));

/** The rules for tiered topics that the configuration breaks, one line each. All but the last are Kafka's. */
export function tieringConflicts(topic: ConfigMap, layers: BrokerConfigLayers): string[] {
  const value = (name: string): string => topicValue(name, topic, layers);
  const conflicts = ["ms", "bytes"].flatMap((unit) => conflictIn(unit, value) ?? []);
  if (isTrue(value("remote.log.copy.disable")) && listElements(value("cleanup.policy")).includes("compact")) {
    conflicts.push(
      "remote.log.copy.disable must be false on a compacted topic, which is compacted in the object store",
    );
  }
  return conflicts;
}

function conflictIn(unit: string, value: (name: string) => string): string | null {
  const [totalKey, localKey, lagKey] = [`retention.${unit}`, `local.retention.${unit}`, `remote.copy.lag.${unit}`];
  const limit = (name: string): number => (saturated(value(name)) < 0 ? Infinity : saturated(value(name)));
  const shown = (name: string): string => `${name} (${value(name)}${limit(name) === Infinity ? ", no limit" : ""})`;
  const keyInForce = saturated(value(localKey)) === -2 ? totalKey : localKey;
  if (limit(keyInForce) > limit(totalKey)) {
    return `${shown(localKey)} must not exceed ${shown(totalKey)} on a tiered topic`;
  }
  if (limit(keyInForce) !== limit(totalKey) && isTrue(value("remote.log.copy.disable"))) {
    return `${shown(localKey)} must be -2 or equal to ${shown(totalKey)} while remote.log.copy.disable is true`;
  }
  if (saturated(value(lagKey)) > limit(keyInForce)) {
    return `${shown(lagKey)} must not exceed ${shown(keyInForce)} on a tiered topic`;
  }
  return null;
}
