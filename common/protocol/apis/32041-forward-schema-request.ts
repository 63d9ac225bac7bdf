import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { bytes, int16 } from "../schema.ts";

/*
 * ForwardSchemaRequest: a client's request to the schema registry, from the broker that authenticated the client to the
 * registry's leader. Tidemark's own API, between brokers only. The messages are JSON (common/contract/registry.ts).
 */

const request = { message: bytes };

const response = { errorCode: int16, message: bytes };

export type ForwardSchemaRequestRequest = Infer<typeof request>;
export type ForwardSchemaRequestResponse = Draft<typeof response>;

export const forwardSchemaRequest = defineApi({
  key: 32_041,
  name: "ForwardSchemaRequest",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
