import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { bytes, int16, int32, string } from "../schema.ts";

/*
 * DescribeSchemas: reads the schema registry over a Kafka connection, with that connection's ACLs. Tidemark's own API.
 * Requests and responses are those of common/contract/registry.ts, as JSON. A broker advertises the API only while the
 * registry is on.
 */

const request = {
  /** A `RegistryRequest` that only reads and has no schema, such as the lookup of an id. */
  request: string,
};

const response = {
  throttleTimeMs: int32,
  /** UNSUPPORTED_VERSION: the registry is off. INVALID_REQUEST: this API does not support the request. */
  errorCode: int16,
  errorMessage: string.nullable(),
  /** A `RegistryResponse` in UTF-8, which may be an error of the registry. Empty unless `errorCode` is 0. */
  response: bytes,
};

export type DescribeSchemasRequest = Infer<typeof request>;
export type DescribeSchemasResponse = Draft<typeof response>;

export const describeSchemas = defineApi({
  key: 32_040,
  name: "DescribeSchemas",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
