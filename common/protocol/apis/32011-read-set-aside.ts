import { defineApi } from "../api.ts";
import { bytes, int16, int32, int64, offset, string, struct } from "../schema.ts";

/*
 * ReadSetAside: reads one page of a copy that ListSetAside has listed. Tidemark's own API.
 */

const cursor = struct({ segment: offset, position: int64, offset }).nullable();

const request = {
  topic: string,
  id: string,
  /** `next` of the previous response; null for the first page. */
  cursor,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** Record batches, including aborted ones and markers. */
  records: bytes,
  /** Null after the last page. */
  next: cursor,
};

export const readSetAside = defineApi({
  key: 32_011,
  name: "ReadSetAside",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
