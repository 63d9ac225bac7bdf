import { expect, test } from "@jest/globals";
import { produce } from "#protocol/apis/00-produce.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { TopicProducer } from "./topic-producer.ts";

// The scripted broker runs in this process, as the relay of a forwarded port does.
test("with acks=0 the leader has received every batch when the producer is closed", async () => {
  const broker = await ScriptedBroker.started();
  const partitions = [{ errorCode: 0, partitionIndex: 0, leaderId: 0, replicaNodes: [0], isrNodes: [0] }];
  const responses = [{ name: "t", partitionResponses: [{ index: 0, errorCode: 0, baseOffset: 0 }] }];
  broker
    .on(metadata, () => ({
      brokers: [{ nodeId: 0, host: "127.0.0.1", port: broker.port }],
      topics: [{ errorCode: 0, name: "t", partitions }],
    }))
    .on(produce, ({ acks }) => (acks === 0 ? null : { responses }));
  const access = { brokers: [broker.address], name: "test", dial: directDial, security: {}, close() {} };
  const producer = await TopicProducer.connected(access, { topic: "t", acks: 0, compression: "none" });
  const record = { partition: null, key: null, value: Buffer.from("v"), headers: [], timestampMs: null };
  await producer.send(0, [record]);
  await producer.send(0, [record]);
  await producer.close();
  broker.close();
  expect(broker.requests.filter((request) => request.startsWith("Produce"))).toHaveLength(2);
});
