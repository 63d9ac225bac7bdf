import { topicConfigKeys } from "./config-keys.ts";
import { isTrue, listElements } from "./config-text.ts";
import type { ConfigMap } from "./config-values.ts";

/*
 * Decides whether a change of a topic's effective settings can delete records that the topic retains now. The commands,
 * the console and the operator all use this check.
 */

/**
 * The topic keys that decide which records are retained. Other keys, such as `segment.ms` and `max.compaction.lag.ms`,
 * decide only how soon a broker deletes what these no longer retain. `local.retention.*` deletes only uploaded records.
 */
export const PROTECTING_KEYS = [
  "cleanup.policy",
  "delete.retention.ms",
  "min.compaction.lag.ms",
  "remote.storage.enable",
  "retention.bytes",
  "retention.ms",
] as const;
export type ProtectingKey = (typeof PROTECTING_KEYS)[number];

export const isProtectingKey = (key: string): key is ProtectingKey => PROTECTING_KEYS.some((one) => one === key);

/** The broker keys that give `key` its default, in order of precedence. */
export const defaultKeysOf = (key: ProtectingKey): string[] =>
  topicConfigKeys.get(key)!.synonyms.map((synonym) => synonym.key);

/** Whether `name` is a protecting key, or a broker key that gives one its default. */
export const decidesRetention = (name: string): boolean =>
  PROTECTING_KEYS.some((key) => key === name || defaultKeysOf(key).includes(name));

/** A topic's effective values, defaults included. The value of an absent key is unknown; other keys are ignored. */
export interface EffectiveChange {
  readonly before: ConfigMap;
  readonly after: ConfigMap;
}

/** One way in which a change deletes records. */
export interface DeletionRisk {
  /** The key that does the deleting. It is unchanged if a new `cleanup.policy` makes an existing limit apply. */
  readonly key: ProtectingKey;
  /** The key's value after the change; null if it is unknown. */
  readonly value: string | null;
}

/** NaN if the value is unknown, so that every comparison with it fails. */
function limitOf(value: string | undefined): number {
  const limit = Number(value);
  return limit < 0 || limit >= Number.MAX_SAFE_INTEGER ? Infinity : limit;
}

const hasPolicy = (values: ConfigMap, policy: string): boolean =>
  listElements(values["cleanup.policy"] ?? "").includes(policy);

const mayHavePolicy = (values: ConfigMap, policy: string): boolean =>
  values["cleanup.policy"] === undefined || hasPolicy(values, policy);

const addsPolicy = ({ before, after }: EffectiveChange, policy: string): boolean =>
  before["cleanup.policy"] !== after["cleanup.policy"] && mayHavePolicy(after, policy) && !hasPolicy(before, policy);

/**
 * Whether the key's new value may retain less than its old one, whatever the other keys are. For example, this is true
 * for a shorter `retention.ms` on a compacted topic, although it deletes nothing until the policy includes `delete`.
 */
export function retainsLess(key: ProtectingKey, change: EffectiveChange): boolean {
  const [from, to] = [change.before[key], change.after[key]];
  if (from === to) return false;
  if (key === "cleanup.policy") return addsPolicy(change, "delete") || addsPolicy(change, "compact");
  if (key === "remote.storage.enable") return isTrue(from ?? "true") && !isTrue(to ?? "false");
  return !(limitOf(to) === Infinity || limitOf(to) >= limitOf(from));
}

/** The ways in which the change can delete existing records; none if it is safe. An unknown value counts as a risk. */
export function deletionRisks(change: EffectiveChange): DeletionRisk[] {
  const { after } = change;
  const startsCompaction = addsPolicy(change, "compact");
  const deletes = (key: ProtectingKey): boolean => {
    switch (key) {
      case "cleanup.policy":
        return startsCompaction;
      case "delete.retention.ms":
      case "min.compaction.lag.ms":
        return !startsCompaction && mayHavePolicy(after, "compact") && retainsLess(key, change);
      case "remote.storage.enable":
        return retainsLess(key, change);
      case "retention.bytes":
      case "retention.ms":
        if (addsPolicy(change, "delete")) return limitOf(after[key]) !== Infinity;
        return mayHavePolicy(after, "delete") && retainsLess(key, change);
    }
  };
  return PROTECTING_KEYS.filter(deletes).map((key) => ({ key, value: after[key] ?? null }));
}
