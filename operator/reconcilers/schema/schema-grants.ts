import type { AclRow } from "#contract/acls.ts";
import { topicOfSubject } from "#contract/registry.ts";
import { ADMINISTRATOR_ACLS, declarationAcl } from "#contract/schema-declaration.ts";
import type { ClusterControl } from "../../ports/cluster-control.ts";
import { subjectOf } from "../../resources/schema-resource.ts";
import type { ClusterResource, SchemaResource } from "../../specs/custom-resources.ts";
import { grantedPermissions } from "../user/user-grants.ts";

interface Granting {
  readonly cluster: ClusterResource;
  readonly control: ClusterControl;
  readonly namespacesInUse: () => readonly string[];
}

/**
 * The ACLs with which a Schema acts: those that a User of its namespace would be granted on the topics of its subject
 * and of its references (docs/adr/0073). Null while the controller is not active.
 */
export async function aclsOfSchema(
  schema: SchemaResource,
  { cluster, control, namespacesInUse }: Granting,
): Promise<readonly AclRow[] | null> {
  const { namespace = "" } = schema.metadata;
  if (namespace === cluster.metadata.namespace) return ADMINISTRATOR_ACLS;
  const own = topicOfSubject(subjectOf(schema));
  const references = schema.spec.versions.flatMap((version) => version.references ?? []);
  const names = [...new Set([own, ...references.map(({ subject }) => topicOfSubject(subject))])];
  const acls = [
    declarationAcl(own, "WRITE"),
    declarationAcl(own, "ALTER_CONFIGS"),
    ...names.map((name) => declarationAcl(name, "DESCRIBE")),
  ];
  const [rows, standing] = [await control.read("topicRows", names), await control.read("tenantStanding", namespace)];
  if (rows === null || standing === null) return null;
  const topics = new Map(rows.map((row) => [row.name, row]));
  const { granted, excluded } = grantedPermissions({ acls, cluster, namespace, topics, namespacesInUse, ...standing });
  return [...granted, ...excluded];
}
