import { defineApi } from "../api.ts";
import type { Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, string } from "../schema.ts";

/*
 * AlterConfigs: sets the whole of a resource's configs. v1 is as v0; v2 is flexible.
 */

const request = {
  resources: array({
    resourceType: int8,
    resourceName: string,
    configs: array({ name: string, value: string.nullable() }),
  }),
  validateOnly: boolean,
};

const response = {
  throttleTimeMs: int32,
  responses: array({
    errorCode: int16,
    errorMessage: string.nullable(),
    resourceType: int8,
    resourceName: string,
  }),
};

export type AlterConfigsRequest = Infer<typeof request>;

export const alterConfigs = defineApi({
  key: 33,
  name: "AlterConfigs",
  versions: { min: 0, max: 2 },
  flexibleFrom: 2,
  request,
  response,
});
