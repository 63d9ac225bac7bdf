import { defineApi } from "../api.ts";
import { int16, int32, string } from "../schema.ts";

/*
 * ReleaseSetAside: deletes a copy that ListSetAside has listed. Tidemark's own API.
 */

const request = {
  topic: string,
  id: string,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
};

export const releaseSetAside = defineApi({
  key: 32_012,
  name: "ReleaseSetAside",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
