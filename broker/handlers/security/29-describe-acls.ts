import { kafkaErrors } from "#base/error-codes.ts";
import { type AclRow, filterMatches } from "#contract/acls.ts";
import { isInUserRow } from "#contract/conditional-acls.ts";
import { type DescribeAclsRequest, type DescribeAclsResponse, describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { entryOf, filterOf, resourceOf, UNKNOWN_ENUM_VALUE } from "../../security/acl-wire.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { withoutAuthorizer } from "./disabled-features.ts";

/*
 * DescribeAcls: 1–3, at any broker.
 *
 * Behaviour: rules by resource, as far as this broker has heard of them. Without authorization SECURITY_DISABLED, as by
 * Kafka; tools take it for "there are no ACLs".
 */

type Resource = DescribeAclsResponse["resources"][number];

function describe(request: DescribeAclsRequest, call: Call<unknown>, broker: BrokerContext): DescribeAclsResponse {
  const refuse = (errorCode: number, errorMessage: string): DescribeAclsResponse => {
    return { throttleTimeMs: 0, errorCode, errorMessage, resources: [] };
  };
  if (broker.access === null) return refuse(withoutAuthorizer.errorCode, withoutAuthorizer.errorMessage);
  const denial = clusterDenial(call, "DESCRIBE");
  if (denial !== null) return refuse(denial.errorCode, denial.errorMessage);
  const filter = filterOf(request);
  if (filter === null) return refuse(kafkaErrors.INVALID_REQUEST, UNKNOWN_ENUM_VALUE);
  const rows = [...broker.access.rules.values()].filter((row) => filterMatches(filter, row));
  return { throttleTimeMs: 0, errorCode: 0, errorMessage: null, resources: byResource(rows) };
}

const describedEntryOf = (acl: AclRow): Resource["acls"][number] => ({
  ...entryOf(acl),
  tenant: isInUserRow(acl) ? (acl.condition?.namespace ?? "") : "",
});

function byResource(rows: readonly AclRow[]): Resource[] {
  const groups = Map.groupBy(rows, (row) => `${row.resourceType} ${row.patternType} ${row.resourceName}`);
  return [...groups.values()].map((group) => ({ ...resourceOf(group[0]!), acls: group.map(describedEntryOf) }));
}

export const describeAclsHandler = handler(describeAcls, { served: { min: 1, max: 3 } }, (request, call, broker) =>
  call.answer(describe(request, call, broker)),
);
