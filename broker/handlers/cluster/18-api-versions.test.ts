import { describe, expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import { brokerRow, CLUSTER, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { handlers } from "../table.ts";

const ask = (
  client: TestClient,
  version: number,
  request: { name?: string; software?: string; clusterId?: string | null; nodeId?: number } = {},
) =>
  client.request(apiVersions, version, {
    clientSoftwareName: request.name ?? "client",
    clientSoftwareVersion: request.software ?? "1.2.3",
    clusterId: request.clusterId ?? null,
    nodeId: request.nodeId ?? -1,
  });

describe("ApiVersions", () => {
  test.each([0, 1, 2, 3, 4, 5])("tells every key that is served, in version %i", async (version) => {
    const answer = await ask(new TestBroker().connect(), version);
    expect(answer.errorCode).toBe(0);
    expect(answer.apiKeys.map(({ apiKey }) => apiKey)).toEqual([
      0, 1, 2, 3, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33,
      34, 35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 60, 61, 65, 66, 68, 69, 74, 75, 76, 77,
      78, 79, 83, 84, 85, 86, 87, 90, 91, 92, 32_000, 32_001, 32_002, 32_003, 32_004, 32_010, 32_011, 32_012, 32_030,
      32_031, 32_032, 32_033, 32_050, 32_051, 32_052, 32_053, 32_055, 32_056, 32_060,
    ]);
    expect(answer.apiKeys[0]).toEqual({ apiKey: 0, minVersion: 0, maxVersion: 13 });
    if (version >= 3) expect(answer.finalizedFeaturesEpoch).toBe(0);
  });

  test("has the feature of transactions once every broker serves them", async () => {
    const test = new TestBroker({ servesTransactions: true });
    const told = await ask(test.connect(), 4);
    expect(told.supportedFeatures).toEqual([{ name: "transaction.version", minVersion: 0, maxVersion: 2 }]);
    expect(told.finalizedFeatures).toEqual([{ name: "transaction.version", maxVersionLevel: 2, minVersionLevel: 2 }]);
    expect(told.finalizedFeaturesEpoch).toBe(1);
    // Old clients fail on a feature whose least version is 0.
    expect((await ask(test.connect(), 3)).supportedFeatures).toEqual([]);

    // A dead broker counts: it may come back as it was.
    test.apply({ brokers: [brokerRow(3, { isFenced: true, abilities: [] })] });
    const before = await ask(test.connect(), 4);
    expect([before.finalizedFeaturesEpoch, before.finalizedFeatures, before.supportedFeatures]).toEqual([0, [], []]);
    // A connection is told only once which versions there are.
    expect(before.apiKeys).toEqual(told.apiKeys);
  });

  test("has the feature of each kind of group once every broker serves it", async () => {
    const test = new TestBroker({ servesTransactions: true, servesConsumerGroups: true, servesShareGroups: true });
    const level = (name: string, value: number) => ({ name, maxVersionLevel: value, minVersionLevel: value });
    const transactions = level("transaction.version", 2);
    const told = await ask(test.connect(), 4);
    expect(told.finalizedFeatures).toEqual([transactions, level("group.version", 1), level("share.version", 1)]);
    expect(told.finalizedFeaturesEpoch).toBe(3);
    expect(told.supportedFeatures?.map(({ minVersion, maxVersion }) => [minVersion, maxVersion])).toEqual([
      [0, 2],
      [0, 1],
      [0, 1],
    ]);

    // A cluster that can do more than before says so in a greater epoch: clients pass over any other.
    test.apply({ brokers: [brokerRow(3, { abilities: ["transactions", "consumer-groups"] })] });
    const before = await ask(test.connect(), 4);
    expect(before.finalizedFeatures).toEqual([transactions, level("group.version", 1)]);
    expect(before.finalizedFeaturesEpoch).toBe(2);
  });

  test("has level 2 of share groups, in a greater epoch, once every broker writes dead letters", async () => {
    const test = new TestBroker({ servesShareGroups: true });
    const abilities = ["share-groups", "dead-letters"];
    test.apply({ brokers: [1, 2, 3].map((id) => brokerRow(id, { abilities })) });
    const told = await ask(test.connect(), 4);
    expect(told.finalizedFeatures).toEqual([{ name: "share.version", maxVersionLevel: 2, minVersionLevel: 2 }]);
    expect(told.finalizedFeaturesEpoch).toBe(2);
  });

  test("has no groups of KIP-848 where the cluster's settings leave them out", async () => {
    const config = { "group.coordinator.rebalance.protocols": "classic" };
    const test = new TestBroker({ config, servesConsumerGroups: true });
    expect((await ask(test.connect(), 4)).finalizedFeatures).toEqual([]);
  });

  test("tells nothing that is not declared, and serves all that it tells but the oldest Produce", () => {
    for (const { api, advertised, served } of handlers) {
      expect([api.name, served.min >= api.versions.min, served.max <= api.versions.max]).toEqual([
        api.name,
        true,
        true,
      ]);
      expect(advertised.max).toBe(served.max);
      if (api.key !== 0) expect(advertised.min).toBe(served.min);
    }
  });

  test("answers a version from the future in version 0, header and body, with its own range alone", async () => {
    const client = new TestBroker().connect();
    // A request of version 6, which the broker cannot parse.
    client.stream.write(Buffer.from("0000000e0012000600000007ffffdeadbeef", "hex"));
    await settle();
    const [size, correlation, error, count, range] = ["00000010", "00000007", "0023", "00000001", "001200000005"];
    expect(client.received.toString("hex")).toBe([size, correlation, error, count, range].join(""));
    expect((await ask(client, 3)).errorCode).toBe(0);
  });

  test("refuses names that are none with INVALID_REQUEST", async () => {
    const client = new TestBroker().connect();
    for (const name of ["", "a b", "-a", "a-", "ä"]) expect((await ask(client, 3, { name })).errorCode).toBe(42);
    expect((await ask(client, 3, { software: "" })).errorCode).toBe(42);
    expect((await ask(client, 3, { name: "apache-kafka-java", software: "4.0.0" })).errorCode).toBe(0);
  });

  test("tells a client that expects another cluster or broker to bootstrap again", async () => {
    const client = new TestBroker().connect();
    expect((await ask(client, 5, { clusterId: "another" })).errorCode).toBe(129);
    expect((await ask(client, 5, { nodeId: 2 })).errorCode).toBe(129);
    expect((await ask(client, 5, { clusterId: CLUSTER, nodeId: 1 })).errorCode).toBe(0);
  });
});
