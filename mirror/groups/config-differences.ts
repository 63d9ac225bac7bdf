/* Which differences between a share group's configs in two clusters can lose, skip or wrongly deliver records. */
import { isTrue } from "#contract/config-text.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { DEAD_LETTER_COPY_KEY, DEAD_LETTER_TOPIC_KEY } from "#contract/keys/dead-letter-keys.ts";
import { offsetResetOf } from "#contract/offset-reset.ts";

export interface ConfigDifference {
  readonly key: string;
  readonly source: string;
  readonly target: string;
}

/** How far back the group starts in a partition without a start offset, such as a new one. */
function lookbackMs(value: string): number {
  const reset = offsetResetOf(value);
  if (reset === "latest") return 0;
  return reset === "earliest" || reset === null ? Number.POSITIVE_INFINITY : reset.byDurationMs;
}

/** Ranks the values of each key: a group with a higher rank loses, skips or wrongly gets fewer records. */
const RANKS: Readonly<Record<string, (value: string) => number>> = {
  // Any topic keeps the dead letters. Records wait while the topic cannot be written.
  [DEAD_LETTER_TOPIC_KEY]: (value) => Number(value !== ""),
  [DEAD_LETTER_COPY_KEY]: (value) => Number(isTrue(value)),
  "share.auto.offset.reset": lookbackMs,
  "share.delivery.count.limit": Number,
  "share.isolation.level": (value) => Number(value === "read_committed"),
  // Each lock that expires uses up a delivery attempt.
  "share.record.lock.duration.ms": Number,
  "share.renew.acknowledge.enable": (value) => Number(isTrue(value)),
};

/** Takes effective values. A key that either cluster does not report is not compared. */
export function harmfulDifferences(configs: Readonly<Record<"source" | "target", ConfigMap>>): ConfigDifference[] {
  return Object.entries(RANKS).flatMap(([key, rankOf]) => {
    const [source, target] = [configs.source[key]?.trim(), configs.target[key]?.trim()];
    if (source === undefined || target === undefined) return [];
    if (key === DEAD_LETTER_COPY_KEY && !configs.source[DEAD_LETTER_TOPIC_KEY]) return [];
    return rankOf(target) < rankOf(source) ? { key, source, target } : [];
  });
}
