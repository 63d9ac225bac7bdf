import path from "node:path";

/* The content of cutover.tar.gz and cutover-backup.tar.gz: a mirror's target while consumer groups move to it. */

export const CUTOVER_OPTIONS: readonly string[] = ["-f", path.join(import.meta.dirname, "cutover.yaml")];

export const TOPICS = { copying: "orders", stalled: "audit", promoted: "payments" } as const;

/** The records of each topic. */
export const RECORDS: readonly string[] = ["a:first", "b:second", "c:third"];

/** The mirror has copied offset 1 of each group. The group `moved` has then committed offset 2 in the target. */
export const GROUPS = { followed: "classic", moved: "classic", workers: "share" } as const;

/** Of the stalled topic and the promoted topic. */
export const GAP = { partition: 0, fromOffset: 3, toOffset: 8 } as const;

export const STALLED = {
  stall: { reason: "SourceTopicDeleted", message: "check the source" },
  accepted: ["group:billing"],
} as const;
