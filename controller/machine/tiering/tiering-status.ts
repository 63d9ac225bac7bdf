import type { SkippedTopic, TieringStatus } from "#contract/tiering.ts";
import type { State } from "../state.ts";
import { hasObjectStore, storeOffer, usesStore } from "./store-location.ts";
import { isCandidate, obstacleOf } from "./topic-tiering.ts";

const LISTED_MAX = 20;

/** Null for a cluster that neither has an object store nor asks for one. */
export function tieringStatusOf(state: State): TieringStatus | null {
  const offer = storeOffer(state);
  const tiered: string[] = [];
  const skipped: SkippedTopic[] = [];
  const waiting: { topic: string; partition: number }[] = [];
  let location = offer.kind === "none" ? null : offer.location;
  let purgingTopicCount = [...state.deletions.values()].filter(({ purges = [] }) => purges.length > 0).length;
  for (const topic of state.topics.values()) {
    if ((topic.tiering?.purges.length ?? 0) > 0) purgingTopicCount++;
    const reason = isCandidate(state, topic) ? obstacleOf(state, topic, offer) : null;
    if (reason !== null) skipped.push({ topic: topic.name, reason });
    if (!usesStore(topic)) continue;
    tiered.push(topic.name);
    location = topic.tiering!.location;
    for (const { awaitsStore, leader, partition } of state.partitions.get(topic.topicId) ?? []) {
      // An offline partition waits for a leader first, and its check cannot be skipped.
      if (awaitsStore === true && leader >= 0) waiting.push({ topic: topic.name, partition });
    }
  }
  if (!hasObjectStore(state) && skipped.length + purgingTopicCount === 0) return null;
  const failures = [...state.brokers.values()].flatMap(({ id, isFenced, objectStore }) =>
    isFenced || objectStore?.failure === undefined ? [] : [{ broker: id, ...objectStore.failure }],
  );
  return {
    location,
    unavailable: offer.kind === "ready" ? null : offer.reason,
    failures: failures.sort((a, b) => a.broker - b.broker),
    tieredTopicCount: tiered.length,
    tieredTopics: tiered.slice(0, LISTED_MAX),
    skippedTopicCount: skipped.length,
    skippedTopics: skipped.slice(0, LISTED_MAX),
    waitingPartitionCount: waiting.length,
    waitingPartitions: waiting.slice(0, LISTED_MAX),
    purgingTopicCount,
  };
}
