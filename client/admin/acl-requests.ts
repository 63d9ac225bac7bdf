import { type AclRow, operations, patternTypes, permissions, resourceTypes } from "#contract/acls.ts";
import { ACL_WARNING } from "#contract/token-naming.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import type { AdminClient } from "./admin-client.ts";
import { ChangeRequest } from "./change-request.ts";

const ANY = 1;

const wordOf = <W extends string>(words: Readonly<Record<W, number>>, number: number): W =>
  (Object.keys(words) as W[]).find((word) => words[word] === number)!;

/** Every ACL. Fails with SECURITY_DISABLED if the cluster has no authorizer. */
export async function aclsOf(client: AdminClient): Promise<AclRow[]> {
  const { resources } = await client.request(describeAcls, {
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY,
  });
  return resources.flatMap(({ resourceType, resourceName, patternType, acls }) =>
    acls.map(
      ({ principal, host, operation, permissionType, tenant }): AclRow => ({
        resourceType: wordOf(resourceTypes, resourceType),
        resourceName,
        patternType: wordOf(patternTypes, patternType),
        principal,
        host,
        operation: wordOf(operations, operation),
        permission: wordOf(permissions, permissionType),
        ...(tenant !== "" && { condition: { namespace: tenant } }),
      }),
    ),
  );
}

/** An ACL that exists already is not an error. Returns the broker's warnings about ACLs that match no client. */
export async function storeAcls(client: AdminClient, rows: readonly AclRow[]): Promise<string[]> {
  const creations = rows.map((row) => ({
    resourceType: resourceTypes[row.resourceType],
    resourceName: row.resourceName,
    resourcePatternType: patternTypes[row.patternType],
    principal: row.principal,
    host: row.host,
    operation: operations[row.operation],
    permissionType: permissions[row.permission],
  }));
  const { results } = await client.request(createAcls, { creations });
  const warnings = results.flatMap(({ errorMessage }) =>
    errorMessage?.startsWith(ACL_WARNING) === true ? [errorMessage.slice(ACL_WARNING.length)] : [],
  );
  return [...new Set(warnings)];
}

/** Deletes exactly this ACL. Returns whether it existed. */
export async function deleteAcl(client: AdminClient, row: AclRow): Promise<boolean> {
  const filter = {
    resourceTypeFilter: resourceTypes[row.resourceType],
    resourceNameFilter: row.resourceName,
    patternTypeFilter: patternTypes[row.patternType],
    principalFilter: row.principal,
    hostFilter: row.host,
    operation: operations[row.operation],
    permissionType: permissions[row.permission],
  };
  const existed = (await client.requestUnchecked(describeAcls, filter)).resources.length > 0;
  const change = new ChangeRequest<typeof deleteAcls.request>({ filters: [filter] });
  const { filterResults } = await client.request(deleteAcls, change.body);
  return (existed && change.isRetried) || filterResults.some(({ matchingAcls }) => matchingAcls.length > 0);
}
