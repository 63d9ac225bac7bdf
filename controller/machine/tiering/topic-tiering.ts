import { isTrue } from "#contract/config-text.ts";
import { topicValue } from "#contract/config-values.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import { REMOTE_STORAGE_KEY, tieringConflicts, wantsTiering } from "#contract/tiering-conflict.ts";
import { type State, topicLayers } from "../state.ts";
import { withTieringDisabled, withTieringEnabled } from "./generations.ts";
import { isTiered, type StoreOffer, storeOffer, usesStore } from "./store-location.ts";

/** The topic is not tiered, but its configuration or the cluster-wide default asks for it, and no restore runs. */
export const isCandidate = (state: State, topic: TopicRow): boolean =>
  !isTiered(topic) &&
  topic.restore === undefined &&
  !isInternalTopic(topic.name) &&
  wantsTiering(topic.config, topicLayers(state));

/** Why a candidate cannot become tiered now, in one line; null if it can. */
export const obstacleOf = (state: State, topic: TopicRow, offer: StoreOffer): string | null =>
  tieringConflicts(topic.config, topicLayers(state))[0] ?? (offer.kind === "ready" ? null : offer.reason);

/** The same object unless the topic becomes tiered. */
export function withWantedTiering(state: State, topic: TopicRow, offer?: StoreOffer): TopicRow {
  if (!isCandidate(state, topic)) return topic;
  const store = offer ?? storeOffer(state);
  if (store.kind !== "ready" || obstacleOf(state, topic, store) !== null) return topic;
  return withTieringEnabled(state, topic, store.location);
}

/**
 * The row of a new or reconfigured topic with its `tiering`, or one line that says why the request is rejected. The
 * cluster-wide default never makes a request fail, and never disables tiering.
 * @param before  null for a new topic.
 */
export function withConfiguredTiering(state: State, topic: TopicRow, before: TopicRow | null): TopicRow | string {
  if (before !== null && usesStore(before)) return reconfigured(state, topic, before);
  if (topic.config[REMOTE_STORAGE_KEY] !== "true") return withWantedTiering(state, topic);
  if (isInternalTopic(topic.name)) return `${REMOTE_STORAGE_KEY} must be false for the internal topic ${topic.name}`;
  const offer = storeOffer(state);
  const wasAsked = before?.config[REMOTE_STORAGE_KEY] === "true";
  if (offer.kind === "none" && !wasAsked) return `${REMOTE_STORAGE_KEY} cannot be true: ${offer.reason}`;
  return tieringConflicts(topic.config, topicLayers(state))[0] ?? withWantedTiering(state, topic, offer);
}

function reconfigured(state: State, topic: TopicRow, before: TopicRow): TopicRow | string {
  const layers = topicLayers(state);
  const isSwitched = topic.config[REMOTE_STORAGE_KEY] !== before.config[REMOTE_STORAGE_KEY];
  if (!isSwitched || wantsTiering(topic.config, layers)) {
    // A changed broker default may have caused a conflict, which must not block unrelated changes.
    const known = tieringConflicts(before.config, layers);
    return tieringConflicts(topic.config, layers).find((conflict) => !known.includes(conflict)) ?? topic;
  }
  if (topic.restore !== undefined) {
    return `${REMOTE_STORAGE_KEY} cannot be turned off while ${topic.name} is being restored; retry later`;
  }
  if (isTrue(topicValue("remote.log.delete.on.disable", topic.config, layers))) {
    return withTieringDisabled(state, topic);
  }
  return (
    `turning ${REMOTE_STORAGE_KEY} off deletes the records of ${topic.name} that are only in the object store; ` +
    "to confirm, also set remote.log.delete.on.disable=true, or set remote.log.copy.disable=true to only stop uploads"
  );
}
