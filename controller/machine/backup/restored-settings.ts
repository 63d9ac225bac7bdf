import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { ResourceOwner } from "#contract/resource-owner.ts";
import type { SecurityRows } from "#contract/security.ts";
import type { Change } from "../changes.ts";
import { INTER_BROKER_PROTOCOL_KEY } from "../plaintext.ts";
import type { State } from "../state.ts";

/** Maps a namespace of the source's metadata to the one that it stands for in the new cluster. */
export type NamespaceMap = (namespace: string) => string;

export const namespaceMap =
  ({ backupOptions }: State, source: BackupMetadata): NamespaceMap =>
  (namespace) =>
    namespace === source.namespace ? (backupOptions.namespace ?? namespace) : namespace;

/** The owner is unbound, so the absence of its resource deletes nothing (docs/adr/0034). */
function withRestoredOwner<Row extends { readonly owner?: ResourceOwner }>(row: Row, mapped: NamespaceMap): Row {
  if (!row.owner) return row;
  const { lineage: _, ...owner } = row.owner;
  return { ...row, owner: { ...owner, namespace: mapped(owner.namespace) } };
}

export const withRestoredOwnership = (topic: BackedUpTopic, mapped: NamespaceMap): BackedUpTopic => ({
  ...withRestoredOwner(topic, mapped),
  ...(topic.madeIn === undefined ? {} : { madeIn: mapped(topic.madeIn) }),
});

/** Users, ACLs, quotas, settings and promotions of a restore point. The new cluster's own take precedence. */
export function restoredSettings(state: State, metadata: BackupMetadata, defaults: ConfigMap): Change[] {
  const { security, quotas, groupConfigs, promotions } = metadata;
  const changes: Change[] = [];
  // It describes the source's processes, and would reject brokers that do not use TLS.
  const { [INTER_BROKER_PROTOCOL_KEY]: _, ...restored } = {
    ...defaults,
    ...metadata.brokerConfigs.find(({ broker }) => broker === "")?.config,
  };
  if (Object.keys(restored).length > 0) {
    changes.push({
      kind: "brokerConfig",
      row: { broker: "", config: { ...restored, ...state.brokerConfigs.get("") } },
    });
  }
  if (security !== null && security.users.length + security.acls.length > 0) {
    changes.push({ kind: "security", rows: restoredSecurity(state, security, namespaceMap(state, metadata)) });
  }
  if (quotas.length > 0) changes.push({ kind: "quotas", rows: quotas });
  if (groupConfigs.length > 0) changes.push({ kind: "groupConfigs", rows: groupConfigs });
  if (promotions !== undefined) changes.push({ kind: "promotions", rows: promotions });
  return changes;
}

const restoredSecurity = ({ security }: State, source: SecurityRows, mapped: NamespaceMap): SecurityRows => ({
  decoyKey: security.decoyKey === "" ? source.decoyKey : security.decoyKey,
  users: source.users.filter(({ name }) => !security.users.has(name)).map((user) => withRestoredOwner(user, mapped)),
  acls: source.acls.map((acl) => (acl.leftBy === undefined ? acl : { ...acl, leftBy: mapped(acl.leftBy) })),
});
