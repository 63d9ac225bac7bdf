import type { ConfigKeyDrafts } from "../config-key.ts";
import { HOUR_MS, LONG_MAX, MINUTE_MS } from "./constants.ts";

/** The topic keys of tiered storage. Apart from `remote.storage.enable`, they affect only tiered topics. */
export const tieringTopicKeys: ConfigKeyDrafts = {
  "local.retention.bytes": {
    type: "long",
    defaultValue: "-2",
    least: -2,
    synonyms: ["log.local.retention.bytes"],
    doc:
      "Local size above which a replica of a tiered topic deletes its oldest uploaded segments. " +
      "-2: retention.bytes. -1: no limit.",
  },
  "local.retention.ms": {
    type: "long",
    defaultValue: "-2",
    least: -2,
    synonyms: ["log.local.retention.ms"],
    doc: "Age at which a replica of a tiered topic deletes uploaded segments. -2: retention.ms. -1: no limit.",
  },
  "remote.copy.lag.bytes": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    synonyms: ["log.remote.copy.lag.bytes"],
    doc:
      "Delays the upload of a tiered topic's records until this many newer bytes exist, or until " +
      "remote.copy.lag.ms has passed. 0: no delay. -1: local.retention.bytes. " +
      "Backup and max.compaction.lag.ms override it.",
  },
  "remote.copy.lag.ms": {
    type: "long",
    defaultValue: "0",
    least: -1,
    synonyms: ["log.remote.copy.lag.ms"],
    doc:
      "Delays the upload of a tiered topic's records by this time, or until remote.copy.lag.bytes is reached. " +
      "0: no delay. -1: local.retention.ms. Backup and max.compaction.lag.ms override it.",
  },
  "remote.log.copy.disable": {
    type: "boolean",
    defaultValue: "false",
    doc: "Whether a tiered topic stops uploading. Its remote segments stay readable until retention deletes them.",
  },
  "remote.log.delete.on.disable": {
    type: "boolean",
    defaultValue: "false",
    doc: "Must be true to turn remote.storage.enable off, which deletes the records that are only in the object store.",
  },
  "remote.storage.enable": {
    type: "boolean",
    defaultValue: "false",
    synonyms: ["log.remote.storage.enable"],
    doc: "Whether the topic is tiered: its records are uploaded to the cluster's object store.",
  },
};

/** The broker keys of tiered storage. Kafka has only those that start with `remote.log.manager`. */
export const tieringBrokerKeys: ConfigKeyDrafts = {
  "log.remote.storage.enable": {
    type: "boolean",
    defaultValue: "false",
    update: "clusterWide",
    doc:
      "Default for the topic config remote.storage.enable. It skips internal topics, and topics whose other " +
      "settings conflict with tiering. Topics that are tiered stay tiered when it is turned off.",
  },
  "remote.log.delete.delay.ms": {
    type: "long",
    defaultValue: String(10 * MINUTE_MS),
    least: 0,
    update: "clusterWide",
    doc: "How long an object stays in the object store after it is no longer needed, so that running reads finish.",
  },
  "remote.log.manager.copy.max.bytes.per.second": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 1,
    update: "perBroker",
    doc:
      "The highest rate at which a broker uploads to the object store. The bundles of a backup count for it, but " +
      "do not wait for it.",
  },
  "remote.log.manager.fetch.max.bytes.per.second": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 1,
    update: "perBroker",
    doc: "The highest rate at which a broker reads records from the object store.",
  },
  "remote.log.manager.task.interval.ms": {
    type: "long",
    defaultValue: "30000",
    least: 1,
    update: "clusterWide",
    doc: "How often a leader checks its tiered partitions for due uploads and expired remote segments.",
  },
  "remote.log.orphan.check.interval.ms": {
    type: "long",
    defaultValue: String(24 * HOUR_MS),
    least: 1,
    update: "clusterWide",
    doc:
      "How often a leader lists a tiered partition's objects, to delete those that no manifest names, and checks " +
      "that the objects of a backup exist. Below 15 minutes, it is also the period of the backup's verification.",
  },
  "remote.log.pending.max.bytes": {
    type: "long",
    defaultValue: "268435456",
    least: 1,
    update: "clusterWide",
    doc:
      "Bytes awaiting upload on one broker above which it uploads early, starting with the largest backlog. " +
      "It bounds what a new replica copies from that broker.",
  },
  "remote.log.segment.bytes": {
    type: "int",
    defaultValue: "67108864",
    least: 1024,
    most: 1_073_741_824,
    update: "clusterWide",
    doc: "Target size of a remote segment. A partition is uploaded as soon as this many bytes await upload.",
  },
  "remote.log.segment.ms": {
    type: "long",
    defaultValue: String(HOUR_MS),
    least: 1,
    update: "clusterWide",
    doc: "Time after which records are uploaded even if they do not fill a remote segment.",
  },
};
