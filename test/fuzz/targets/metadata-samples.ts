import { brokerId, controllerEpoch, type Incarnation, offset, partitionIndex } from "#base/ids.ts";
import type { MetadataRows, MetadataVersion } from "#contract/rows.ts";
import { ids, rowWith } from "../../../controller/machine/testing/rows.ts";

export const TOPIC_ID = rowWith().topicId;
export const RANGES = [{ from: offset(10), to: offset(20) }];
export const ADDRESS = { host: "localhost", port: 9092 };
export const VERIFIER = { salt: "c2FsdA==", iterations: 4096, storedKey: "a2V5", serverKey: "a2V5" };
export const ACL = {
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  principal: "User:alice",
  host: "*",
  operation: "READ",
  permission: "ALLOW",
} as const;

export const versionAt = (sequence: number): MetadataVersion => ({ controllerEpoch: controllerEpoch(1), sequence });

export const ROWS: MetadataRows = {
  brokers: [
    {
      id: brokerId(0),
      incarnation: "incarnation" as Incarnation,
      epoch: 1 as MetadataRows["brokers"][number]["epoch"],
      endpoints: [{ listener: "PLAINTEXT", ...ADDRESS }],
      http: ADDRESS,
      rack: null,
      isFenced: false,
      isShuttingDown: false,
    },
  ],
  topics: [{ topicId: TOPIC_ID, name: "orders", config: { "retention.ms": "1000" }, partitionCount: 2 }],
  partitions: [
    rowWith(),
    rowWith({ partition: partitionIndex(1), elr: ids(2), damaged: [{ broker: brokerId(1), ranges: RANGES }] }),
  ],
  deletions: [],
  brokerConfigs: [{ broker: "", config: { "log.retention.ms": "2000" } }],
  security: { decoyKey: "decoy", users: [{ name: "alice", verifiers: { "SCRAM-SHA-256": VERIFIER } }], acls: [ACL] },
};
