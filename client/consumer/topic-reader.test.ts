import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { KafkaClient } from "../kafka-client.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { TopicReader } from "./topic-reader.ts";

// A user with Describe but without Read is denied only the fetch.
test.each(["Metadata", "ListOffsets", "Fetch"])(
  "a denied %s request names the ACLs and is not retried",
  async (denied) => {
    const codeOf = (api: string): number => (api === denied ? kafkaErrors.TOPIC_AUTHORIZATION_FAILED : 0);
    const broker = await ScriptedBroker.started();
    const partition = { errorCode: 0, partitionIndex: 0, leaderId: 0, replicaNodes: [0], isrNodes: [0] };
    broker
      .on(metadata, () => ({
        brokers: [{ nodeId: 0, host: "127.0.0.1", port: broker.port }],
        topics: [{ errorCode: codeOf("Metadata"), name: "t", partitions: [partition] }],
      }))
      .on(listOffsets, () => ({
        topics: [{ name: "t", partitions: [{ partitionIndex: 0, errorCode: codeOf("ListOffsets"), offset: 0 }] }],
      }))
      .on(fetch, () => ({
        responses: [
          { partitions: [{ partitionIndex: 0, errorCode: codeOf("Fetch"), highWatermark: 0, records: null }] },
        ],
      }));
    const client = new KafkaClient(
      { brokers: [broker.address], dial: directDial, security: {} },
      { clientId: "test", requestTimeoutMs: 30_000 },
    );
    const reader = new TopicReader(client, { topic: "t", from: broker.address, isCommittedOnly: true, warn: () => {} });
    const error = await reader
      .cursors({ kind: "beginning" }, { partition: null, follows: true })
      .then((cursors) => reader.read(cursors, { isOver: () => false, onRecords: async () => {} }))
      .catch((cause: unknown) => cause);
    client.close();
    broker.close();
    expect(error).toMatchObject({
      code: "REFUSED",
      message: expect.stringMatching(/^topic t: not authorized: the ACLs on the topic .*`tidemark acls`$/),
    });
    expect(broker.requests.filter((request) => request.startsWith(denied))).toHaveLength(1);
  },
);
