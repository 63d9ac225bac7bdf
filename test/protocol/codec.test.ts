import { inspect } from "node:util";
import { describe, expect, test } from "@jest/globals";
import type { Api } from "#protocol/api.ts";
import { handlers, interBrokerHandlers } from "../../broker/handlers/table.ts";
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse, joined } from "#protocol/frame.ts";
import { sampleOf } from "#testing/sample.ts";
import { declaredApis, versionsOf } from "../harness/protocol/declared-apis.ts";
import type { Filling } from "../harness/protocol/sample-message.ts";
import { sampleMessage } from "../harness/protocol/sample-message.ts";

const seeds = sampleOf([1, 2, 3, 4, 5, 6, 7, 8]);
const fillings: readonly Filling[] = ["least", "most", ...seeds];
const apis = await declaredApis();

/** A frame whose size prefix has been checked and taken off. */
function unsized(frame: Buffer): Buffer {
  expect(frame.readInt32BE(0)).toBe(frame.length - 4);
  return frame.subarray(4);
}

/** A message as text: comparing byte strings element by element is what takes a test runner's time. */
const comparable = (body: unknown): string =>
  inspect(body, { depth: 12, breakLength: Infinity, maxArrayLength: 2_000, maxStringLength: null });

function expectRequestRoundTrip(api: Api, version: number, filling: Filling): void {
  const body = sampleMessage(api.request, version, filling);
  const frame = joined(encodeRequest(api, { version, correlationId: 77, clientId: "sampler" }, body));
  const decoded = decodeRequest(api, unsized(frame));
  expect(decoded.header).toEqual({ apiKey: api.key, apiVersion: version, correlationId: 77, clientId: "sampler" });
  expect(comparable(decoded.body)).toBe(comparable(body));
}

function expectResponseRoundTrip(api: Api, version: number, filling: Filling): void {
  const body = sampleMessage(api.response, version, filling);
  const frame = joined(encodeResponse(api, { version, correlationId: -3 }, body));
  const decoded = decodeResponse(api, version, unsized(frame));
  expect(decoded.correlationId).toBe(-3);
  expect(comparable(decoded.body)).toBe(comparable(body));
}

test("every key that is served is declared", () => {
  const served = [...handlers, ...interBrokerHandlers].map(({ api }) => api.key);
  expect(apis.map(({ key }) => key)).toEqual(served.sort((a, b) => a - b));
});

describe.each(apis.map((api) => [api.name, api] as const))("%s", (_name, api) => {
  test.each(versionsOf(api))("version %i of the request is read back as it was written", (version) => {
    for (const filling of fillings) expectRequestRoundTrip(api, version, filling);
  });

  test.each(versionsOf(api))("version %i of the response is read back as it was written", (version) => {
    for (const filling of fillings) expectResponseRoundTrip(api, version, filling);
  });
});
