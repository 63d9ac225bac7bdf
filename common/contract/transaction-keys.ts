import type { ConfigKeyDraft } from "./config-key.ts";

const INT_MAX = 2 ** 31 - 1;

/** The brokers' keys for transactions. */
export const transactionKeys: Readonly<Record<string, ConfigKeyDraft>> = {
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": {
    type: "int",
    defaultValue: "10000",
    least: 1,
    doc: "How often open transactions are compared with the time that their producers allowed.",
  },
  "transaction.max.timeout.ms": {
    type: "int",
    defaultValue: "900000",
    least: 1,
    doc: "The longest time that a producer may allow for its transactions. Readers of committed records wait so long.",
  },
  "transaction.remove.expired.transaction.cleanup.interval.ms": {
    type: "int",
    defaultValue: "3600000",
    least: 1,
    doc: "How often transactional ids are compared with transactional.id.expiration.ms.",
  },
  "transaction.state.log.min.isr": {
    type: "int",
    defaultValue: "2",
    least: 1,
    most: 32767,
    doc:
      "min.insync.replicas of __transaction_state when it is created. With fewer than three replicas it is created " +
      "with 1.",
  },
  "transaction.state.log.num.partitions": {
    type: "int",
    defaultValue: "50",
    least: 1,
    most: 100_000,
    doc: "Partitions of __transaction_state when it is created.",
  },
  "transaction.state.log.replication.factor": {
    type: "int",
    defaultValue: null,
    least: 1,
    most: 32767,
    synonyms: ["transaction.state.log.replication.factor", "offsets.topic.replication.factor"],
    doc:
      "Replicas of __transaction_state when it is created; transactions wait until there are that many brokers. If " +
      "it is not set, as many as __consumer_offsets has.",
  },
  "transaction.state.log.segment.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    most: INT_MAX,
    doc: "Size of a segment of __transaction_state when it is created; a partition that is larger is rewritten.",
  },
  "transactional.id.expiration.ms": {
    type: "int",
    defaultValue: "604800000",
    least: 1,
    doc: "How long a transactional id without an open transaction is remembered after its last change.",
  },
  "transactional.id.slots": {
    type: "int",
    defaultValue: "200000",
    least: 1,
    doc:
      "Most transactional ids that one broker coordinates. Near it, ids that were unused for " +
      "transaction.max.timeout.ms are forgotten early; at it, new ids have to wait.",
  },
};
