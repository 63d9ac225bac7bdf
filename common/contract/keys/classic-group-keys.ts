import type { ConfigKeyDrafts } from "../config-key.ts";
import { INT_MAX } from "./constants.ts";

/** The broker keys for groups with the classic protocol, and for the committed offsets of all groups. */
export const classicGroupKeys: ConfigKeyDrafts = {
  "group.initial.rebalance.delay.ms": {
    type: "int",
    defaultValue: "3000",
    least: 0,
    most: INT_MAX,
    doc: "How long the first rebalance of a group waits for more members.",
  },
  "group.max.session.timeout.ms": {
    type: "int",
    defaultValue: "1800000",
    least: 1,
    most: INT_MAX,
    doc: "Maximum session timeout that a group member may request.",
  },
  "group.max.size": {
    type: "int",
    defaultValue: "2147483647",
    least: 1,
    most: INT_MAX,
    doc: "Maximum number of members in a group.",
  },
  "group.min.session.timeout.ms": {
    type: "int",
    defaultValue: "6000",
    least: 1,
    most: INT_MAX,
    doc: "Minimum session timeout that a group member may request.",
  },
  "offset.metadata.max.bytes": {
    type: "int",
    defaultValue: "4096",
    least: 0,
    most: INT_MAX,
    doc: "Maximum size in bytes of the metadata that a consumer commits with an offset.",
  },
  "offsets.retention.check.interval.ms": {
    type: "long",
    defaultValue: "600000",
    least: 1,
    doc: "How often committed offsets are checked against their retention.",
  },
  "offsets.retention.minutes": {
    type: "int",
    defaultValue: "10080",
    least: 1,
    most: INT_MAX,
    doc: "How long offsets are retained after a group becomes empty; for standalone consumers, after the commit.",
  },
  "offsets.topic.num.partitions": {
    type: "int",
    defaultValue: "50",
    least: 1,
    most: 100_000,
    doc: "Number of partitions of __consumer_offsets at its creation.",
  },
  "offsets.topic.replication.factor": {
    type: "int",
    defaultValue: "3",
    least: 1,
    most: 32767,
    doc:
      "Replication factor of __consumer_offsets at its creation and when a broker is added; groups wait until there " +
      "are that many brokers. Clusters start with 3, or the number of brokers if that is lower.",
  },
  "offsets.topic.segment.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    most: INT_MAX,
    doc: "Segment size of __consumer_offsets at its creation; a partition that grows larger is rewritten.",
  },
  "coordinator.rewrite.delete.delay.ms": {
    type: "int",
    defaultValue: "60000",
    least: 0,
    most: INT_MAX,
    doc:
      "How long consumers can still read the old records after a partition of __consumer_offsets or another internal " +
      "topic was rewritten. The delay ends early if the partition grows by another segment, and at least 16 MiB.",
  },
};
