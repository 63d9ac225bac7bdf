import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { DeclarationResult } from "#contract/schema-declaration.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { applySchemas } from "./local-schemas.ts";
import type { Applied } from "./local-topics.ts";

const apiVersion = "tidemark.dev/v1alpha1";

let broker: Server;
let result: DeclarationResult;
let requestCount: number;

beforeEach(async () => {
  [result, requestCount] = [{ versions: [{ version: 1, id: 1 }], problem: null }, 0];
  broker = createServer((_, response) => {
    requestCount++;
    response.setHeader("connection", "close").end(JSON.stringify(result));
  });
  await once(broker.listen(0, "127.0.0.1"), "listening");
});
afterEach(() => once(broker.close(), "close"));

function apply(spec: Partial<ClusterSpec>): Promise<Applied[]> {
  const url = `http://127.0.0.1:${(broker.address() as AddressInfo).port}`;
  const controller = () => ({ url, token: "", credentials: null });
  const schemaSpec = { clusterRef: { name: "shop" }, versions: [{ schema: '"int"' }] };
  return applySchemas(
    {
      cluster: { apiVersion, kind: "Cluster", metadata: { name: "shop" }, spec: { replicas: 1, ...spec } },
      schemas: [{ apiVersion, kind: "Schema", metadata: { name: "orders" }, spec: schemaSpec }],
    },
    url,
    { clock: new FakeClock(), controller, isStopping: () => false, say: () => {} },
  );
}

test("Schemas are skipped if the Cluster mirrors schemas", async () => {
  const mirror = { source: { bootstrapServers: ["kafka:9092"] } };
  const [skipped] = await apply({ mirror: { ...mirror, schemaRegistry: { url: "https://schemas.example.org" } } });
  expect([skipped?.did, requestCount]).toEqual([expect.stringMatching(/^skipped: .*remove spec.mirror/), 0]);
  expect(await apply({ mirror })).toEqual([{ what: "subject orders", did: "version 1, id 1" }]);
});

test("a possible loss skips a Schema, because its remedy needs the running cluster", async () => {
  result = { problem: { kind: "loss", message: "Why." } };
  expect(await apply({})).toEqual([{ what: "subject orders", did: "skipped until the next start: Why." }]);
});
