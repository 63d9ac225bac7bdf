import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { describeProducers } from "#protocol/apis/61-describe-producers.ts";
import { describeTransactions } from "#protocol/apis/65-describe-transactions.ts";
import { consumerGroupDescribe } from "#protocol/apis/69-consumer-group-describe.ts";
import { shareGroupDescribe } from "#protocol/apis/77-share-group-describe.ts";

let alone: Alone;

beforeEach(async () => {
  alone = new Alone(new MemoryDisk());
  await alone.start(1);
});

afterEach(() => alone.stop());

type Times = <T>(item: T) => T[];

const cases: [name: string, api: unknown, version: number, body: (times: Times) => object][] = [
  ["Metadata", metadata, 12, (times) => ({ topics: times({ name: "t", topicId: NO_TOPIC_ID }) })],
  ["OffsetFetch", offsetFetch, 8, (times) => ({ groups: times({ groupId: "g", topics: null }) })],
  ["DescribeGroups", describeGroups, 5, (times) => ({ groups: times("g") })],
  [
    "DescribeConfigs",
    describeConfigs,
    4,
    (times) => ({ resources: times({ resourceType: 2, resourceName: "t", configurationKeys: null }) }),
  ],
  ["DescribeProducers", describeProducers, 0, (times) => ({ topics: [{ name: "t", partitionIndexes: times(0) }] })],
  ["DescribeTransactions", describeTransactions, 0, (times) => ({ transactionalIds: times("id") })],
  ["ConsumerGroupDescribe", consumerGroupDescribe, 0, (times) => ({ groupIds: times("g") })],
  ["ShareGroupDescribe", shareGroupDescribe, 1, (times) => ({ groupIds: times("g") })],
];

test.each(cases)("%s answers once what it is asked three times", async (_, api, version, body) => {
  const ask = (times: Times) => alone.client.request(api as never, version, body(times) as never);
  expect(await ask((item) => [item, item, item])).toEqual(await ask((item) => [item]));
});

test("entries of one topic that ask for different things keep their places", async () => {
  const keys = ["retention.ms", "segment.bytes"];
  const resources = keys.map((key) => ({ resourceType: 2, resourceName: "t", configurationKeys: [key] }));
  const { results } = await alone.client.request(describeConfigs, 4, { resources });
  expect(results.map(({ configs }) => configs.map(({ name }) => name))).toEqual(keys.map((key) => [key]));
  const asked = [[0], [1, 0]].map((partitionIndexes) => ({ name: "t", partitionIndexes }));
  const { topics } = await alone.client.request(describeProducers, 0, { topics: asked } as never);
  expect(topics.map(({ partitions }) => partitions.map(({ partitionIndex }) => partitionIndex))).toEqual([[0], [1]]);
});

test("DescribeConfigs answers for more than ten thousand groups", async () => {
  const groups = Array.from({ length: 10_001 }, (_, number) => ({ resourceType: 32, resourceName: `g${number}` }));
  const resources = [...groups, { resourceType: 2, resourceName: "t" }].map((one) => ({
    ...one,
    configurationKeys: [],
  }));
  const { results } = await alone.client.request(describeConfigs, 4, { resources });
  expect(results.filter(({ errorCode }) => errorCode === 0)).toHaveLength(10_002);
});

test("ListOffsets answers for many partitions of a topic with a huge name", async () => {
  const partitions = Array.from({ length: 5000 }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: "n".repeat(20_000), partitions }] };
  const { topics } = await alone.client.request(listOffsets, 2, request as never);
  expect(topics[0]?.partitions.filter(({ errorCode }) => errorCode !== 0)).toHaveLength(5000);
});
