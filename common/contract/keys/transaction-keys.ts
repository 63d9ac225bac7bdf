import type { ConfigKeyDrafts } from "../config-key.ts";
import { INT_MAX } from "./constants.ts";

/** The broker keys for transactions. */
export const transactionKeys: ConfigKeyDrafts = {
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": {
    type: "int",
    defaultValue: "10000",
    least: 1,
    doc: "How often the coordinator checks for transactions that have timed out.",
  },
  "transaction.max.timeout.ms": {
    type: "int",
    defaultValue: "900000",
    least: 1,
    doc: "Maximum transaction timeout that a producer may request. read_committed consumers can be blocked this long.",
  },
  "transaction.remove.expired.transaction.cleanup.interval.ms": {
    type: "int",
    defaultValue: "3600000",
    least: 1,
    doc: "How often the coordinator checks for ids that have exceeded transactional.id.expiration.ms.",
  },
  "transaction.state.log.min.isr": {
    type: "int",
    defaultValue: "2",
    least: 1,
    most: 32767,
    doc: "min.insync.replicas of __transaction_state at its creation or growth; 1 below three replicas.",
  },
  "transaction.state.log.num.partitions": {
    type: "int",
    defaultValue: "50",
    least: 1,
    most: 100_000,
    doc: "Number of partitions of __transaction_state at its creation.",
  },
  "transaction.state.log.replication.factor": {
    type: "int",
    defaultValue: null,
    least: 1,
    most: 32767,
    synonyms: ["transaction.state.log.replication.factor", "offsets.topic.replication.factor"],
    doc:
      "Replication factor of __transaction_state at its creation and when a broker is added; transactions wait " +
      "until there are that many brokers. Defaults to the replication factor of __consumer_offsets.",
  },
  "transaction.state.log.segment.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    most: INT_MAX,
    doc: "Segment size of __transaction_state at its creation; a partition that grows larger is rewritten.",
  },
  "transactional.id.expiration.ms": {
    type: "int",
    defaultValue: "604800000",
    least: 1,
    doc: "How long a transactional id without an open transaction is retained after its last change.",
  },
  "transactional.id.slots": {
    type: "int",
    defaultValue: "200000",
    least: 1,
    doc:
      "Maximum number of transactional ids that one broker coordinates. Near the limit, ids unused for " +
      "transaction.max.timeout.ms expire early; at the limit, new ids must wait.",
  },
};
