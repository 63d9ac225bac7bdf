import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int8, int16, int32, string } from "../schema.ts";

/*
 * CreateAcls (KIP-140). v1 has kinds of patterns; v3 knows resources of type user.
 */

const request = {
  creations: array({
    resourceType: int8,
    resourceName: string,
    /** 3 = literal. */
    resourcePatternType: int8.default(3),
    principal: string,
    host: string,
    operation: int8,
    permissionType: int8,
  }),
};

const response = {
  throttleTimeMs: int32,
  /** In the order of the request. */
  results: array({ errorCode: int16, errorMessage: string.nullable() }),
};

export type CreateAclsRequest = Infer<typeof request>;
export type CreateAclsResponse = Draft<typeof response>;

export const createAcls = defineApi({
  key: 30,
  name: "CreateAcls",
  versions: { min: 1, max: 3 },
  flexibleFrom: 2,
  request,
  response,
});
