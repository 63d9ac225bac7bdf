import { broker, type Case, controller, managed, other } from "./case.ts";

type Series = Case["series"];

/** Two partitions await deletion until minute 20. */
const pending = (topic: string, delay = "default"): Series => ({
  [`tidemark_controller_pending_deletion_partitions{${controller},topic="${topic}",delay="${delay}"}`]: "2x20 stale",
});

/** @param records  by partition. Each has its own leader. */
const partitions = (topic: string, records: readonly number[]): Series =>
  Object.fromEntries(
    records.flatMap((count, partition) => {
      const labels = `{${[broker, other][partition]},topic="${topic}",partition="${partition}"}`;
      return [
        [`tidemark_partition_log_start_offset${labels}`, "7x25"],
        [`tidemark_partition_log_end_offset${labels}`, `${7 + count}x25`],
      ];
    }),
  );

const traffic = (topic: string, { written = "0x25", read = "0x25" }): Series => ({
  [`tidemark_topic_bytes_in_total{${broker},topic="${topic}"}`]: written,
  [`tidemark_topic_bytes_out_total{${broker},topic="${topic}"}`]: read,
});

const caseOf = (severity: string, firesAtMinute: number, series: Series): Case => ({
  alert: "TidemarkTopicDeletionPending",
  series,
  waitsAtMinute: 0,
  firesAtMinute,
  clearAtMinute: 22,
  labels: { ...managed, topic: "orders", severity },
});

const orders = { ...pending("orders"), ...partitions("orders", [0, 5]) };
const GROWING = "0+100x25";

export const topicDeletionCases: readonly Case[] = [
  // Neither an empty topic nor one that stays raises an alert, even if it is in use.
  caseOf("info", 15, {
    ...orders,
    ...traffic("orders", {}),
    ...pending("empty"),
    ...partitions("empty", [0, 0]),
    ...traffic("empty", { written: GROWING }),
    ...partitions("stays", [1, 1]),
    ...traffic("stays", { written: GROWING }),
    [`tidemark_controller_pending_topic_deletions{${controller}}`]: "2x20 0x5",
  }),
  // The prune has removed the clients too.
  caseOf("info", 5, { ...orders, ...traffic("orders", { written: "0 100x25" }) }),
  caseOf("info", 12, { ...orders, ...traffic("orders", { written: "0 100x25" }) }),
  // A partition without series may have records.
  caseOf("info", 1, { ...pending("orders"), ...partitions("orders", [0]) }),
  caseOf("warning", 11, { ...orders, ...traffic("orders", { written: GROWING }) }),
  caseOf("warning", 11, { ...orders, ...traffic("orders", { read: GROWING }) }),
  caseOf("warning", 1, {
    ...pending("orders", "custom"),
    ...partitions("orders", [0, 5]),
    ...pending("empty", "custom"),
    ...partitions("empty", [0, 0]),
  }),
  {
    // More topics await deletion than have series.
    ...caseOf("warning", 1, {
      ...pending("empty"),
      ...partitions("empty", [0, 0]),
      [`tidemark_controller_pending_topic_deletions{${controller}}`]: "2x20 0x5",
    }),
    labels: { ...managed, topic: "(unlisted)", severity: "warning" },
  },
];
