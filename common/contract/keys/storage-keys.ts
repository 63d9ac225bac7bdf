import type { ConfigKeyDrafts } from "../config-key.ts";
import { LONG_MAX } from "./constants.ts";

/** The broker keys for disk space, retention checks and producer state. */
export const storageKeys: ConfigKeyDrafts = {
  "log.unsynced.max.age.ms": {
    type: "long",
    defaultValue: "30000",
    least: -1,
    update: "clusterWide",
    doc: "Target for the age of unsynced records. A broker syncs up to 500 logs per second to meet it. -1: no limit.",
  },
  "log.wal.enable": {
    type: "boolean",
    defaultValue: "true",
    update: "clusterWide",
    doc:
      "Whether a broker may sync the partitions of topics with flush.messages=1 through one write-ahead log. If " +
      "false, it syncs each partition separately. An existing write-ahead log is still replayed.",
  },
  "log.min.free.bytes": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    update: "perBroker",
    doc:
      "Free disk space below which a broker throttles producers; below a quarter of it, writes are rejected. " +
      "-1: 64 MiB, at most 5 % of the disk. 0: disabled.",
  },
  "log.retention.check.interval.ms": {
    type: "long",
    defaultValue: "300000",
    least: 1,
    doc: "How often segments are checked against their retention.",
  },
  "log.sendfile.enable": {
    type: "boolean",
    defaultValue: "true",
    doc:
      "Whether the broker uses Linux system calls that Node lacks. From Linux 6.5, it reads " +
      "from the page cache without its thread pool, and sends cached records to plaintext consumers with sendfile. " +
      "From Linux 5.17, it syncs many files with one syncfs at shutdown. On ext4, it reserves space for busy " +
      "segments. If false, all segment reads verify CRCs, and a broker with many partitions stops more slowly.",
  },
  "log.verify.all.reads.enable": {
    type: "boolean",
    defaultValue: "false",
    doc:
      "Whether every read of a segment file verifies CRCs, which rules out sendfile. If false, a consumer's fetch " +
      "skips the CRCs of batches that are in the page cache and were verified within the last ten minutes.",
  },
  "producer.id.expiration.ms": {
    type: "int",
    defaultValue: "86400000",
    least: 1,
    doc: "How long a partition retains the state of an idempotent producer that has stopped writing to it.",
  },
  "replica.alter.log.dirs.io.max.bytes.per.second": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    update: "perBroker",
    isHint: true,
    doc: "Has no effect: a broker has one log directory, so replicas never move between directories.",
  },
};
