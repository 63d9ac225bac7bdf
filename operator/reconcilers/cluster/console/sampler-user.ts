import { type AclRow, CLUSTER_NAME, EVERY_HOST, EVERY_NAME, type Operation } from "#contract/acls.ts";
import { SAMPLER_USER } from "#contract/console-settings.ts";
import { principalOf } from "#contract/users.ts";

const acls = (resourceType: AclRow["resourceType"], permission: AclRow["permission"], operations: Operation[]) =>
  operations.map(
    (operation): AclRow => ({
      resourceType,
      resourceName: resourceType === "CLUSTER" ? CLUSTER_NAME : EVERY_NAME,
      patternType: "LITERAL",
      principal: principalOf(SAMPLER_USER),
      host: EVERY_HOST,
      operation,
      permission,
    }),
  );

/** The user that samples history may only describe. The DENY entries keep ACLs for User:* from allowing more. */
export const samplerAcls = (): AclRow[] => [
  ...acls("TOPIC", "ALLOW", ["DESCRIBE", "DESCRIBE_CONFIGS"]),
  ...acls("GROUP", "ALLOW", ["DESCRIBE"]),
  ...acls("CLUSTER", "ALLOW", ["DESCRIBE"]),
  ...acls("TOPIC", "DENY", ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "ALTER_CONFIGS"]),
  ...acls("GROUP", "DENY", ["READ", "DELETE", "ALTER_CONFIGS"]),
  ...acls("CLUSTER", "DENY", ["CREATE", "DELETE", "ALTER", "ALTER_CONFIGS", "CLUSTER_ACTION", "IDEMPOTENT_WRITE"]),
  ...acls("TRANSACTIONAL_ID", "DENY", ["ALL"]),
];
