import { can, TIERED_STORAGE } from "#contract/abilities.ts";
import type { Registration } from "#contract/control.ts";
import { isPending } from "#contract/restore.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { State } from "../state.ts";

/*
 * A broker without the cluster's object store would take the local log start for the log start. So a topic becomes
 * tiered only while every broker has the same store, and from then on no broker registers without that store. Both are
 * decided in one queue.
 */

export const isTiered = (topic: TopicRow | undefined): boolean => topic?.tiering?.isEnabled === true;

/** A restored topic whose history goes to the disks is tiered only to read it, and needs no store of the cluster. */
export const usesStore = (topic: TopicRow | undefined): boolean =>
  isTiered(topic) && topic?.restore?.history !== "disks";

export function hasObjectStore({ brokers }: State): boolean {
  for (const broker of brokers.values()) if (broker.objectStore !== undefined) return true;
  return false;
}

/** Null if no topic is tiered. All tiered topics have the same location. */
function anyTieredTopic(state: State): TopicRow | null {
  // Spares a cluster without a store the search. What is left of damaged metadata may have topics but no brokers.
  if (state.brokers.size > 0 && !hasObjectStore(state)) return null;
  for (const topic of state.topics.values()) if (usesStore(topic)) return topic;
  return null;
}

/**
 * Whether topics can become tiered. `unproven`: not yet, because no broker has reached the store. A tiered topic fixes
 * the location, so a mistyped bucket could not be corrected afterwards.
 */
export type StoreOffer =
  | { readonly kind: "ready"; readonly location: string }
  | { readonly kind: "unproven"; readonly location: string; readonly reason: string }
  | { readonly kind: "none"; readonly reason: string };

/** Fenced brokers count, because they may come back as they were. */
export function storeOffer(state: State): StoreOffer {
  const brokers = [...state.brokers.values()].sort((a, b) => a.id - b.id);
  const first = brokers.find(({ objectStore }) => objectStore !== undefined);
  if (first?.objectStore === undefined) {
    const remedy = "set spec.objectStore in the Cluster, or run `tidemark up --store DIR|URL`";
    return { kind: "none", reason: `the cluster has no object store; ${remedy}` };
  }
  const { location, failure } = first.objectStore;
  const other = brokers.find((one) => !can(one, TIERED_STORAGE) || one.objectStore?.location !== location);
  if (other !== undefined) {
    const has = `broker ${other.id} does not use the object store of broker ${first.id}, ${location}`;
    return { kind: "none", reason: `${has}; restart it with that store, or remove it` };
  }
  // A full store must not block a restore, which may read from that very store.
  const reachedWith = isPending(state.restore) ? [undefined, "QuotaExceeded"] : [undefined];
  const isReached = brokers.some(({ objectStore }) => reachedWith.includes(objectStore?.failure?.reason));
  if (isReached || anyTieredTopic(state) !== null) return { kind: "ready", location };
  return { kind: "unproven", location, reason: `no broker has reached ${location} yet: ${failure?.message}` };
}

/** Why the broker must not join, in one line; null if it may. */
export function storeMismatch(state: State, registration: Registration): string | null {
  const topic = anyTieredTopic(state);
  if (topic?.tiering === undefined) return null;
  const { brokerId, objectStore } = registration;
  const { location } = topic.tiering;
  if (can(registration, TIERED_STORAGE) && objectStore?.location === location) return null;
  const has = objectStore === undefined ? "has no object store" : `uses the object store ${objectStore.location}`;
  const needs = `tiered topics such as ${topic.name} keep records in ${location}`;
  return `broker ${brokerId} ${has}, but ${needs}; start the broker with that store`;
}
