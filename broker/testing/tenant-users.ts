import type { QuotaValues } from "#contract/quotas.ts";
import type { UserRow } from "#contract/users.ts";
import type { TestBroker } from "./test-broker.ts";

/** The namespace of the Cluster, which is not a tenant. */
export const CLUSTER_NAMESPACE = "log";

export const userRowIn = (namespace: string, name: string): UserRow => ({
  name,
  verifiers: {},
  owner: { namespace, name, uid: name, deletionPolicy: "Retain" },
});

/** Makes `user` a user of the tenant `billing`, whose users share `totalQuotas`. */
export function addTenantUser(broker: TestBroker, user: string, totalQuotas: QuotaValues): void {
  broker.image.applyTotalQuotas({ namespace: CLUSTER_NAMESPACE, limits: [{ totalQuotas }] });
  broker.apply({ security: { decoyKey: "key", users: [userRowIn("billing", user)], acls: [] } });
}
