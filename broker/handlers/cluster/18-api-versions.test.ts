import { describe, expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import { CLUSTER, TestBroker } from "../../testing/test-broker.ts";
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
    if (version >= 3) expect(answer.finalizedFeaturesEpoch).toBe(4);
  });

  test("has the features of transactions and of each kind of group", async () => {
    const client = new TestBroker().connect();
    const response = await ask(client, 4);
    const levels = Object.entries({ "transaction.version": 2, "group.version": 1, "share.version": 2 });
    expect(response.finalizedFeatures).toEqual(
      levels.map(([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level })),
    );
    expect(response.supportedFeatures).toEqual(
      levels.map(([name, maxVersion]) => ({ name, minVersion: 0, maxVersion })),
    );
    // Old clients fail on a feature whose least version is 0.
    expect((await ask(client, 3)).supportedFeatures).toEqual([]);
  });

  test("omits group.version, in a lower epoch, if the cluster allows only classic groups", async () => {
    const config = { "group.coordinator.rebalance.protocols": "classic" };
    const response = await ask(new TestBroker({ config }).connect(), 4);
    expect(response.finalizedFeatures?.map(({ name }) => name)).toEqual(["transaction.version", "share.version"]);
    expect(response.finalizedFeaturesEpoch).toBe(3);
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
