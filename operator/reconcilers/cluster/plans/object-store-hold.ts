import { type ClusterOverview, listNames, usedStoreOf } from "../../../ports/cluster-overview.ts";
import { storeLocationAt } from "../../../specs/broker-json.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { objectStoreLocationOf } from "../../../specs/object-store.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { RunningBrokers } from "../security/running-protection.ts";
import { configHashOf, previousTemplateOf, templateOf } from "./stateful-set-plan.ts";

/* Tiered topics may have records only in the object store, so the operator neither removes nor redirects it. */

const NAMES_MAX = 3;

export interface StoreHoldInput extends RunningBrokers {
  readonly cluster: ClusterResource;
  /** Null before there is a controller. */
  readonly status: ClusterOverview | null;
}

/** Why the spec is not applied; null if its object store has every tiered topic. */
export function objectStoreHold({ cluster, status, statefulSet, configMap }: StoreHoldInput): ConditionState | null {
  const desired = objectStoreLocationOf(cluster);
  const change = desired === null ? "The spec has no objectStore" : `The spec's objectStore is ${desired}`;
  const runningOf = (): string | null => storeLocationAt(configMap, configHashOf(templateOf(statefulSet)));
  if (status?.condition !== "active") {
    const running = runningOf();
    if (running === null || running === desired) return null;
    const message = `${change}. It is applied once the controller is active and no topic is tiered to ${running}.`;
    return condition("False", "WaitingForController", message);
  }
  const used = usedStoreOf(status);
  if (used === null) return restoreHold(status, { runningOf, desired }) ?? purgeHold(status, desired);
  if (status.tiering === null || used === desired) return null;
  const { tieredTopicCount: count, tieredTopics } = status.tiering;
  const topics = listNames({ count, names: tieredTopics.slice(0, NAMES_MAX) });
  const message =
    `${change}, but these topics are tiered to ${used}: ${topics}. ` +
    "The operator keeps the running configuration and restarts no broker. Restore spec.objectStore. To give up " +
    "the records in the store, first delete these topics, or set remote.storage.enable=false and " +
    "remote.log.delete.on.disable=true on them.";
  return condition("False", "ObjectStoreInUse", message);
}

/** A topic that is restored from the cluster's own backup reads its history there, also if it is not tiered. */
function restoreHold(
  { restore }: ClusterOverview,
  { runningOf, desired }: { runningOf: () => string | null; desired: string | null },
): ConditionState | null {
  if (restore === undefined || restore.restoringTopicCount === 0) return null;
  const running = runningOf();
  if (running === null || running === desired) return null;
  const topics = listNames({ count: restore.restoringTopicCount, names: restore.restoringTopics.slice(0, NAMES_MAX) });
  const message = `The spec is applied once these topics are restored, because they may need ${running}: ${topics}.`;
  return condition("False", "WaitingForRestore", message);
}

/** Brokers could no longer delete the objects afterwards. A store that no broker can use may be removed at once. */
function purgeHold({ tiering, brokers, backup }: ClusterOverview, desired: string | null): ConditionState | null {
  if (tiering === null || tiering.purgingTopicCount === 0) return null;
  const { location, purgingTopicCount } = tiering;
  const isUsable = brokers.some(({ isFenced, objectStore }) => !isFenced && objectStore?.failure === undefined);
  if (location === null || location === desired || !isUsable) return null;
  const message =
    `The spec is applied once brokers have deleted the objects of ${purgingTopicCount} topics from ${location}, ` +
    (backup === undefined
      ? "which takes at least remote.log.delete.delay.ms."
      : "which backup keeps for its window and its pins. To give them up now, remove spec.backup.");
  return condition("False", "DeletingObjects", message);
}

/**
 * A topic became tiered just after the pod template had lost the store, and the previous template has it. The
 * controller would reject a broker that restarts.
 */
export function hasTemplateLostStore({ status, statefulSet, configMap }: StoreHoldInput): boolean {
  const used = status?.condition === "active" ? usedStoreOf(status) : null;
  if (used === null) return false;
  const [present, previous] = [templateOf(statefulSet), previousTemplateOf(statefulSet)].map((template) =>
    storeLocationAt(configMap, configHashOf(template)),
  );
  return present !== used && previous === used;
}
