import type { WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { countingNamespaceOf, isTenant, limitsIn } from "#contract/tenancy.ts";
import type { TenantStorage } from "#contract/tenant-storage.ts";
import { principalOf } from "#contract/users.ts";
import type { ControllerView } from "../../controller/view.ts";
import {
  NO_USAGE,
  type TenantOverview,
  type TenantProblems,
  type TenantUsage,
  usageLimitsOf,
} from "../ports/tenant-overview.ts";
import type { Census } from "./census.ts";
import { tallyOf } from "./overview.ts";
import { hasNoIntactCopy, isOffline, isUnderMinIsr } from "./partition-health.ts";

/** The namespaces of the User resources that own users. */
export const userNamespacesOf = ({ security }: ControllerView): ReadonlySet<string> =>
  new Set(security.users.values().flatMap(({ owner }) => (owner === undefined ? [] : [owner.namespace])));

function topicUsageOf(partitionCount: number, storage: TenantStorage | undefined): TenantUsage {
  if (partitionCount === 0) return NO_USAGE;
  const known = { ...NO_USAGE, partitionCount, verdict: storage?.verdict ?? "ok" };
  // The reports that have the sizes also have the traffic, so both are incomplete together.
  if (storage === undefined || storage.usedBytes === null) {
    return { ...known, storageBytes: null, bytesInPerSecond: null, bytesOutPerSecond: null };
  }
  const { usedBytes: storageBytes, bytesInPerSecond, bytesOutPerSecond } = storage;
  return { ...known, storageBytes, bytesInPerSecond, bytesOutPerSecond };
}

export function tenantsOf(view: ControllerView, userNamespaces: ReadonlySet<string>): TenantOverview[] {
  const { tenancy, usages } = view;
  const namespaces = [...userNamespaces.union(usages)].filter((namespace) => isTenant(tenancy, namespace));
  if (namespaces.length === 0) return [];
  const [storage, throttles] = [view.tenantStorage(), view.tenantThrottleMs()];
  const hasReports = (view.standing().balancing?.brokers.length ?? 0) > 0;
  return namespaces.map((namespace) => ({
    namespace,
    limits: usageLimitsOf(limitsIn(tenancy, namespace)),
    usage: {
      ...topicUsageOf(usages.get(namespace)?.partitionCount ?? 0, storage.get(namespace)),
      throttleMsPerSecond: throttles.get(namespace) ?? (hasReports ? 0 : null),
    },
  }));
}

/** A group has no owner. Its author chose the group and the topic, so both names may be shown to that tenant. */
function authorNamespaceOf({ group }: WaitingDeadLetters, view: ControllerView): string | undefined {
  const principal = view.groupConfigs.get(group)?.deadLetterAuthor?.principal;
  if (principal === undefined) return undefined;
  return view.security.users.get(principal.slice(principalOf("").length))?.owner?.namespace;
}

/** By tenant. Its cost grows with the unhealthy partitions. */
export function tenantProblemsOf(view: ControllerView, census: Census): Map<string, TenantProblems> {
  const namespaceOf = ({ topicId }: PartitionRow): string | undefined => {
    const topic = view.topic(topicId);
    return topic === null ? undefined : countingNamespaceOf(topic);
  };
  const withoutResource = census.unsettled.values().filter(({ topicId }) => view.topic(topicId)?.owner === undefined);
  const unsettled = Map.groupBy(withoutResource, namespaceOf);
  const lossy = Map.groupBy(census.possibleLosses, namespaceOf);
  const reported = view.standing().brokers.flatMap(({ waitingDeadLetters = [] }) => waitingDeadLetters);
  const waits = Map.groupBy(reported, (wait) => authorNamespaceOf(wait, view));
  const problems = new Map<string, TenantProblems>();
  for (const namespace of new Set([...unsettled.keys(), ...lossy.keys(), ...waits.keys()])) {
    if (!isTenant(view.tenancy, namespace)) continue;
    const rows = unsettled.get(namespace) ?? [];
    problems.set(namespace, {
      offline: tallyOf(rows.filter(isOffline), view),
      underMinIsr: tallyOf(rows.filter(isUnderMinIsr), view),
      noIntactCopy: tallyOf(rows.filter(hasNoIntactCopy), view),
      possibleLoss: tallyOf(lossy.get(namespace) ?? [], view),
      waitingDeadLetters: waits.get(namespace) ?? [],
    });
  }
  return problems;
}
