import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { SchemaRegistry } from "#contract/registry.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { describeSchemas } from "#protocol/apis/32040-describe-schemas.ts";
import { TestBroker } from "../../testing/test-broker.ts";

/** Its registry responds with what it was asked. */
function brokerWithRegistry(): TestBroker {
  const broker = new TestBroker({ authorization: { superUsers: [], mode: "Enforce" } });
  broker.apply({ security: { decoyKey: "d", users: [], acls: [] } });
  const registry: SchemaRegistry = {
    ask: async (request, caller) => ({ ok: true, body: { request, caller }, subjects: ["secret-value"] }),
  };
  Object.defineProperty(broker.context, "registry", { value: registry });
  return broker;
}

const ask = (broker: TestBroker, request: unknown) =>
  broker.connect().request(describeSchemas, 0, { request: JSON.stringify(request) });

async function isAdvertised(broker: TestBroker): Promise<boolean> {
  const { apiKeys } = await broker.connect().request(apiVersions, 0, {});
  return apiKeys.some(({ apiKey }) => apiKey === describeSchemas.key);
}

test("the API is advertised only while the registry is on, and otherwise says how to enable it", async () => {
  const broker = new TestBroker();
  expect([await isAdvertised(broker), await isAdvertised(brokerWithRegistry())]).toEqual([false, true]);
  expect(await ask(broker, { operation: "getById", id: 1 })).toMatchObject({
    errorCode: kafkaErrors.UNSUPPORTED_VERSION,
    errorMessage: expect.stringContaining("spec.http.schemaRegistry"),
  });
});

test("the leader gets the client's identity and the known fields; the client gets no list of subjects", async () => {
  const { response } = await ask(brokerWithRegistry(), { operation: "getById", id: 7, schema: {} });
  expect(JSON.parse(Buffer.from(response).toString())).toEqual({
    ok: true,
    body: {
      request: { operation: "getById", id: 7 },
      caller: { principal: "User:ANONYMOUS", host: "near" },
    },
  });
});

test.each([
  [{ operation: "deleteSubject", subject: "orders-value" }, "the operation must be one of getById"],
  [{ operation: "getVersion", subject: "orders-value", version: 0 }, "the field version is missing or invalid"],
  [["getById"], "the request must be a JSON object"],
])("%j is rejected", async (request, message) => {
  expect(await ask(brokerWithRegistry(), request)).toMatchObject({
    errorCode: kafkaErrors.INVALID_REQUEST,
    errorMessage: expect.stringContaining(message),
  });
});
