import { handlers, interBrokerHandlers } from "../../../broker/handlers/table.ts";
import type { Api } from "#protocol/api.ts";
import { encodeRequest, joined, readRequestHeaderRest, SIZE_BYTES } from "#protocol/frame.ts";
import { Reader } from "#protocol/reader.ts";
import { decodedBytesOf, limitRequest } from "#protocol/request-limits.ts";
import { versionsOf } from "../../harness/protocol/declared-apis.ts";
import { sampleMessage } from "../../harness/protocol/sample-message.ts";
import type { Sample, Target } from "../target.ts";

/** API key, version and correlation id: another key or version is another target. */
const START_BYTES = 8;
/** Mutations of a larger sample would nearly all fall into one long string. */
const SAMPLE_BYTES_MAX = 2048;

function samplesOf(api: Api, version: number): Sample[] {
  const samples = (["least", 1, 2, 3, 4, 5, 6] as const).map((filling) => {
    const value = sampleMessage(api.request, version, filling);
    const frame = joined(encodeRequest(api, { version, correlationId: 1, clientId: "fuzz" }, value));
    return { bytes: frame.subarray(SIZE_BYTES + START_BYTES), value };
  });
  return samples.filter(({ bytes }) => bytes.length <= SAMPLE_BYTES_MAX);
}

/** Decodes as broker/server/connection.ts does. */
function decodeRequest(api: Api, apiVersion: number, input: Buffer): unknown {
  const reader = limitRequest(new Reader(input), api.name);
  readRequestHeaderRest(reader, { apiKey: api.key, apiVersion, correlationId: 1 }, api);
  const body = api.readRequest(reader, apiVersion);
  decodedBytesOf(reader, api.name);
  if (reader.entries > input.length) throw new Error(`${reader.entries} entries from ${input.length} bytes`);
  return body;
}

/** One target for each version of each API that has a handler. */
export const requestTargets = (): Target[] =>
  [...handlers, ...interBrokerHandlers].flatMap(({ api }) =>
    versionsOf(api).map((version) => ({
      name: `${api.name} v${version}`,
      samples: samplesOf(api, version),
      decode: (input) => decodeRequest(api, version, input),
      errors: ["PEER_MALFORMED"],
    })),
  );
