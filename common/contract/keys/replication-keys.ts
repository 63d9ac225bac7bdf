import type { ConfigKeyDrafts } from "../config-key.ts";
import { INT_MAX, LONG_MAX } from "./constants.ts";

/** The broker keys for replication, failure detection and leader election. */
export const replicationKeys: ConfigKeyDrafts = {
  "auto.leader.rebalance.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether leadership returns to the preferred (first) replica once it is back in sync.",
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
  "replica.lag.time.max.ms": {
    type: "long",
    defaultValue: "30000",
    least: 1,
    doc: "How long a follower may lag behind its leader before it is removed from the ISR.",
  },
  "unclean.recovery.timeout.ms": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    doc:
      "How long a partition whose replicas all lost their page cache waits for the missing replicas before the " +
      "best available replica is elected. -1: until all return or an administrator forces an election.",
  },
};
