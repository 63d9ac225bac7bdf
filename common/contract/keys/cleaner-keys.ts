import type { ConfigKeyDrafts } from "../config-key.ts";

/** The broker keys for the log cleaner, other than the defaults of topics. */
export const cleanerKeys: ConfigKeyDrafts = {
  "log.cleaner.backoff.ms": {
    type: "long",
    defaultValue: "15000",
    least: 1,
    update: "clusterWide",
    doc: "How long the cleaner pauses when there is nothing to compact.",
  },
  "log.cleaner.dedupe.buffer.size": {
    type: "long",
    defaultValue: "33554432",
    least: 65536,
    most: 2 ** 32,
    update: "clusterWide",
    doc: "Maximum memory for the keys of one compaction, at 30 bytes per key. It is freed afterwards.",
  },
  "log.cleaner.io.max.bytes.per.second": {
    type: "double",
    defaultValue: "1.7976931348623157E308",
    least: 1,
    update: "clusterWide",
    doc: "Maximum bytes per second that compaction reads and writes.",
  },
};
