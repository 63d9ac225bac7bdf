import { expect, test } from "@jest/globals";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { withoutRecords } from "#protocol/records/record-filter.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";
import { SkippedOffsets } from "./skipped-offsets.ts";

const NOTHING = new Uint8Array();
const BATCH = buildBatch([{ value: "a", timestamp: 1 }], { producer: { id: 1, epoch: 0, baseSequence: 0 } });
const EMPTIED = withoutRecords(BATCH, 0);

test.each<[string, { responses: Uint8Array[]; highWatermark?: number; isTransactional?: boolean }, boolean]>([
  ["in an emptied transaction may be skipped", { responses: [EMPTIED], isTransactional: true }, true],
  ["that compaction removed outside a transaction is not skipped", { responses: [EMPTIED] }, false],
  ["that the leader serves late is not skipped", { responses: [NOTHING, BATCH] }, false],
  ["at the high watermark may be skipped", { responses: [NOTHING], highWatermark: 0 }, true],
])("a record %s", async (_, { responses, highWatermark = 1, isTransactional = false }, expected) => {
  const broker = await ScriptedBroker.started();
  const partition = { partitionIndex: 0, errorCode: 0 };
  broker.on(metadata, () => ({
    brokers: [{ nodeId: 0, host: "127.0.0.1", port: broker.port }],
    topics: [
      { errorCode: 0, name: "t", partitions: [{ ...partition, leaderId: 0, replicaNodes: [0], isrNodes: [0] }] },
    ],
  }));
  broker.on(fetch, () => ({
    responses: [{ topic: "t", partitions: [{ ...partition, highWatermark, records: responses.shift()! }] }],
  }));
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  client.offsetsAt = async () => new Map();
  const isSkipped = await new SkippedOffsets(client, { topic: "t", partition: 0 })
    .has(0, { isTransactional })
    .finally(() => {
      client.close();
      broker.close();
    });
  expect(isSkipped).toBe(expected);
});
