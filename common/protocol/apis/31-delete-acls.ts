import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int8, int16, int32, string } from "../schema.ts";

/*
 * DeleteAcls (KIP-140). v1 has kinds of patterns; v3 knows resources of type user.
 */

const request = {
  filters: array({
    resourceTypeFilter: int8,
    resourceNameFilter: string.nullable(),
    /** 3 = literal. */
    patternTypeFilter: int8.default(3),
    principalFilter: string.nullable(),
    hostFilter: string.nullable(),
    operation: int8,
    permissionType: int8,
  }),
};

const response = {
  throttleTimeMs: int32,
  /** In the order of the request. */
  filterResults: array({
    errorCode: int16,
    errorMessage: string.nullable(),
    matchingAcls: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
      patternType: int8.default(3),
      principal: string,
      host: string,
      operation: int8,
      permissionType: int8,
    }),
  }),
};

export type DeleteAclsRequest = Infer<typeof request>;
export type DeleteAclsResponse = Draft<typeof response>;

export const deleteAcls = defineApi({
  key: 31,
  name: "DeleteAcls",
  versions: { min: 1, max: 3 },
  flexibleFrom: 2,
  request,
  response,
});
