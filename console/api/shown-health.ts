import type { PartitionState, TopicState } from "./cluster-state.ts";

/** From best to worst. A damaged replica may be in sync, so Kafka's states do not cover it. */
export const SHOWN_HEALTHS = [
  "healthy",
  "reassigning",
  "under-replicated",
  "damaged",
  "under-min-isr",
  "offline",
] as const;
export type ShownHealth = (typeof SHOWN_HEALTHS)[number];

export function shownHealth({ health, damaged = [], isUnreadable }: PartitionState): ShownHealth {
  if (health === "offline" || health === "under-min-isr") return health;
  return isUnreadable === true || damaged.length > 0 ? "damaged" : health;
}

export const worstHealth = ({ partitions }: TopicState): ShownHealth =>
  SHOWN_HEALTHS[partitions.reduce((worst, one) => Math.max(worst, SHOWN_HEALTHS.indexOf(shownHealth(one))), 0)]!;
