import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int8, int16, int32, string } from "../schema.ts";

/*
 * DescribeAcls (KIP-140). v1 has kinds of patterns; v3 knows resources of type user.
 */

const request = {
  resourceTypeFilter: int8,
  resourceNameFilter: string.nullable(),
  /** 3 = literal. */
  patternTypeFilter: int8.default(3),
  principalFilter: string.nullable(),
  hostFilter: string.nullable(),
  operation: int8,
  permissionType: int8,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  resources: array({
    resourceType: int8,
    resourceName: string,
    patternType: int8.default(3),
    acls: array({
      principal: string,
      host: string,
      operation: int8,
      permissionType: int8,
      /** Tidemark's own: the ACL applies only to the own and shared topics of this namespace. Empty: to all. */
      tenant: string.since(2).tagged(10_000).ignorable(),
    }),
  }),
};

export type DescribeAclsRequest = Infer<typeof request>;
export type DescribeAclsResponse = Draft<typeof response>;

export const describeAcls = defineApi({
  key: 29,
  name: "DescribeAcls",
  versions: { min: 1, max: 3 },
  flexibleFrom: 2,
  request,
  response,
});
