import type { ConfigKeyDrafts } from "../config-key.ts";
import { INT_MAX, LONG_MAX } from "./constants.ts";

/** The broker keys for replication, failure detection and leader election. */
export const replicationKeys: ConfigKeyDrafts = {
  "auto.leader.rebalance.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether leadership returns to the preferred (first) replica once it is back in sync.",
  },
  "broker.demotion.enable": {
    type: "boolean",
    defaultValue: "true",
    update: "clusterWide",
    doc: "Whether the controller demotes a running broker that delays commits. Requested demotions are not affected.",
  },
  "broker.demotion.probation.ms": {
    type: "int",
    defaultValue: "60000",
    least: 1000,
    most: 1_800_000,
    update: "clusterWide",
    doc: "How long a broker must be healthy until its automatic demotion ends. A relapse doubles this time.",
  },
  "broker.session.timeout.ms": {
    type: "int",
    defaultValue: "4000",
    least: 1000,
    most: INT_MAX,
    doc: "How long the controller waits for a broker's heartbeat before it elects other leaders.",
  },
  "follower.replication.throttled.rate": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    update: "perBroker",
    doc: "Maximum bytes per second that one broker receives for all its out-of-sync replicas.",
  },
  "leader.replication.throttled.rate": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    update: "perBroker",
    doc: "Maximum bytes per second that one broker sends to all out-of-sync replicas.",
  },
  "log.comparison.loss.timeout.ms": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    doc:
      "How long an election waits for replicas outside the last ISR if all last in-sync replicas may have lost " +
      "records, as after a power loss. An expired wait can lose acknowledged records. -1: no limit.",
  },
  "log.comparison.timeout.ms": {
    type: "long",
    defaultValue: "30000",
    least: -1,
    doc:
      "How long an election waits for absent replicas if the candidates did not stop cleanly, but nothing indicates " +
      "a loss. -1: no limit.",
  },
  "replica.lag.time.max.ms": {
    type: "long",
    defaultValue: "30000",
    least: 1,
    doc: "How long a follower may lag behind its leader before it is removed from the ISR.",
  },
  "replica.reassign.after.ms": {
    type: "long",
    defaultValue: "600000",
    least: -1,
    update: "clusterWide",
    doc:
      "How long a broker may be down before the controller re-creates its replicas on other brokers. -1: never. " +
      "In a cluster created before version 0.3.0, this applies only once the key is set.",
  },
  "unclean.recovery.timeout.ms": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    doc:
      "How long an election waits for absent replicas if the running last in-sync replicas have lost their page " +
      "cache, or a checkpoint proves a loss. -1: until they return or an administrator forces an election.",
  },
};
