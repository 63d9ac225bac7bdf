import { type BrokerOverview, type ClusterOverview, usedStoreOf } from "../../../ports/cluster-overview.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { objectStoreLocationOf } from "../../../specs/object-store.ts";
import { type ConditionState, condition, NOT_DECIDING } from "../../conditions.ts";

/** The next step for each reason of `ObjectStoreError`. Those that need an administrator come first. */
const NEXT_STEPS = {
  AccessDenied: "Check spec.objectStore.credentials and the bucket's policy.",
  QuotaExceeded: "Raise the bucket's quota, or shorten retention.",
  BucketNotFound: "Create the bucket, or correct spec.objectStore.",
  ContentMissing: "Restore the bucket's objects, or accept their loss with `tidemark backup accept-store`.",
  Unsuitable: "Check the endpoint and the other fields of spec.objectStore.",
  Unavailable: "Brokers retry, and keep records on their disks until these are uploaded.",
} as const;
type ObjectStoreFailure = keyof typeof NEXT_STEPS;
const FAILURES = Object.keys(NEXT_STEPS) as ObjectStoreFailure[];

const idsOf = (brokers: readonly BrokerOverview[]): string => brokers.map(({ id }) => id).join(", ");

/** Null if the broker's store works or is being probed. A newer broker's reason counts as `Unavailable`. */
function failureOf({ objectStore }: BrokerOverview): ObjectStoreFailure | null {
  const reason = objectStore?.failure?.reason ?? "Probing";
  return reason === "Probing" ? null : (FAILURES.find((known) => known === reason) ?? "Unavailable");
}

function failed(brokers: readonly BrokerOverview[]): ConditionState | null {
  for (const reason of FAILURES) {
    const failing = brokers.filter((broker) => failureOf(broker) === reason);
    const store = failing[0]?.objectStore;
    if (store === undefined) continue;
    // The store's error comes last, because a long message is truncated.
    const says = `Broker ${idsOf(failing)} cannot use ${store.location}.`;
    return condition("False", reason, `${says} ${NEXT_STEPS[reason]} Error: ${store.failure?.message}`);
  }
  return null;
}

/** Null if every topic that asks for tiering is tiered. */
function skippedTopicsOf(status: ClusterOverview | null): string | null {
  const { skippedTopicCount = 0, skippedTopics = [] } = status?.tiering ?? {};
  if (skippedTopicCount === 0) return null;
  const byReason = Map.groupBy(skippedTopics, ({ reason }) => reason);
  const parts = Array.from(byReason, ([reason, some]) => `${some.map(({ topic }) => topic).join(", ")} (${reason})`);
  return `Topics that ask for tiering and are not tiered (${skippedTopicCount}): ${parts.join("; ")}.`;
}

/**
 * The condition `ObjectStoreReady`; null if the spec has no object store, and no topic has or asks for one.
 * @param status  null while the controller is not active.
 */
export function objectStoreReadyOf(cluster: ClusterResource, status: ClusterOverview | null): ConditionState | null {
  const location = (status && usedStoreOf(status)) ?? objectStoreLocationOf(cluster);
  const skipped = skippedTopicsOf(status);
  if (location === null) return skipped === null ? null : condition("False", "NotConfigured", skipped);
  if (status === null) return NOT_DECIDING;
  // A fenced broker's last report may be outdated.
  const alive = status.brokers.filter(({ isFenced }) => !isFenced);
  const configured = alive.filter(({ objectStore }) => objectStore?.location === location);
  const failure = failed(configured);
  if (failure !== null) return failure;
  if (alive.length === 0) return condition("Unknown", "WaitingForBrokers", "No broker is running.");
  if (configured.length < alive.length) {
    const others = idsOf(alive.filter((broker) => !configured.includes(broker)));
    const message = `Broker ${others} does not use ${location} yet; topics are tiered once every broker does.`;
    return condition("Unknown", "WaitingForBrokers", message);
  }
  const probing = alive.filter(({ objectStore }) => objectStore?.failure !== undefined);
  if (probing.length > 0) return condition("Unknown", "Probing", `Broker ${idsOf(probing)} is probing ${location}.`);
  const available = `Every running broker can use ${location}.`;
  if (skipped !== null) return condition("True", "TopicsSkipped", `${available} ${skipped}`);
  return condition("True", "Available", available);
}
