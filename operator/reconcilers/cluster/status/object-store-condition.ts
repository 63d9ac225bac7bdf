import type { ObjectStoreFailure } from "#ports/object-store.ts";
import type { BrokerOverview, ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { objectStoreLocationOf } from "../../../specs/object-store.ts";
import { type ConditionState, condition } from "../../conditions.ts";

/** The next step for each failure. Those that need an administrator come first. */
const NEXT_STEPS: Readonly<Record<ObjectStoreFailure, string>> = {
  AccessDenied: "Check spec.objectStore.credentials and the bucket's policy.",
  BucketNotFound: "Create the bucket, or correct spec.objectStore.",
  Unsuitable: "Check the endpoint and the other fields of spec.objectStore.",
  Unavailable: "Brokers retry, and keep records on their disks until these are uploaded.",
};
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

/**
 * The condition `ObjectStoreReady`; null if neither the spec nor a topic has an object store.
 * @param status  null while the controller is not active.
 */
export function objectStoreReadyOf(cluster: ClusterResource, status: ClusterOverview | null): ConditionState | null {
  const location = status?.usedStores[0]?.location ?? objectStoreLocationOf(cluster);
  if (location === null) return null;
  if (status === null) return condition("Unknown", "NotDeciding", "The controller is not active; see Ready.");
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
  return condition("True", "Available", `Every running broker can use ${location}.`);
}
