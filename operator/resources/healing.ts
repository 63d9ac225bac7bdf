import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { Rule } from "./cel.ts";
import { closed, count } from "./fields.ts";

const DELAY_FIELD = `self.config.${REASSIGN_AFTER_KEY.replaceAll(".", "__dot__")}`;
const DELAY_PATTERN = "^(-1|[+]?[0-9]{1,18})$";

/** A rule of a Cluster's spec. */
export const healingDelayIsValid: Rule = {
  rule: `!has(self.config) || !has(${DELAY_FIELD}) || string(${DELAY_FIELD}).matches('${DELAY_PATTERN}')`,
  message: `must have a config ${REASSIGN_AFTER_KEY} of 0 or more milliseconds, or -1 to turn healing off`,
  holds: ({ config }: { config?: Record<string, string> }) =>
    new RegExp(DELAY_PATTERN).test(config?.[REASSIGN_AFTER_KEY] ?? "-1"),
};

export const healingStatusSchema = closed(
  {
    movingPartitions: count("Number of partitions for which a new replica is being copied."),
    queuedPartitions: count("Number of partitions that wait for other moves to finish."),
    blockedPartitions: count("Number of partitions that cannot be healed; the condition Healing says why."),
  },
  { description: "Progress of re-creating the replicas of brokers that are down. Absent while all counts are 0." },
);
