import { isTrue } from "./config-text.ts";
import type { ConfigMap } from "./config-values.ts";
import { type EffectiveChange, isProtectingKey, PROTECTING_KEYS, retainsLess } from "./record-deletion-risk.ts";
import { MIN_ISR_KEY } from "./size-defaults.ts";

/* Decides whether a topic setting protects records: from deletion, or from loss in a failure. */

export const FLUSH_MESSAGES_KEY = "flush.messages";
export const FLUSH_KEYS = [FLUSH_MESSAGES_KEY, "flush.ms"] as const;

/** Whether these topic settings sync each record before it is acknowledged. Older versions of Kafka also allow 0. */
export const syncsEachRecord = (config: ConfigMap): boolean => ["0", "1"].includes(config[FLUSH_MESSAGES_KEY] ?? "");

/** The topic keys that decide whether acknowledged records survive a failure. */
export const DURABILITY_KEYS = [...FLUSH_KEYS, MIN_ISR_KEY, "unclean.leader.election.enable"] as const;

/** The topic keys that an omission must not weaken. */
export const KEEPABLE_KEYS = [...PROTECTING_KEYS, ...DURABILITY_KEYS] as const;
export type KeepableKey = (typeof KEEPABLE_KEYS)[number];

/** Whether the key's new value protects records less than its old one. Both values must be known. */
export function protectsLess(key: KeepableKey, change: EffectiveChange): boolean {
  if (isProtectingKey(key)) return retainsLess(key, change);
  const [from, to] = [change.before[key]!, change.after[key]!];
  if (key === "unclean.leader.election.enable") return isTrue(to) && !isTrue(from);
  return key === MIN_ISR_KEY ? Number(to) < Number(from) : Number(to) > Number(from);
}
