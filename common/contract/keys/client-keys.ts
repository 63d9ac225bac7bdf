import type { ConfigKeyDrafts } from "../config-key.ts";
import { INT_MAX } from "./constants.ts";

/** The broker keys for client connections, requests and fetches. */
export const clientKeys: ConfigKeyDrafts = {
  "connections.max.idle.ms": {
    type: "long",
    defaultValue: "600000",
    least: -1,
    doc: "How long a client connection may be idle before it is closed. -1: no limit.",
  },
  "fetch.max.bytes": {
    type: "int",
    defaultValue: "57671680",
    least: 1024,
    doc: "Maximum bytes of records in one fetch response. The first batch is returned regardless of its size.",
  },
  "max.connection.creation.rate": {
    type: "int",
    defaultValue: "2147483647",
    least: 1,
    most: INT_MAX,
    update: "perBroker",
    doc: "Maximum new client connections per second on one broker; further connections are delayed.",
  },
  "max.connections": {
    type: "int",
    defaultValue: "2147483647",
    least: 0,
    most: INT_MAX,
    update: "perBroker",
    doc: "Maximum client connections on one broker; further connections are closed.",
  },
  "max.connections.per.ip": {
    type: "int",
    defaultValue: "2147483647",
    least: 0,
    most: INT_MAX,
    update: "clusterWide",
    doc: "Maximum client connections from one IP address to one broker; further connections are closed.",
  },
  "max.connections.per.ip.overrides": {
    type: "string",
    defaultValue: "",
    isOfAddresses: true,
    update: "clusterWide",
    doc: "Per-address overrides of max.connections.per.ip, such as 10.0.0.1:100,10.0.0.2:200.",
  },
  "max.incremental.fetch.session.cache.slots": {
    type: "int",
    defaultValue: "1000",
    least: 0,
    most: INT_MAX,
    doc: "Maximum fetch sessions on one broker; further consumers send full fetch requests.",
  },
  "replica.selector.class": {
    type: "string",
    defaultValue: "org.apache.kafka.common.replica.LeaderSelector",
    oneOf: [
      "org.apache.kafka.common.replica.LeaderSelector",
      "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    ],
    doc: "Which replicas consumers fetch from: only leaders, or in-sync replicas in the consumer's client.rack.",
  },
  "socket.request.max.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    doc: "Maximum size of a request; a connection that announces a larger request is closed.",
  },
};
