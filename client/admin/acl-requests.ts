import { type AclFilter, type AclRow, operations, patternTypes, permissions, resourceTypes } from "#contract/acls.ts";
import { ACL_WARNING } from "#contract/token-naming.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { describeCluster } from "#protocol/apis/60-describe-cluster.ts";
import { nullIfDenied } from "../errors.ts";
import type { RequestFields } from "../messages.ts";
import type { AdminClient } from "./admin-client.ts";
import { ChangeRequest } from "./change-request.ts";

const ANY = 1;
const MATCH = 2;
const EVERY_ACL: AclFilter = {
  resourceType: null,
  resourceName: null,
  patternType: null,
  principal: null,
  host: null,
  operation: null,
  permission: null,
};

const wordOf = <W extends string>(words: Readonly<Record<W, number>>, number: number): W =>
  (Object.keys(words) as W[]).find((word) => words[word] === number)!;

const onWire = (filter: AclFilter): RequestFields<typeof describeAcls.request> => ({
  resourceTypeFilter: filter.resourceType === null ? ANY : resourceTypes[filter.resourceType],
  resourceNameFilter: filter.resourceName,
  patternTypeFilter: filter.patternType === null ? ANY : { ...patternTypes, MATCH }[filter.patternType],
  principalFilter: filter.principal,
  hostFilter: filter.host,
  operation: filter.operation === null ? ANY : operations[filter.operation],
  permissionType: filter.permission === null ? ANY : permissions[filter.permission],
});

/** The ACLs that match; by default all. Fails with SECURITY_DISABLED if the cluster has no authorizer. */
export async function aclsOf(client: AdminClient, filter = EVERY_ACL): Promise<AclRow[]> {
  const { resources } = await client.request(describeAcls, onWire(filter));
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

/** As `aclsOf`, but null if the user may not describe ACLs. */
export async function visibleAcls(client: AdminClient, filter: AclFilter): Promise<AclRow[] | null> {
  // A denied DescribeAcls request would count as a denial in the broker's log and metrics.
  const request = { includeClusterAuthorizedOperations: true, includeFencedBrokers: false };
  const { clusterAuthorizedOperations: allowed } = await client.request(describeCluster, request);
  return (allowed & (1 << operations.DESCRIBE)) === 0 ? null : aclsOf(client, filter).catch(nullIfDenied);
}

/** Stores the ACLs, and counts those that are known to have existed before. See `storeAcls` for the warnings. */
export async function addAcls(
  client: AdminClient,
  rows: readonly AclRow[],
): Promise<{ existingCount: number; warnings: string[] }> {
  const found = await Promise.all(rows.map((row) => aclsOf(client, row).catch(nullIfDenied)));
  // A new ACL widens a tenant's conditional one.
  const existing = found.filter((acls) => acls?.some(({ condition }) => condition === undefined));
  // Existing ACLs are sent too: the broker's metadata may lag, and the mirror then stops managing a copied one.
  return { existingCount: existing.length, warnings: await storeAcls(client, rows) };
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
  const filter = onWire(row);
  const existed = (await client.requestUnchecked(describeAcls, filter)).resources.length > 0;
  const change = new ChangeRequest<typeof deleteAcls.request>({ filters: [filter] });
  const { filterResults } = await client.request(deleteAcls, change.body);
  return (existed && change.isRetried) || filterResults.some(({ matchingAcls }) => matchingAcls.length > 0);
}
