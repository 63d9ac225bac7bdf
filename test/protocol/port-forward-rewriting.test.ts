import { expect, test } from "@jest/globals";
import { decodeResponse, encodeResponse, joined, SIZE_BYTES } from "#protocol/frame.ts";
import type { Shape } from "#protocol/schema.ts";
import { rewrittenResponse } from "../../cli/port-forward/response-rewriting.ts";
import { declaredApis, versionsOf } from "../harness/protocol/declared-apis.ts";
import { sampleMessage } from "../harness/protocol/sample-message.ts";

const BROKER = 7;
const ADVERTISED = { host: "orders-broker-7.orders-brokers.shop.svc", port: 9092 };
const LOCAL = { host: "127.0.0.1", port: 19_100 };

const hasAddress = (shape: Shape = {}): boolean =>
  "port" in shape || Object.values(shape).some((field) => hasAddress((field.element ?? field).shape));

/** Changes every endpoint that the sample's version has. */
function setEndpoints(value: unknown, address: object): void {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
  if ("host" in value && value.host !== "") {
    Object.assign(value, address, "nodeId" in value ? { nodeId: BROKER } : { brokerId: BROKER });
  }
  for (const inner of Object.values(value)) setEndpoints(inner, address);
}

test("port-forward rewrites every address in every version of every response, and nothing else", async () => {
  const apis = (await declaredApis()).filter(({ response }) => hasAddress(response));
  const rewrittenApis = new Set<string>();
  for (const api of apis) {
    for (const version of versionsOf(api)) {
      const frameWith = (address: object): Buffer => {
        const body = sampleMessage(api.response, version, "most");
        setEndpoints(body, address);
        return joined(encodeResponse(api, { version, correlationId: 3 }, body)).subarray(SIZE_BYTES);
      };
      const request = { apiKey: api.key, apiVersion: version, correlationId: 3 };
      const frame = frameWith(ADVERTISED);
      const chunks = await rewrittenResponse(request, frame, async (id) => (id === BROKER ? LOCAL : ADVERTISED));
      if (chunks !== null) rewrittenApis.add(api.name);
      const forwarded = chunks === null ? frame : joined(chunks).subarray(SIZE_BYTES);
      expect(decodeResponse(api, version, forwarded)).toEqual(decodeResponse(api, version, frameWith(LOCAL)));
    }
  }
  expect([...rewrittenApis]).toEqual(apis.map(({ name }) => name));
  expect(rewrittenApis).toContain("ShareFetch");
});
